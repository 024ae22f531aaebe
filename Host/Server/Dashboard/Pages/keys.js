// The Keys page: a tree or a flat list.

import { ApiError, askInParts, userName, v3 } from './api.js';
import { compare, endOf, fromBase64, next, rangeOf, show, toBase64, typedOver } from './bytes.js';
import { actOn, fault, outdated } from './dialog.js';
import { add, button, h, link, notice, sample, stored } from './dom.js';
import { count, hex, many } from './format.js';
import { go, to } from './links.js';
import { readAt } from './refresh.js';

const none = new Uint8Array();
const pageSize = 100;

export default async function render(content, where, signal) {
  const place = {
    prefix: where.bytes('prefix'),
    isList: where.text('view') === 'list' || where.has('from') || where.has('to'),
    from: where.has('from') ? where.bytes('from') : null,
    to: where.has('to') ? where.bytes('to') : null,
  };
  const rows = h('tbody', null);
  const total = h('span.note', { role: 'status' });
  const age = h('p.note', null, 'Reading\u2026');
  const more = h('div.buttons', null);
  const { form, typed } = search(place);
  add(content,
    h('h1', { tabindex: -1 }, 'Keys'),
    form,
    place.isList ? null : path(place.prefix),
    h('div.buttons', null,
      link('Create a key', to('key', { new: '1', k: place.prefix }), { class: 'button' }),
      link('Watch live', to('watch', { prefix: place.prefix }), { class: 'button' }),
      button('Delete these keys\u2026', () => removeAll(typed()), { kind: 'danger' }),
      total,
      age),
    h('div.scroll', { tabindex: 0, role: 'region', 'aria-label': 'List of keys' }, h('table.keys', null,
      h('thead', null, h('tr', null, ['Key', 'Modified at', 'Version', 'Lease'].map(name => h('th', { scope: 'col' }, name)))), rows)),
    more);

  const load = place.from || place.to ? ranged(place, signal) : prefixed(place, signal);
  let number;
  try {
    await new Promise((shown, failed) => {
      read(shown).catch(failure => rows.children.length ? offerAgain(failure) : failed(failure));
    });
  } catch (failure) {
    if (!failure.isDenied || !userName()) {
      throw failure;
    }
    more.replaceChildren(fault(failure), await allowed(signal));
  } finally {
    age.replaceWith(readAt());
  }

  // On a large store, the first names are rendered before the remaining names and the count arrive.
  async function read(shown) {
    const fresh = [];
    for await (const part of load()) {
      const added = part.entries.map(entry => entry.folder ? folderRow(entry.folder, place) : keyRow(entry.kv, place));
      rows.append(...added);
      fresh.push(...added);
      number ??= part.count;
      total.textContent = number === undefined ? '' : many(number, 'key');
      if (part.hasMore !== undefined) {
        finish(fresh, part.hasMore);
      }
      shown?.();
    }
  }

  function finish(fresh, hasMore) {
    if (rows.children.length === 0) {
      more.replaceChildren(h('div.empty', null, h('p', null, nothingAt(place)),
        h('p', null, link('Create the first one', to('key', { new: '1', k: place.prefix })))));
      return;
    }
    more.replaceChildren(...hasMore ? [button('Show more', event => {
      event.target.disabled = true;
      read().catch(offerAgain);
    })] : []);
    if (!hasMore && rows.querySelectorAll('.folder').length === 1) {
      // The only folder holds all keys that are not listed, unless the store changed during the listing.
      rows.querySelector('.folder').size.textContent = many(Math.max(1, number - rows.children.length + 1), 'key');
    } else {
      countFolders(fresh.filter(row => row.folder), signal);
    }
  }

  function offerAgain(failure) {
    if (!signal.aborted) {
      more.replaceChildren(fault(failure, () => read().catch(offerAgain)));
    }
  }
}

export const nothingAt = ({ prefix, from, to: until }) =>
  [prefix, from, until].some(bound => bound?.length) ? 'No keys found.' : 'The store is empty.';

