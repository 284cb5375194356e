// The view of pins and snapshot expiry. page.js has what all views share.
'use strict';

// Reads the pins and the retention horizon again, since they may have changed while the view was open.
async function unpinEffects(name) {
  const [pins, overview] = await Promise.all([ask('pins'), ask('')]);
  const pin = pins.find((one) => one.name === name);
  if (!pin) {
    throw new Error(`There is no pin or lease '${name}' any more.`);
  }
  if (pin.kind === 'expired') {
    return [make('p', {}, 'This lease has expired and protects nothing.')];
  }
  const snapshot = `Snapshot ${count(pin.snapshot)}`;
  const other = pins.find((one) => one !== pin && one.snapshot === pin.snapshot && one.kind !== 'expired');
  let effect = make('p', {}, `${snapshot} stays readable until it expires.`);
  if (other) {
    effect = make('p', {}, `${snapshot} stays protected by the ${other.kind} '${other.name}'.`);
  } else if (pin.snapshot < overview.retained_from) {
    effect = make('p', {class: 'bad'}, `${snapshot} is older than the retention horizon. It becomes unreadable ` +
      'immediately and cannot be pinned again.');
  }
  return [effect, make('p', {}, `The next cleanup may delete the files that only this ${pin.kind} protects, ` +
    'including those that a backup needs. This cannot be undone.')];
}

function unpin({name, kind}) {
  const lakeUrl = api();
  const label = kind === 'pin' ? 'Remove pin' : 'Remove lease';
  return confirmAction({title: `${label} ${name}`, label, describe: () => unpinEffects(name),
    run: () => act('unpin', {name}, lakeUrl)});
}

function pinForm() {
  const name = make('input', {placeholder: 'q3-close', 'aria-label': 'Pin name'});
  const snapshot = lake.at === null ? lake.last : lake.at;
  return make('p', {}, name, ' ',
    button(`Pin snapshot ${count(snapshot)}`, () => act('pin', {name: name.value, snapshot}).then(open, complain)));
}

function expiryPreview() {
  const keep = make('input', {type: 'number', min: 1, value: 100});
  const plan = make('p', {'aria-live': 'polite'});
  const preview = async () => {
    const result = await ask('retention', {keep_last: keep.value});
    plan.textContent = `${counted(result.given_up, 'snapshot')} would expire, and ` +
      `${counted(result.rows, 'catalog row')} could be deleted.` +
      result.held_back.map((held) => ` Snapshot ${count(held.snapshot)} is protected by ${held.what}.`).join('');
  };
  return [make('h2', {}, 'Snapshot expiry'),
    make('p', {}, make('label', {}, 'Snapshots to keep ', keep), ' ', button('Preview', () => preview().catch(complain))),
    plan];
}

async function showRetention() {
  if (lake.ref !== kMain) {
    return [make('p', {}, `${lake.ref} keeps its snapshots for as long as it exists. Pins and expiry apply to `,
      make('a', {href: address('retention', '', {ref: kMain, at: null})}, kMain), '.')];
  }
  const [pins, overview] = await Promise.all([ask('pins'), ask('')]);
  return [make('p', {}, `The retention horizon is snapshot ${count(overview.retained_from)}. ` +
      'Older snapshots are readable only while they are pinned.'),
  grid([['name', (p) => p.name], ['kind', (p) => p.kind], ['snapshot', (p) => count(p.snapshot), true],
    ['created', (p) => when(p.placed)], ['expires', (p) => when(p.expires)], ['created by', (p) => p.holder],
    ['note', (p) => p.note], ['', (p) => may('maintainer') ? button('Remove...', () => unpin(p)) : null]],
  pins, 'No pins or leases.'),
  may('maintainer') ? pinForm() : null, ...expiryPreview()];
}
