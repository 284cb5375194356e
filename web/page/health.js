// The server's faults and role, above every view.
'use strict';

async function findServerHealth() {
  try {
    return await unlessForbidden(ask('health', {scope: 'server'}), []);
  } catch (error) {
    // With a status the server has answered, and the view reports its error.
    return error.status ? [] :
      [{about: 'server', health: 'bad', found: 'no answer', advice: 'check the server and the network'}];
  }
}

async function showHealth() {
  const checks = lake.name ? await findServerHealth() : [];
  const role = checks.find((check) => check.about === 'role');
  find('role').textContent = role ? `This server: ${role.found}` : '';
  const faults = checks.filter((check) => check.health === 'bad')
    .map((check) => `${check.about}: ${check.found}. Remedy: ${check.advice}.`);
  const banner = find('faults');
  if (banner.textContent !== faults.join('')) {  // a screen reader announces every change
    banner.replaceChildren(...faults.map((fault) => make('p', {}, fault)));
  }
  banner.hidden = faults.length === 0;
}

async function watchHealth() {
  await showHealth();
  setTimeout(watchHealth, 2000);
}
