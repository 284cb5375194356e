// The page of a Varve server: what /api answers, to look at. docs/web.md describes both.
'use strict';

const find = (id) => document.getElementById(id);
const kMain = 'main';
const lake = {name: '', ref: kMain, isTag: false, role: 'reader', csn: null, last: 0, at: null, moments: []};

// --- Asking the server ---

async function request(path, options) {
  const url = new URL(path, location.origin);
  const schema = new URLSearchParams(location.search).get('metadata_schema');
  if (schema !== null && url.pathname !== '/api/lakes') {
    url.searchParams.set('metadata_schema', schema);
  }
  const response = await fetch(url, options);
  const body = await response.json().catch(() => ({error: `The server returned status ${response.status}.`}));
  if (!response.ok) {
    throw Object.assign(new Error(body.error), {status: response.status});
  }
  return body;
}

const api = (ref = lake.ref) => `/api/${encodeURIComponent(ref === kMain ? lake.name : `${lake.name}@${ref}`)}`;

function ask(question, parameters = {}) {
  const query = new URLSearchParams(Object.entries(parameters).filter(([, value]) => value !== null));
  const path = `${api()}/${question}`;
  return request(query.size ? `${path}?${query}` : path);
}

function act(action, body, lakeUrl = api()) {
  return request(`${lakeUrl}/${action}`,
    {method: 'POST', headers: {'Content-Type': 'application/json'}, body: JSON.stringify(body)});
}

// The answer, or `otherwise` if the user lacks the right to it.
async function unlessForbidden(answer, otherwise) {
  try {
    return await answer;
  } catch (error) {
    if (error.status === 403) {
      return otherwise;
    }
    throw error;
  }
}

const may = (role) => {
  const roles = ['reader', 'writer', 'maintainer', 'admin'];
  return roles.indexOf(lake.role) >= roles.indexOf(role);
};
const mayWrite = () => may('writer') && !lake.isTag;

// --- Putting things on the page ---

function make(tag, attributes, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes || {})) {
    if (name.startsWith('on')) {
      element.addEventListener(name.slice(2), value);
    } else if (value === true) {
      element.setAttribute(name, '');
    } else if (value !== false && value !== null) {
      element.setAttribute(name, value);
    }
  }
  element.append(...children.filter((child) => child !== null));
  return element;
}

const button = (label, onclick) => make('button', {type: 'button', onclick}, label);
const count = (number) => number.toLocaleString('en');
const counted = (number, one, many = `${one}s`) => `${count(number)} ${number === 1 ? one : many}`;
const between = (least, most, text) => least === most ? text(least) : `${text(least)} to ${text(most)}`;
const leastRows = (of) => of.rows_at_least ?? of.rows;
const mostRows = (of) => of.rows_at_most ?? of.rows;
const when = (text) => text ? text.replace('T', '\u00a0').replace(/\.\d+/, '').replace('Z', '\u00a0UTC') : '';
function size(bytes) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
  let unit = 0;
  while (bytes >= 1024 && unit < units.length - 1) {
    bytes /= 1024;
    ++unit;
  }
  return `${unit ? bytes.toFixed(1) : bytes} ${units[unit]}`;
}

// `columns`: [heading, value of a row, whether it is a number].
function grid(columns, rows, empty) {
  if (!rows.length) {
    return make('p', {class: 'quiet'}, empty || 'No entries.');
  }
  const head = make('tr', {}, ...columns.map(([name, , isNumber]) =>
    make('th', {scope: 'col', class: isNumber ? 'number' : null}, name)));
  const body = rows.map((row) => make('tr', {}, ...columns.map(([, value, isNumber]) => {
    const shown = value(row);
    return make('td', {class: isNumber ? 'number' : null}, shown === null || shown === undefined ? '' : shown);
  })));
  return make('div', {class: 'scroll'}, make('table', {}, make('thead', {}, head), make('tbody', {}, ...body)));
}

function show(...children) {
  find('main').replaceChildren(...children.filter((child) => child !== null));
}

// `children`: [tag, attributes, text].
function drawing(children, frame) {
  const svg = document.createElementNS('http://www.w3.org/2000/svg', 'svg');
  Object.entries(frame).forEach(([name, value]) => svg.setAttribute(name, value));
  svg.setAttribute('aria-hidden', 'true');
  for (const [tag, attributes, text = ''] of children) {
    const child = document.createElementNS('http://www.w3.org/2000/svg', tag);
    Object.entries(attributes).forEach(([name, value]) => child.setAttribute(name, value));
    child.textContent = text;
    svg.append(child);
  }
  return svg;
}

// --- Views ---

