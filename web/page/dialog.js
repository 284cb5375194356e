// The dialog that asks before the page changes or removes anything. page.js has what all views share.
'use strict';

// An answer that arrives after its dialog was replaced must not arm the button of the new one.
let dialogsOpened = 0;

// Shows what `describe` returns, and calls `run` only if the user presses the button `label`.
async function confirmAction({title, label, describe, run}) {
  const turn = ++dialogsOpened;
  const [dialog, go, close] = ['dialog', 'dialog-go', 'dialog-close'].map(find);
  const tell = (...children) => turn === dialogsOpened && find('dialog-body').replaceChildren(...children);
  const fail = (error) => tell(make('p', {class: 'bad'}, error.message));
  find('dialog-title').textContent = title;
  Object.assign(go, {textContent: label, disabled: true});
  close.textContent = 'Cancel';
  tell(make('p', {class: 'quiet'}, 'Loading...'));
  dialog.showModal();
  close.focus();  // so that a second Enter changes nothing
  try {
    tell(...await describe());
  } catch (error) {
    fail(error);
    return;
  }
  if (turn !== dialogsOpened) {
    return;
  }
  go.disabled = false;
  go.onclick = () => {
    go.disabled = true;
    close.textContent = 'Close';  // the request cannot be cancelled
    run().then((result) => tell(...report(result)), fail).then(open);
  };
}

// The answer of an operation.
function report({message, rows}) {
  const columns = Object.keys(rows[0] ?? {}).map((name) => [name.replaceAll('_', ' '), (row) => row[name]]);
  return [make('p', {}, message), ...columns.length ? [grid(columns, rows)] : []];
}

// Confirms an operation with the report of its dry run. It runs on the ref that was previewed.
function previewAction(title, label, operation, body) {
  const lakeUrl = api();
  return confirmAction({title, label,
    describe: async () => report(await act(operation, {...body, dry_run: true}, lakeUrl)),
    run: () => act(operation, body, lakeUrl)});
}
