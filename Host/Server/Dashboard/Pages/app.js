// The application shell: routing, sign-in and theme.

import { ApiError, account, askToSignIn, setPrompt, signIn, signOut, userName } from './api.js';
import { act, fault } from './dialog.js';
import { button, fill, h, link } from './dom.js';
import { here, to } from './links.js';

/** [path, name, module, the path that the navigation bar marks instead] */
const pages = [
  ['', 'Cluster', './cluster.js'],
  ['keys', 'Keys', './keys.js'],
  ['key', 'Key', './key.js', 'keys'],
  ['usage', 'Usage', './usage.js'],
  ['watch', 'Live', './watch.js'],
  ['leases', 'Leases', './leases.js'],
  ['locks', 'Locks', './locks.js'],
  ['access', 'Users', './access.js'],
  ['charts', 'Charts', './charts.js'],
  ['v2', 'v2 keys', './v2.js'],
  ['manual', 'Manual', './manual.js', ''],
];

const main = document.getElementById('main');
let leaving = new AbortController();
let shown = location.hash;

const hasUnsavedText = () => document.querySelector('[data-unsaved]') !== null;

const mayLeave = () => !hasUnsavedText() || confirm('Discard your unsaved changes?');

function navigate() {
  if (mayLeave()) {
    open();
  } else if (location.hash !== shown) {
    history.pushState(null, '', shown);
  }
}

async function open() {
  leaving.abort();
  leaving = new AbortController();
  shown = location.hash;
  document.querySelectorAll('dialog:not([data-stays])').forEach(dialog => dialog.close());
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
  const current = page?.[3] ?? page?.[0];
  const listed = pages.filter(([, , , parent]) => parent === undefined);
  fill(document.getElementById('nav'), listed.map(([path, name]) =>
    link(name, to(path), { 'aria-current': path === current ? 'page' : null })));
}

async function show(content, [, name, module], where, signal) {
  document.title = `${name} \u2013 ActorEtcd dashboard`;
  // A browser remembers that a module has failed to load, until the document is loaded again.
  const { default: render } = await import(module).catch(() => ({}));
  try {
    if (!render) {
      throw new ApiError('the dashboard server is unreachable', 14, 0);
    }
    await render(content, where, signal);
    if (!signal.aborted && document.activeElement === document.body) {
      content.querySelector('h1')?.focus({ preventScroll: true });
    }
  } catch (failure) {
    content.replaceChildren(h('h1', { tabindex: -1 }, name), fault(failure, render ? open : () => location.reload()));
  }
}

const askForUser = () => act({
  title: 'Sign in',
  about: userName()
    ? `The cluster has not accepted ${userName()} for a request. A session ends after a while, when a member restarts, `
      + 'or when the users change. Sign in to continue where you were. Changing the user discards unsaved text.'
    : 'Enter the credentials of an etcd user. The dashboard uses that user\u2019s permissions.',
  fields: [
    { name: 'name', label: 'User', value: userName() ?? '', required: true, autocomplete: 'username' },
    { name: 'password', label: 'Password', type: 'password', autocomplete: 'current-password' },
  ],
  confirm: 'Sign in',
  staysOpen: true,
  run: ({ name, password }) => signIn(name, password),
});

// Live pages follow the user by themselves, and keep their state.
async function enter() {
  if (await askToSignIn() && !main.querySelector('[data-live], .editor')) {
    open();
  }
}

function leave() {
  if (mayLeave()) {
    signOut();
    open();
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
    userName() ? button(`Sign out ${userName()}`, leave) : button('Sign in', enter));
}

const shortcuts = { c: '', k: 'keys', s: 'usage', l: 'leases', u: 'access', h: 'charts', w: 'watch' };
let wasG = false;

document.addEventListener('keydown', event => {
  if (event.ctrlKey || event.metaKey || event.altKey || event.target.closest?.('input, textarea, select, dialog')) {
    return;
  }
  if (event.key === '/') {
    event.preventDefault();
    const search = document.querySelector('[data-search]');
    if (search) {
      search.focus();
    } else {
      location.hash = to('keys');
    }
  } else if (wasG && event.key in shortcuts) {
    location.hash = to(shortcuts[event.key]);
  } else if (event.key === '?') {
    act({
      title: 'Keyboard shortcuts',
      about: [['/', 'search keys'], ['g c', 'Cluster'], ['g k', 'Keys'], ['g s', 'Usage'], ['g w', 'Live'], ['g l', 'Leases'], ['g u', 'Users'], ['g h', 'Charts']]
        .map(([keys, what]) => h('p', null, h('kbd', null, keys), ' ', what)),
    });
  }
  wasG = event.key === 'g';
});

document.querySelector('.skip').addEventListener('click', event => {
  event.preventDefault();
  main.focus();
});
window.addEventListener('hashchange', navigate);
window.addEventListener('beforeunload', event => hasUnsavedText() && event.preventDefault());
account.addEventListener('change', tools);

// What the page has read, and what was typed into it, belongs to the last user.
let reader = userName();
account.addEventListener('change', () => {
  if (reader && userName() && userName() !== reader) {
    open();
  }
  reader = userName() ?? reader;
});
setPrompt(askForUser);
tools();
await open();