const link = (path, kind = 'table') => make('a', {href: address(kind, path)}, path);
const comment = (of, tag = 'span') => of.comment ? make(tag, {class: 'comment'}, of.comment) : null;
const kMostShown = 300;

function listTables({tables, views}) {
  return [make('p', {class: 'quiet'}, tables.length > kMostShown
    ? `The first ${kMostShown} of ${count(tables.length)} tables: search for the others.`
    : counted(tables.length, 'table')),
  grid([['table', (t) => link(t.path)], ['columns', (t) => count(t.columns), true], ['files', (t) => count(t.files), true],
    ['rows', (t) => between(leastRows(t), mostRows(t), count), true], ['size', (t) => size(t.bytes), true], ['comment', comment]],
  tables.slice(0, kMostShown)),
  ...views.length ? [make('h2', {}, 'Views'),
    grid([['view', (view) => link(view.path, 'view')], ['definition', (view) => view.sql], ['comment', comment]], views)] : []];
}

async function showTables(words) {
  const [tables, dropped] = await Promise.all([ask('tables', {at: lake.at}), listDropped()]);
  return [...await searchable(words, listTables(tables)), ...dropped];
}

async function showTable(name) {
  const [table, files] = await Promise.all([ask('table', {name, at: lake.at}),
    ask('files', {table: name, at: lake.at, limit: 100})]);
  const history = table.history;
  const plot = (name, value, text, upper) => growth(name, history, table.time, value, text, upper);
  const leastDeletes = (m) => m.deletes - (mostRows(m) - m.rows);
  const snapshot = lake.at === null ? lake.last : lake.at;
  return [make('h2', {}, table.path), comment(table, 'p'), make('p', {class: 'quiet'}, table.directory),
    history.length ? make('div', {class: 'plots'}, plot('Rows', leastRows, count, mostRows),
      plot('Files', (m) => m.files, count), plot('Size', (m) => m.bytes, size),
      plot('Deleted rows still in files', leastDeletes, count, (m) => m.deletes),
      table.sizes.length ? sizes(table.sizes) : null) : null,
    make('h3', {}, 'Columns'),
    grid([['column', (c) => c.name], ['type', (c) => c.type], ['nullable', (c) => c.nullable === false ? 'no' : 'yes'],
      ['default', (c) => c.default], ['comment', comment]], table.columns),
    make('h3', {}, files.length === 100 ? 'The first 100 files' : 'Files'),
    grid([['path', (f) => f.path], ['rows', (f) => count(f.rows), true], ['size', (f) => size(f.bytes), true],
      ['deleted rows', (f) => count(f.deletes), true], ['added in snapshot', (f) => count(f.begin), true],
      ['partition', (f) => f.partition]], files, 'No data files. The table is empty, or its rows are inlined.'),
    lake.at !== null && mayWrite() ? make('p', {}, button(`Restore to snapshot ${count(snapshot)}...`,
      () => previewAction(`Restore ${name} to snapshot ${count(snapshot)}`, 'Restore', 'restore', {name, to: snapshot})))
      : null];
}

async function showView(name) {
  const all = await ask('tables', {at: lake.at});
  const view = all.views.find((one) => one.path === name);
  if (!view) {
    throw new Error(`there is no view '${name}' at snapshot ${all.snapshot}`);
  }
  return [make('h2', {}, view.path), comment(view, 'p'), make('h3', {}, 'Definition'), make('code', {}, view.sql),
    make('h3', {}, 'Column comments'),
    grid([['column', (c) => c.name], ['comment', comment]], view.column_comments, 'No column has a comment.')];
}

async function showChanges() {
  const to = lake.at === null ? lake.last : lake.at;
  const before = [...lake.moments].reverse().find((moment) => moment.id < to);
  const from = make('input', {type: 'number', min: 0, value: before ? before.id : to});
  const result = make('div');
  const update = async () => {
    const changes = await ask('changes', {from: from.value, to});
    result.replaceChildren(grid([['kind', (c) => c.kind], ['name', (c) => c.kind === 'table' ? link(c.name) : c.name],
    ['changes', (c) => make('ul', {}, ...c.changes.map((text) => make('li', {}, text)))]], changes,
    'No changes between these snapshots.'));
  };
  from.addEventListener('change', () => update().catch(complain));
  await update();
  return [make('p', {}, make('label', {}, 'Changes from snapshot ', from), ` to ${count(to)}`), result];
}

