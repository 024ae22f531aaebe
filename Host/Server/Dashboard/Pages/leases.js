// The Leases page: remaining TTLs and attached keys.

import { ApiError, ask, v3, v3Now } from './api.js';
import { compare, fromBase64, show } from './bytes.js';
import { act, actOn } from './dialog.js';
import { add, button, h, link, notice, sample, stored } from './dom.js';
import { count, hex, leaseOf, many, span } from './format.js';
import { reload, to } from './links.js';
import { keepFilled } from './refresh.js';

const keysShown = 5;
const keysMax = 500;

/** An expired lease has the TTL -1. One whose keys the user may not read has no details. */
const isAlive = ({ lease }) => lease?.TTL !== '-1';

// etcd lists them in a different order each time.
const keysOf = lease => (lease?.keys ?? []).map(fromBase64).sort(compare);

const timeToLive = (ID, signal) => v3('lease/timetolive', { ID, keys: true }, signal);

export default async function render(content, where, signal) {
  const [only, after] = [where.text('id'), where.text('after')];
  const find = h('input', { type: 'search', 'data-search': true, 'aria-label': 'Lease ID', placeholder: 'Lease ID, such as 694d77aa9e38260f', value: only, spellcheck: 'false', autocomplete: 'off' });
  add(content,
    h('h1', { tabindex: -1 }, 'Leases'),
    h('p.note', null, 'A lease expires unless it is renewed. Its attached keys are then deleted.'),
    h('form.search', { role: 'search', on: { submit: event => { event.preventDefault(); location.hash = to('leases', { id: find.value.trim() }); } } },
      find, h('button.primary', { type: 'submit' }, 'Find')),
    h('div.buttons', null,
      button('Grant a lease\u2026', grant), !!(only || after) && link('Show all', to('leases'), { class: 'button' })));
  await keepFilled(content, signal, only ? loadOne : loadPage);

  async function loadOne() {
    const ID = leaseOf(only);
    return ID === null ? table([], 'Invalid lease ID: expected up to 16 hex digits.')
      : table([{ ID, lease: await timeToLive(ID, signal) }], 'This lease does not exist or has expired.');
  }

  async function loadPage() {
    const { leases, total, next } = await ask('leases', { after }, signal);
    return [
      table(leases, total ? 'No leases on this page.'
        : 'No leases. Locks, elections and service registrations use them.'),
      total > 0 && h('div.buttons', null,
        next && link('Next page', to('leases', { after: next }), { class: 'button' }),
        h('span.note', null, many(total, 'lease'))),
    ];
  }
}

const table = (leases, none) => !leases.some(isAlive) ? h('div.empty', null, h('p', null, none))
  : h('div.scroll', { tabindex: 0, role: 'region', 'aria-label': 'List of leases' }, h('table', null,
    h('thead', null, h('tr', null,
      ['Lease', 'Expires in', 'Keys', 'Actions'].map(name => h('th', { scope: 'col' }, name)))),
    h('tbody', null, leases.filter(isAlive).map(row))));

const keyItem = key => h('li', null, h('a', { href: to('key', { k: key }) }, stored(show(key))));

function row({ ID, lease }) {
  const keys = keysOf(lease);
  const hidden = h('span.note', null, 'You may not read its keys.');
  return h('tr', { 'data-key': ID },
    h('th', { scope: 'row' }, h('code', null, hex(ID))),
    h('td', { 'data-name': 'Expires in' },
      lease ? [span(Number(lease.TTL ?? 0)), h('small', null, `of ${span(Number(lease.grantedTTL ?? 0))}`)]
        : 'unknown'),
    h('td', { 'data-name': 'Keys' }, !lease ? hidden : keys.length === 0 ? '\u2013' : h('ul.plain', null,
      keys.slice(0, keysShown).map(keyItem),
      keys.length > keysShown && h('li', null, h('details', null, h('summary', null, `${count(keys.length - keysShown)} more`),
        h('ul.plain', null, keys.slice(keysShown, keysMax).map(keyItem),
          keys.length > keysMax && h('li', null, `and ${count(keys.length - keysMax)} more`)))))),
    h('td.actions', { 'data-name': 'Actions' },
      button('Renew', () => renew(ID)),
      button('Revoke\u2026', () => revoke(ID), { kind: 'danger', label: `Revoke ${hex(ID)}` })));
}

async function renew(ID) {
  try {
    const { result } = await v3('lease/keepalive', { ID });
    notice(Number(result.TTL ?? 0) > 0 ? `Renewed for ${span(Number(result.TTL))}` : 'The lease has expired.', !result.TTL);
    reload();
  } catch (failure) {
    notice(failure.message, true);
  }
}

export async function revoke(ID, readWarning = async () => null) {
  const read = async () => {
    const lease = await timeToLive(ID);
    return { keys: isAlive({ lease }) ? keysOf(lease).map(show) : null, warning: await readWarning() };
  };
  const answer = await actOn(read, ({ keys, warning }) => !keys ? { title: `The lease ${hex(ID)} no longer exists` } : {
    title: `Revoke the lease ${hex(ID)}`,
    about: keys.length === 0 ? 'No keys are attached to this lease.'
      : [h('p', null, `${many(keys.length, 'key')} will be deleted, releasing any locks held with this lease:`),
        sample(keys), warning && h('p.verdict.warn', null, warning)],
    confirm: 'Revoke',
    danger: true,
    run: () => v3Now('lease/revoke', { ID }),
  });
  if (answer) {
    notice('Revoked');
    reload();
  }
}

async function grant() {
  const answer = await act({
    title: 'Grant a lease',
    about: 'To attach a key, enter the lease ID in the key\u2019s Lease field. The key is deleted when the lease expires.',
    fields: [{ name: 'seconds', label: 'TTL in seconds', type: 'number', value: '60', required: true }],
    confirm: 'Grant',
    run: ({ seconds }) => {
      if (!(Number(seconds) > 0)) {
        throw new ApiError('the TTL must be at least 1 second', 3, 400);
      }
      return v3('lease/grant', { TTL: seconds });
    },
  });
  if (answer) {
    location.hash = to('leases', { id: hex(answer.ID) });
  }
}
