// The view of the tables that need maintenance, and of what the server has done. page.js has what all views share.
'use strict';

function needsWork(table) {
  return table.jobs_due > 0 || table.skipped !== null || table.small_files > 1 || table.inlined_rows > 0;
}

function foldNow(table) {
  const name = [table.schema_name, table.table_name].join('.');
  const lakeUrl = api();
  return confirmAction({title: `Fold ${name}`, label: 'Fold',
    describe: async () => [make('p', {}, 'The server rewrites the small files, deletes and inlined rows of this ' +
      'table. Every snapshot keeps its rows.')],
    run: () => act('maintenance_apply', {name}, lakeUrl)});
}

async function showMaintenance() {
  if (lake.ref !== kMain) {
    return [make('p', {}, 'Maintenance applies to ',
      make('a', {href: address('maintenance', '', {ref: kMain, at: null})}, kMain), '.')];
  }
  const [tables, events] = await Promise.all([ask('table_health'), ask('maintenance_log')]);
  return [make('section', {id: 'backlog'}, make('h2', {}, 'Tables that need work'),
    grid([['table', (t) => `${t.schema_name}.${t.table_name}`], ['jobs due', (t) => count(t.jobs_due), true],
      ['files', (t) => count(t.files), true], ['small files', (t) => count(t.small_files), true],
      ['deleted rows', (t) => count(t.deleted_rows), true], ['inlined rows', (t) => count(t.inlined_rows), true],
      ['skipped', (t) => t.skipped], ['', (t) => may('maintainer') ? button('Fold...', () => foldNow(t)) : null]],
    tables.filter(needsWork), 'No table needs work.')),
  make('section', {id: 'jobs'}, make('h2', {}, 'Recent jobs'),
    grid([['time', (e) => when(e.time)], ['action', (e) => e.action], ['table', (e) => e.table_name],
      ['outcome', (e) => e.outcome], ['files removed', (e) => count(e.files_removed), true],
      ['files written', (e) => count(e.files_written), true], ['detail', (e) => e.detail]],
    events, 'No job has run since the server started. The flag --maintain runs them on a schedule.'))];
}
