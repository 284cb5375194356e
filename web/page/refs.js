// The views of branches and tags: their graph, and a branch's changes. page.js has what all views share.
'use strict';

// A row's part of the graph. The style sheet draws main's line, at x = 12, through all rows.
function track(entry, mostAhead) {
  const dot = (cx, cy, kind) => ['circle', {class: kind, cx, cy, r: 4}];
  const shapes = {
    main: () => [dot(12, 18, 'main')],
    tag: () => [['path', {class: 'tag', d: 'M12 11l7 7-7 7-7-7z'}]],
    merge: () => [['path', {class: 'merge', d: 'M60 28H36Q18 28 12 14'}], dot(12, 14, 'main')],
    branch: () => {
      // Logarithmic, so that one long branch does not flatten the others.
      const tip = 36 + 76 * Math.log1p(entry.ahead) / Math.log1p(Math.max(mostAhead, 1));
      return [['path', {class: 'branch', d: `M12 28Q18 14 36 14H${tip.toFixed(1)}`}], dot(12, 28, 'main'),
        dot(tip.toFixed(1), 14, entry.ahead ? 'tip' : 'tip unchanged')];
    },
  };
  return drawing(shapes[entry.kind](), {class: 'track', viewBox: '0 0 120 36'});
}

// Main's head, the refs and the merges, newest first. A ref stands above the merge that made its snapshot.
function graphEntries(refs, merges) {
  const head = refs.length ? refs[0].snapshot + refs[0].behind : lake.last;
  const merged = merges.filter((merge) => merge.last_snapshot !== null)  // an empty one has no place on the line
    .map((merge) => ({...merge, kind: 'merge', name: merge.object, snapshot: merge.last_snapshot}));
  return [{kind: 'main', name: 'main', snapshot: head}, ...refs, ...merged].sort((a, b) => b.snapshot - a.snapshot);
}

// Through a ref's address, a new branch would start from that ref.
const onMain = (operation, body) => act(operation, body, api(kMain));

function branchForm() {
  const name = make('input', {placeholder: 'load-17', 'aria-label': 'Branch name'});
  const create = () => onMain('branch_create', {name: name.value, source: lake.ref, snapshot: lake.at});
  const from = lake.at === null ? lake.ref : `snapshot ${count(lake.at)} of ${lake.ref}`;
  return make('p', {}, name, ' ', button(`Create branch from ${from}`, () => create().then(open, complain)));
}

// The page goes on to the list, since the view of a branch that is gone has nothing to show.
function leaveBranch(result) {
  location.hash = address('branches', '', {ref: kMain, at: null});
  return result;
}

function dropBranch(name) {
  return confirmAction({title: `Drop branch ${name}`, label: 'Drop branch',
    describe: async () => [make('p', {}, 'Its changes are discarded, and the next cleanup may delete its files. ' +
      'This cannot be undone.')],
    run: () => onMain('branch_drop', {name}).then(leaveBranch)});
}

function updateBranch(name) {
  return confirmAction({title: `Update branch ${name}`, label: 'Update branch',
    describe: async () => [make('p', {}, 'Its changes are put on top of main as it is now, and get new snapshot ' +
      'numbers.')],
    run: () => onMain('branch_update', {name})});
}

// Only the state whose diff is on the page is merged.
function mergeBranch(name, state) {
  const body = {name, expect_state: state};
  return confirmAction({title: `Merge branch ${name}`, label: 'Merge branch',
    describe: async () => report(await onMain('merge', {...body, dry_run: true})),
    run: () => onMain('merge', body).then(leaveBranch)});
}

function remark(entry) {
  if (entry.kind === 'merge') {
    return `by ${entry.actor}, as snapshots ${count(entry.first_snapshot)} to ${count(entry.snapshot)}, ${when(entry.time)}`;
  }
  return [entry.owner && `by ${entry.owner}`, entry.bytes_held && `retains ${size(entry.bytes_held)}`,
    entry.expires && `expires ${when(entry.expires)}`].filter(Boolean).join(', ');
}