async function showSnapshots() {
  const snapshots = await ask('snapshots', {before: lake.at === null ? null : lake.at + 1, limit: 100});
  return [grid([['snapshot', (s) => make('button', {type: 'button', class: 'link', onclick: () => travel(s.id)},
    count(s.id)), true], ['time', (s) => when(s.time)], ['changes', (s) => s.changes], ['author', (s) => s.author],
  ['message', (s) => s.message], ['committer', (s) => s.committer]], snapshots), make('p', {class: 'quiet'},
    'The latest 100 snapshots up to the selected one. Select one to view the lake at that snapshot. ' +
    'The client sets the author; the committer is the user that was logged in.')];
}

async function showStorage() {
  const [storage, checks, violations] = await Promise.all([ask('storage'), ask('health'), ask('guard')]);
  const clean = (r) => r.packs ? `${Math.round(100 * r.clean_packs / r.packs)} %` : '';
  return [grid([['check', (c) => c.about], ['status', (c) => c.health], ['details', (c) => c.found],
    ['recommended action', (c) => c.advice]], checks),
  make('h2', {}, 'Storage tiers'),
  make('p', {}, ...storage.levels.map((level, i) => `Level ${i + 1}: ${counted(level.files, 'columnar file')}, ` +
    `${counted(level.rows, 'row')}, ${size(level.bytes)}. `)),
  grid([['relation', (r) => r.relation], ['live rows', (r) => count(r.live_rows), true],
    ['historical rows', (r) => count(r.ended_rows), true], ['rows in memory', (r) => count(r.memory_rows), true],
    ['size', (r) => size(r.bytes), true], ['fully visible row groups', clean, true],
    ['state', (r) => r.damage || (r.complete ? '' : 'read from the row store')]], storage.relations,
  'No columnar files yet. Queries read the row store.'),
  make('h2', {}, 'Commit guard'),
  grid([['rule', (v) => v.rule], ['rejected', (v) => count(v.refused), true],
    ['logged only', (v) => count(v.allowed), true], ['last seen', (v) => v.last_time],
    ['last message', (v) => v.last_message]], violations, 'No violations since the lake was opened.')];
}

async function showSessions() {
  const sessions = await ask('sessions');
  const names = sessions.length ? Object.keys(sessions[0]) : [];
  return [grid(names.map((name) => [name.replaceAll('_', ' '), (row) => row[name]]), sessions, 'No sessions.')];
}

// It opens no lake.
async function showLakes() {
  const lakes = await request('/api/lakes?details=true');
  lakes.sort((a, b) => b.faults.length - a.faults.length || b.is_open - a.is_open);
  return [make('p', {class: 'quiet'}, `${counted(lakes.length, 'lake')}, ${count(lakes.filter((one) => one.is_open).length)} open`),
    grid([['lake', (one) => make('a', {href: `#${encodeURIComponent(one.name)}`}, one.name)],
      ['state', (one) => one.is_open ? 'open' : 'closed'], ['faults', (one) => one.faults.join(', ')],
      ['sessions', (one) => count(one.sessions), true],
      ['last snapshot', (one) => one.last_snapshot === null ? null : count(one.last_snapshot), true]], lakes)];
}

const views = {tables: showTables, table: showTable, view: showView, changes: showChanges, snapshots: showSnapshots,
  branches: showBranches, diff: showDiff, retention: showRetention, maintenance: showMaintenance,
  storage: showStorage, sessions: showSessions, lakes: showLakes};
const tabs = {table: 'tables', view: 'tables', diff: 'branches'};  // of the views that have none of their own

// --- Moving about ---

function complain(error) {
  find('problem').textContent = error.message;
  find('problem').hidden = false;
}

// "#LAKE@SNAPSHOT/VIEW/NAME?ref=REF": what one looks at can be sent to others.
function address(view, name = '', {ref, at} = lake) {
  return `#${encodeURIComponent(lake.name)}${at === null ? '' : `@${at}`}/${view}` +
    (name ? `/${encodeURIComponent(name)}` : '') + (ref === kMain ? '' : `?${new URLSearchParams({ref})}`);
}
function readAddress() {
  const [path, query] = location.hash.slice(1).split('?');
  const [where, view, name] = path.split('/');
  const [lakeName, at] = where.split('@');
  return {lake: decodeURIComponent(lakeName), at: at ? Number(at) : null, view: views[view] ? view : 'tables',
    name: decodeURIComponent(name || ''), ref: new URLSearchParams(query).get('ref') || kMain};
}

function tellMoment() {
  const id = lake.at === null ? lake.last : lake.at;
  const place = lake.moments.findLastIndex((moment) => moment.id <= id);
  find('timeline').value = place;
  find('at').value = id;
  find('moment').textContent = place < 0 ? '' : when(lake.moments[place].time);
  find('latest').disabled = lake.at === null;
}

