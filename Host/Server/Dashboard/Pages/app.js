// The application shell: routing, sign-in and theme.

import { ApiError, forget, hasUsers, servesV2, signIn, userName } from './api.js';
import { act, fault } from './dialog.js';
import { button, fill, h, link } from './dom.js';
import { here, to } from './links.js';

/** [path, name, module]. Pages without a name do not appear in the navigation bar. */
const pages = [
  ['', 'Cluster', './cluster.js'],
  ['keys', 'Keys', './keys.js'],
  ['key', null, './key.js'],
  ['usage', 'Usage', './usage.js'],
  ['watch', 'Live', './watch.js'],
  ['leases', 'Leases', './leases.js'],
  ['locks', 'Locks', './locks.js'],
  ['access', 'Users', './access.js'],
  ['charts', 'Charts', './charts.js'],
  ['v2', 'v2 keys', './v2.js'],
];

const main = document.getElementById('main');
let leaving = new AbortController();
let hasV2 = false;

async function open() {
  leaving.abort();
  leaving = new AbortController();
  const { signal } = leaving;
  const where = here();
  const page = pages.find(([path]) => path === where.path);
  navigation(page);
  document.querySelector('#nav [aria-current]')?.scrollIntoView({ block: 'nearest', inline: 'center' });
  if (!page) {
    main.replaceChildren(h('h1', { tabindex: -1 }, 'Page not found'), h('p', null, link('Go to the cluster', to(''))));
    return;
  }
  const content = h('div.page', null);
  main.replaceChildren(content);
  main.setAttribute('aria-busy', 'true');
  await show(content, page, where, signal);
  if (!signal.aborted) {
    main.setAttribute('aria-busy', 'false');
  }
}

function navigation(page) {
  const current = page?.[1] === null ? 'keys' : page?.[0];
  fill(document.getElementById('nav'), pages.filter(([path, name]) => name && (path !== 'v2' || hasV2 || current === 'v2')).map(([path, name]) =>
    link(name, to(path), { 'aria-current': path === current ? 'page' : null })));
}

async function show(content, [, name, module], where, signal) {
  document.title = `${name ?? 'Key'} \u2013 ActorEtcd dashboard`;
  try {
    const { default: render } = await import(module);
    await render(content, where, signal);
    if (!signal.aborted && document.activeElement === document.body) {
      content.querySelector('h1')?.focus({ preventScroll: true });
    }
  } catch (failure) {
    if (signal.aborted || failure.name === 'AbortError') {
      return;
    }
    if (failure instanceof ApiError && failure.needsSignIn) {
      // Authentication has been disabled since sign-in, so drop the stale token.
      if (userName() && !await hasUsers()) {
        forget();
        tools();
        await open();
        return;
      }
      content.replaceChildren(h('h1', { tabindex: -1 }, 'Sign in'), h('p', null,
        userName() ? 'You have been signed out, or your permissions have changed.' : 'This cluster requires authentication.'), button('Sign in', askUser, { kind: 'primary' }));
      await askUser();
      return;
    }
    content.replaceChildren(h('h1', { tabindex: -1 }, name ?? 'Key'), fault(failure, open));
  }
}

let isAsking = false;

async function askUser() {
  if (isAsking) {
    return;
  }
  isAsking = true;
  try {
    const signedIn = await act({
      title: 'Sign in',
      about: 'Enter the credentials of an etcd user. The dashboard uses that user\u2019s permissions.',
      fields: [
        { name: 'name', label: 'User', required: true, autocomplete: 'username' },
        { name: 'password', label: 'Password', type: 'password', autocomplete: 'current-password' },
      ],
      confirm: 'Sign in',
      run: ({ name, password }) => signIn(name, password),
    });
    if (signedIn) {
      tools();
      await open();
    }
  } finally {
    isAsking = false;
  }
}

const themes = { auto: 'Auto', light: 'Light', dark: 'Dark' };

function setTheme(theme) {
  localStorage.setItem('etcd-dashboard-theme', theme);
  document.documentElement.dataset.theme = theme;
}

function tools() {
  const theme = localStorage.getItem('etcd-dashboard-theme') ?? 'auto';
  document.documentElement.dataset.theme = theme;
  document.getElementById('tools').replaceChildren(
    h('select', { 'aria-label': 'Theme', title: 'Theme: auto follows the system', on: { change: event => setTheme(event.target.value) } },
      Object.entries(themes).map(([value, text]) => h('option', { value, selected: value === theme }, text))),
    userName()
      ? button(`Sign out ${userName()}`, () => { forget(); tools(); open(); })
      : button('Sign in', askUser));
}

const shortcuts = { c: '', k: 'keys', s: 'usage', l: 'leases', u: 'access', h: 'charts', w: 'watch' };
let wasG = false;

document.addEventListener('keydown', event => {
  if (event.ctrlKey || event.metaKey || event.altKey || event.target.closest?.('input, textarea, select, dialog')) {
    return;
  }
  if (event.key === '/') {
    event.preventDefault();
    document.querySelector('[data-search]')?.focus() ?? (location.hash = to('keys'));
  } else if (wasG && event.key in shortcuts) {
    location.hash = to(shortcuts[event.key]);
  } else if (event.key === '?') {
    act({
      title: 'Keyboard shortcuts',
      about: [['/', 'search keys'], ['g c', 'Cluster'], ['g k', 'Keys'], ['g s', 'Usage'], ['g w', 'Live'], ['g l', 'Leases'], ['g u', 'Users'], ['g h', 'Charts']]
        .map(([keys, what]) => h('p', null, h('kbd', null, keys), ' ', what)),
      confirm: 'Close',
    });
  }
  wasG = event.key === 'g';
});

document.querySelector('.skip').addEventListener('click', event => {
  event.preventDefault();
  main.focus();
});
window.addEventListener('hashchange', open);
tools();
await open();
hasV2 = await servesV2();
navigation(pages.find(([path]) => path === here().path));