/** The search form: a prefix, or a range in collapsible fields. `typed` returns the place that the fields name. */
function search(place) {
  const prefix = h('input', { type: 'search', name: 'prefix', 'data-search': true, 'aria-label': 'Key prefix', placeholder: 'Prefix, such as /registry/pods/', value: show(place.prefix), autocomplete: 'off', spellcheck: 'false', autocapitalize: 'off' });
  const from = h('input', { name: 'from', value: place.from ? show(place.from) : '', autocomplete: 'off', spellcheck: 'false' });
  const until = h('input', { name: 'to', value: place.to ? show(place.to) : '', autocomplete: 'off', spellcheck: 'false' });
  const form = h('form.search', { role: 'search', on: { submit, input } },
    prefix, h('button.primary', { type: 'submit' }, 'Show'),
    h('div.tabs', { role: 'group', 'aria-label': 'View' },
      link('Tree', to('keys', { prefix: place.prefix }), { 'aria-current': place.isList ? null : 'true' }),
      link('List', to('keys', { prefix: place.prefix, view: 'list' }), { 'aria-current': place.isList ? 'true' : null })),
    h('details', { open: !!(place.from || place.to) }, h('summary', null, 'Range'),
      h('label', null, 'from ', from), h('label', null, ' to (exclusive) ', until)));
  return { form, typed };

  // A prefix and a range exclude each other, so the one that is typed clears the other.
  function input({ target }) {
    for (const other of target === prefix ? [from, until] : [prefix]) {
      other.value = '';
    }
  }

  function typed() {
    return from.value || until.value
      ? { from: typedOver(place.from ?? none, from.value), to: typedOver(place.to ?? none, until.value), view: 'list' }
      : { prefix: typedOver(place.prefix, prefix.value), view: place.isList ? 'list' : '' };
  }

  function submit(event) {
    event.preventDefault();
    go(to('keys', typed()));
  }
}

/** Renders breadcrumbs with a link to each parent folder. */
export function path(key, last = false) {
  const parts = [];
  for (let at = 0; at < key.length;) {
    let end = at;
    while (end < key.length && key[end] === 47) {
      end++;
    }
    while (end < key.length && key[end] !== 47) {
      end++;
    }
    end = Math.min(end + 1, key.length);
    parts.push([key.slice(0, end), key.slice(at, end)]);
    at = end;
  }
  return h('nav.path', { 'aria-label': 'Breadcrumbs' }, link('All keys', to('keys')), parts.map(([prefix, part], i) =>
    [' \u203a ', last && i === parts.length - 1 ? stored(show(part)) : h('a', { href: to('keys', { prefix }), 'aria-current': i === parts.length - 1 ? 'page' : null }, stored(show(part)))]));
}

function prefixed({ prefix, isList }, signal) {
  let from = null;
  return async function* () {
    for await (const part of askInParts('tree', { prefix: toBase64(prefix), from: from ?? undefined, limit: pageSize, view: isList ? 'list' : 'tree' }, signal)) {
      from = part.next;
      yield { ...part, entries: part.entries.map(entry => entry.folder ? { folder: fromBase64(entry.folder) } : entry) };
    }
  };
}

function boundsOf({ prefix, from, to: until }) {
  return from || until
    ? [from?.length ? from : Uint8Array.of(0), until?.length ? until : Uint8Array.of(0)]
    : [prefix.length ? prefix : Uint8Array.of(0), endOf(prefix)];
}

function ranged(place, signal) {
  let [from, end] = boundsOf(place);
  return async function* () {
    const page = await v3('kv/range', { key: toBase64(from), range_end: toBase64(end), limit: pageSize, keys_only: true }, signal);
    const entries = (page.kvs ?? []).map(kv => ({ kv }));
    from = entries.length ? next(fromBase64(entries.at(-1).kv.key)) : from;
    yield { entries, hasMore: !!page.more, count: page.count ?? 0 };
  };
}

function folderRow(folder, place) {
  const size = h('span.note', null);
  const row = h('tr.folder', null,
    h('th', { scope: 'row', colspan: 4 }, h('a', { href: to('keys', { prefix: folder }) }, stored(show(folder.slice(place.prefix.length)))), ' ', size));
  Object.assign(row, { folder, size });
  return row;
}