// Leaves `lake` alone once `isWanted` says that another address was opened meanwhile.
async function loadLake(name, ref, isWanted) {
  if (lake.name !== name || lake.ref !== ref) {
    Object.assign(lake, {name, ref, csn: null});
    find('summary').textContent = '';
    find('ref').value = ref;
  }
  const overview = await ask('');
  if (!isWanted()) {
    return;
  }
  listRefs(overview.refs);
  lake.isTag = overview.refs.some((one) => one.name === ref && one.kind === 'tag');
  if (!overview.has_lake) {
    find('summary').textContent = '';
    throw new Error('This catalog has no lake yet. DuckDB creates it on the first ATTACH.');
  }
  if (overview.csn === lake.csn) {
    return;  // nothing was committed since
  }
  const timeline = await ask('timeline', {limit: 1000});
  if (!isWanted()) {
    return;
  }
  lake.csn = overview.csn;
  lake.role = overview.role;
  lake.last = overview.last_snapshot;
  lake.moments = timeline.moments;
  find('lake').value = name;
  find('timeline').max = Math.max(timeline.moments.length - 1, 0);
  find('at').max = lake.last;
  find('summary').textContent = `${counted(timeline.snapshots, 'snapshot')}, catalog size ${size(overview.bytes)}, ` +
    `DuckLake ${overview.settings.version || '-'}, role: ${overview.role}`;
}

// Shows what the address says. What was asked for before and comes later is not shown any more.
let showing = 0;
async function open() {
  const turn = ++showing;
  const wanted = readAddress();
  find('problem').hidden = true;
  try {
    await loadLake(wanted.lake || find('lake').value, wanted.ref, () => turn === showing).catch((error) => {
      if (wanted.view !== 'lakes') {  // the overview is for broken lakes too
        throw error;
      }
    });
    if (turn !== showing) {
      return;
    }
    lake.at = wanted.at;
    tellMoment();
    for (const anchor of document.querySelectorAll('nav a')) {
      anchor.href = address(anchor.dataset.view);
      const isHere = anchor.dataset.view === (tabs[wanted.view] || wanted.view);
      isHere ? anchor.setAttribute('aria-current', 'page') : anchor.removeAttribute('aria-current');
    }
    const shown = await views[wanted.view](wanted.name);
    if (turn === showing) {
      show(...shown);
    }
  } catch (error) {
    if (turn === showing) {
      show();
      complain(error);
    }
  }
}

let waiting = 0;
function travel(id) {
  lake.at = id === null || id >= lake.last ? null : id;
  const here = readAddress();
  history.replaceState(null, '', address(here.view, here.name));
  tellMoment();
  clearTimeout(waiting);
  waiting = setTimeout(open, 80);  // while the slider moves, only where it rests is loaded
}

// The first lake in which the user may read something. A right to connect, or a catalog without a lake, is not enough.
async function firstReadable(lakes) {
  let empty = null;
  for (const name of lakes.length > 1 ? lakes.slice(0, 20) : []) {  // each is opened for that
    const all = await request(`/api/${encodeURIComponent(name)}/tables`).catch(() => null);
    if (all && all.tables.length + all.views.length) {
      return name;
    }
    empty ??= all && name;
  }
  return empty ?? lakes[0];
}

async function start() {
  find('timeline').addEventListener('input', () => travel(lake.moments[find('timeline').value].id));
  find('at').addEventListener('change', () => travel(Number(find('at').value)));
  find('latest').addEventListener('click', () => travel(null));
  find('lake').addEventListener('change', () => { location.hash = `#${encodeURIComponent(find('lake').value)}`; });
  find('ref').addEventListener('change', () => {
    const here = readAddress();
    // Snapshot numbers mean something else there, and a diff is of one branch.
    const [view, name] = here.view === 'diff' ? ['branches', ''] : [here.view, here.name];
    location.hash = address(view, name, {ref: find('ref').value, at: null});
  });
  listRefs([]);
  find('dialog-close').addEventListener('click', () => find('dialog').close());
  window.addEventListener('hashchange', open);
  try {
    const lakes = await request('/api/lakes');
    if (readAddress().ref !== kMain && readAddress().lake && !lakes.includes(readAddress().lake)) {
      lakes.push(readAddress().lake);  // a user may have rights on its branches alone
    }
    find('lake').replaceChildren(...lakes.map((name) => make('option', {}, name)));
    if (lakes.length) {
      find('lake').value = readAddress().lake || await firstReadable(lakes);
      await open();
      watchHealth();
    } else {
      show(make('p', {}, 'There is no lake that you may read. DuckDB creates one on the first ATTACH. ' +
        'If your rights are on a branch or tag only, add #LAKE?ref=NAME to the URL.'));
    }
  } catch (error) {
    complain(error);
  }
}
start();
