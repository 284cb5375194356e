// The search in names and comments. page.js has what all views share.
'use strict';

function listMatches({total, matches}) {
  return [make('p', {class: 'quiet'}, total > matches.length
    ? `The first ${count(matches.length)} of ${count(total)} matches. Add a word to narrow the search.` : counted(total, 'match', 'matches')),
  grid([['table or view', (m) => link(m.path, m.kind)], ['column', (m) => m.column], ['comment', comment]], matches,
    'No name or comment matches at this snapshot.')];
}

// A search field, and below it the matches, or `everything` while it is empty. The words are part of the address, so
// they stay when the snapshot or the branch changes.
async function searchable(words, everything) {
  const field = make('input', {id: 'search', type: 'search', value: words, placeholder: 'names and comments'});
  const result = make('div', {id: 'found'});
  const update = async () => {
    const q = field.value;
    const shown = q.trim() ? listMatches(await ask('search', {q, at: lake.at, limit: kMostShown})) : everything;
    if (q === field.value) {  // else the answer to a later question follows
      result.replaceChildren(...shown);
    }
  };
  let typing = 0;
  field.addEventListener('input', () => {
    history.replaceState(null, '', address('tables', field.value));
    clearTimeout(typing);
    typing = setTimeout(() => update().catch(complain), 150);
  });
  await update();
  return [make('p', {}, make('label', {}, 'Search ', field)), result];
}