function graph(entries) {
  const mostAhead = Math.max(...entries.map((entry) => entry.ahead || 0));
  const open = (ref) => make('a', {href: address('tables', '', {ref, at: null}),
    'aria-current': ref === lake.ref ? 'true' : null}, ref);
  const number = (value) => value === undefined || value === null ? '' : count(value);
  const table = grid([['', (e) => track(e, mostAhead)], ['snapshot', (e) => number(e.snapshot), true],
    ['name', (e) => e.kind === 'merge' ? e.name : open(e.name)], ['kind', (e) => e.kind === 'main' ? '' : e.kind],
    ['ahead', (e) => e.kind === 'branch' ? count(e.ahead) : '', true], ['behind', (e) => number(e.behind), true],
    ['', (e) => e.kind === 'branch' ? make('a', {href: address('diff', e.name)}, 'diff') : ''],
    ['', (e) => make('span', {class: 'quiet'}, remark(e))]], entries);
  table.classList.add('graph');
  return table;
}

// Merges are in main's audit log, which a user with rights on some branches only may not read.
const readableMerges = () => unlessForbidden(request(`${api(kMain)}/merges`), []);

async function showBranches() {
  const [refs, merges] = await Promise.all([ask('refs'), readableMerges()]);
  const entries = graphEntries(refs, merges);
  const filter = make('input', {type: 'search', placeholder: 'ci/', 'aria-label': 'Name contains'});
  const list = make('div');
  const update = () => {
    const wanted = filter.value.toLowerCase();
    list.replaceChildren(graph(entries.filter((e) => e.kind === 'main' || e.name.toLowerCase().includes(wanted))));
  };
  filter.addEventListener('input', update);
  update();
  const tags = refs.filter((ref) => ref.kind === 'tag').length;
  return [make('p', {}, make('label', {}, 'Filter ', filter)),
    make('p', {class: 'quiet'}, refs.length
      ? `${counted(refs.length - tags, 'branch', 'branches')} and ${counted(tags, 'tag')}, each at the snapshot of ` +
        'main where it starts. Ahead and behind count the snapshots of the branch and of main since then.'
      : 'There are no branches or tags.'), list, branchForm()];
}

async function showDiff(name) {
  const {rows} = await act('branch_diff', {name});
  const conflicts = rows.filter((row) => row.conflict);
  const number = (value) => value === null ? '' : count(value);
  const verdict = conflicts.length
    ? make('p', {class: 'bad'}, `${counted(conflicts.length, 'conflict')}: the branch cannot be merged.`)
    : make('p', {}, 'No conflicts. To merge these changes: ',
      make('code', {}, `varve merge ${name} --expect=${rows[0]?.head}`));
  const table = grid([['object', (r) => r.object], ['kind', (r) => r.kind], ['on the branch', (r) => r.branch],
    ['columns', (r) => r.columns || ''], ['on main', (r) => r.main],
    ['rows added', (r) => number(r.rows_added), true],
    ['rows deleted', (r) => number(r.rows_deleted), true], ['files added', (r) => number(r.files_added), true],
    ['conflict', (r) => make('span', {class: 'bad'}, r.conflict || '')]],
  [...conflicts, ...rows.filter((row) => !row.conflict)], 'No changes on this branch.');
  table.classList.add('diff');
  const actions = make('p', {},
    ...rows.length && !conflicts.length ? [button('Merge...', () => mergeBranch(name, rows[0].state)), ' '] : [],
    button('Update from main...', () => updateBranch(name)), ' ', button('Drop...', () => dropBranch(name)));
  return [make('h2', {}, `Changes of branch ${name}`), rows.length ? verdict : null, table, actions];
}

function listRefs(refs) {
  const option = (name) => make('option', {value: name}, name);
  const group = (label, kind) => {
    const names = refs.filter((ref) => ref.kind === kind).map((ref) => ref.name);
    return names.length ? [make('optgroup', {label}, ...names.map(option))] : [];
  };
  find('ref').replaceChildren(option(kMain), ...group('Branches', 'branch'), ...group('Tags', 'tag'));
  find('ref').value = lake.ref;
}
