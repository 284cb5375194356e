// The list of dropped tables, views, macros and schemas. page.js has what all views share.
'use strict';

const kMostDropped = 100;

const undrop = (name) => previewAction(`Undrop ${name}`, 'Undrop', 'undrop', {name});

function droppedName(object) {
  return ['table', 'view'].includes(object.kind)
    ? make('a', {href: address(object.kind, object.path, {ref: lake.ref, at: object.last_snapshot})}, object.path)
    : object.path;
}

function droppedAction(object) {
  if (object.name_in_use) {
    return make('span', {class: 'quiet'}, 'Name in use. Rename the current object first.');
  }
  return mayWrite() ? button('Undrop...', () => undrop(object.path)) : null;
}

// For the objects that are beyond the end of the list.
function undropByName() {
  const name = make('input', {placeholder: 'sales.orders', 'aria-label': 'Name of a dropped object'});
  return make('p', {}, name, ' ', button('Undrop by name...', () => undrop(name.value)));
}

// The list is of the latest snapshot. It needs the right to read the whole lake.
async function listDropped() {
  const objects = lake.at === null ? await unlessForbidden(ask('dropped', {limit: kMostDropped + 1}), null) : null;
  if (objects === null) {
    return [];
  }
  const isCut = objects.length > kMostDropped;
  return [make('section', {id: 'dropped'}, make('h2', {}, 'Dropped objects'),
    isCut ? make('p', {class: 'quiet'}, `The ${kMostDropped} most recently dropped objects.`) : null,
    grid([['name', droppedName], ['kind', (o) => o.kind], ['dropped in snapshot', (o) => count(o.dropped_in), true],
      ['time', (o) => when(o.time)], ['dropped by', (o) => o.committer], ['', droppedAction]],
    objects.slice(0, kMostDropped), 'No retained snapshot has a dropped object.'),
    isCut && mayWrite() ? undropByName() : null)];
}