function keyRow(kv, place) {
  const key = fromBase64(kv.key);
  return h('tr', null,
    h('th', { scope: 'row' }, h('a', { href: to('key', { k: key }) }, stored(show(place.isList ? key : key.slice(place.prefix.length)) || '(the prefix itself)'))),
    h('td', { 'data-name': 'Modified at' }, `revision ${count(kv.mod_revision)}`),
    h('td', { 'data-name': 'Version' }, count(kv.version)),
    h(`td${kv.lease ? '' : '.none'}`, { 'data-name': 'Lease' }, kv.lease ? link(hex(kv.lease), to('leases', { id: hex(kv.lease) })) : '\u2013'));
}

// Counts all folders of a page in one transaction. If the user cannot read all of them, no counts are shown.
async function countFolders(rows, signal) {
  if (rows.length === 0) {
    return;
  }
  try {
    const { responses } = await v3('kv/txn', { success: rows.map(row => ({ request_range: { ...rangeOf(row.folder), count_only: true } })) }, signal);
    rows.forEach((row, i) => row.size.replaceChildren(many(responses[i].response_range.count ?? 0, 'key')));
  } catch {
    // The counts are optional.
  }
}

/** Lists the ranges that the user can read. Shown after a permission error. */
async function allowed(signal) {
  const { roles = [] } = await v3('auth/user/get', { name: userName() }, signal);
  const granted = (await Promise.all(roles.map(role => v3('auth/role/get', { role }, signal)))).flatMap(role => role.perm ?? [])
    .filter(grant => grant.permType !== 'WRITE').map(grant => ({ key: fromBase64(grant.key), end: fromBase64(grant.range_end) }));
  return h('div.empty', null, h('p', null, granted.length ? 'You may read:' : 'No role lets you read any key.'),
    h('ul', null, granted.sort((a, b) => compare(a.key, b.key)).map(({ key, end }) => h('li', null,
      end.length === 0 ? link(show(key), to('key', { k: key }))
        : compare(endOf(key), end) === 0 ? link(`everything under ${show(key)}`, to('keys', { prefix: key }))
          : link(`${show(key)} to ${show(end)}`, to('keys', { from: key, to: end }))))));
}

function nameOf({ prefix, from, to: until }) {
  const code = key => h('code', null, stored(show(key)));
  return prefix?.length ? ['All keys that begin with ', code(prefix)]
    : prefix ? h('strong', null, 'All keys of the store')
      : ['All keys', from.length > 0 && [' from ', code(from)], until.length > 0 && [' before ', code(until)]];
}

async function removeAll(place) {
  const [from, end] = boundsOf(place);
  const range = { key: toBase64(from), range_end: toBase64(end) };
  const read = () => v3('kv/range', { ...range, limit: 20, keys_only: true });
  const answer = await actOn(read, ({ kvs, count: number, header }) => !kvs ? { title: 'There are no such keys' } : {
    title: `Delete ${many(number, 'key')}`,
    about: [
      h('p', null, nameOf(place), ' will be deleted. Each key\u2019s history has its value until the next compaction.'),
      sample(kvs.map(kv => show(fromBase64(kv.key))), Number(number)),
    ],
    fields: [{ name: 'number', label: `To confirm, type the number of keys: ${number}`, required: true }],
    confirm: `Delete ${many(number, 'key')}`,
    danger: true,
    isConditional: true,
    run: async values => {
      if (values.number.replace(/\s/g, '') !== number) {
        throw new ApiError(`type ${number} to confirm`, 3, 400);
      }
      // The comparison holds for a range if it holds for every key in it: none is newer than the question.
      const newer = String(BigInt(header.revision) + 1n);
      const { succeeded, responses } = await v3('kv/txn', {
        compare: [{ ...range, target: 'CREATE', result: 'LESS', create_revision: newer }],
        success: [{ request_delete_range: range }],
      });
      return succeeded ? responses[0].response_delete_range : outdated;
    },
  });
  if (answer) {
    notice(`${many(answer.deleted ?? 0, 'key')} deleted`);
    go(to('keys', place));
  }
}
