// The Usage page: what fills the quota, and which clients cause the load.

import { ask, refusesToken } from './api.js';
import { fromBase64, fromText, show, toBase64 } from './bytes.js';
import { fault, signInButton } from './dialog.js';
import { h, link, stored } from './dom.js';
import { count, many, quotaUse, size } from './format.js';
import { to } from './links.js';
import { keepFilled } from './refresh.js';

const rowsMax = 500;
const unimplemented = 12;

const rate = value => value >= 100 || value === 0 ? count(Math.round(value)) : value.toFixed(1);

/** [heading, sort order, field, format] */
const requests = ['Requests/s', 'requests', 'requests_per_second', rate];
const watchers = ['Watchers', 'watchers', 'watchers', count];
const prefixColumns = [['Live', 'live', 'live_bytes', size], ['History', 'history', 'history_bytes', size], ['Keys', 'keys', 'keys', count], requests, watchers];
const clientColumns = [requests, ['In/s', 'in', 'received_bytes_per_second', size], ['Out/s', 'out', 'sent_bytes_per_second', size], watchers];

export default async function render(content, where, signal) {
  const query = { prefix: where.bytes('prefix'), sort: where.text('sort'), all: where.text('all') };
  content.append(h('h1', { tabindex: -1 }, 'Usage'));
  const request = { prefix: toBase64(query.prefix), sort: query.sort, limit: query.all ? rowsMax : undefined };
  await keepFilled(content, signal, async () => view(await ask('usage', request, signal), query), { explain });
}

function explain(failure) {
  const why = failure.code === unimplemented ? 'This cluster does not report usage. It needs ActorEtcd.'
    : failure.isDenied ? 'Usage shows all keys and clients. Sign in as a user with the root role.' : null;
  return why ? h('div.empty', null, h('p', null, why)) : fault(failure);
}

function view(usage, query) {
  const { total } = usage.prefixes;
  const hasOther = [usage.prefixes, usage.users, usage.addresses].some(table => table.other);
  return [
    h('dl.facts', null,
      fact('Store', quotaUse(usage.used_bytes, usage.quota_bytes),
        usage.v2_bytes >= 1024 && `${size(usage.v2_bytes)} by v2 keys`),
      fact('Requests/s', rate(usage.addresses.total.requests_per_second), `${many(usage.members.length, 'member')}, last 10 s`),
      fact('Watchers', count(usage.addresses.total.watchers))),
    h('div', null, usage.errors.map(error => h('p.note.bad', null, 'Not included: ', stored(error))),
      usage.errors.some(refusesToken) && h('p', null, signInButton())),
    h('h2', null, 'By prefix'),
    path(query),
    table('Prefix', prefixColumns, usage.prefixes, query, row => prefixName(row, query), total.live_bytes + total.history_bytes),
    h('p.note', null, 'Live and history bytes both count against the quota. Compaction frees history.',
      usage.sizes_age_seconds > 0 && ` Sizes are ${usage.sizes_age_seconds} s old.`),
    h('div', null, usage.quotas && [h('h2', null, 'Fullest quotas'), quotaTable(usage.quotas, query)]),
    h('div.columns.clients', null,
      h('section', null, h('h2', null, 'By user'), table('User', clientColumns, usage.users, query, row => clientName(row, 'anonymous'))),
      h('section', null, h('h2', null, 'By address'), table('Address', clientColumns, usage.addresses, query, row => clientName(row, 'local')))),
    hasOther && !query.all && h('div.buttons', null, link('Show more rows', to('usage', { ...query, all: 1 }), { class: 'button' })),
  ];
}

const fact = (name, value, more) => h('div', null, h('dt', null, name), h('dd', null, value, more && h('small', null, more)));

function path(query) {
  const { prefix } = query;
  const slash = fromText('/')[0];
  const ends = [...prefix.keys()].filter(i => i === prefix.length - 1 || (i > 0 && prefix[i] === slash)).map(i => i + 1);
  return h('nav.path', { 'aria-label': 'Breadcrumbs' }, link('All keys', to('usage', { ...query, prefix: null })),
    ends.map((end, i) => [' \u203a ', link(stored(show(prefix.subarray(ends[i - 1] ?? 0, end))), to('usage', { ...query, prefix: prefix.subarray(0, end) }))]),
    prefix.length > 0 && [' \u00b7 ', link('Browse these keys', to('keys', { prefix }))]);
}

function prefixName(row, query) {
  const prefix = fromBase64(row.prefix);
  return [link(stored(show(prefix)), to('usage', { ...query, prefix })), row.is_remainder && h('span.note', null, ' (rest)')];
}

const clientName = (row, unnamed) => row.name ? stored(show(fromText(row.name))) : h('em.note', null, unnamed);

function quotaTable(quotas, query) {
  const against = (field, format) => quota => format(quota[field]) + (quota[`max_${field}`] ? ` of ${format(quota[`max_${field}`])}` : '');
  const columns = [['Bytes', against('bytes', size)], ['Keys', against('keys', count)], ['History', against('history_bytes', size)],
    ['Max rate', quota => quota.max_rate ? `${count(quota.max_rate)}/s` : '\u2013']];
  return h('div.scroll', { tabindex: 0, role: 'region', 'aria-label': 'Quotas' }, h('table.usage', null,
    h('thead', null, h('tr', null, h('th', { scope: 'col' }, 'Prefix'), h('th', { scope: 'col' }, 'Use'),
      columns.map(([title]) => h('th.number', { scope: 'col' }, title)))),
    h('tbody', null, quotas.map(quota => h('tr', { 'data-key': `quota ${quota.prefix}` },
      h('th', { scope: 'row' }, prefixName(quota, query)),
      h('td.share', null, h('meter', { min: 0, max: 1, value: String(quota.use_ratio), 'aria-label': 'use of the nearest limit' })),
      columns.map(([title, text]) => h('td.number', { 'data-name': title }, text(quota))))))));
}

/** With `bytes`, a bar shows each row's share of them. */
function table(heading, columns, { rows, other, total }, query, nameOf, bytes) {
  const line = (row, name, key) => h(row === total ? 'tr.total' : 'tr', { 'data-key': key },
    h('th', { scope: 'row' }, name),
    bytes !== undefined && h('td.share', null, row !== total && 'keys' in row
      && h('meter', { min: 0, max: Math.max(bytes, 1), value: String(row.live_bytes + row.history_bytes), 'aria-label': 'share of the size' })),
    columns.map(([title, , field, format]) => h('td.number', { 'data-name': title }, field in row ? format(row[field]) : '\u2013')));
  const sorter = (title, sort, kind) => h(kind, { scope: 'col', 'aria-sort': (query.sort || 'size') === sort ? 'descending' : null },
    link(title, to('usage', { ...query, sort })));
  return h('div.scroll', { tabindex: 0, role: 'region', 'aria-label': `Usage by ${heading.toLowerCase()}` }, h('table.usage', null,
    h('thead', null, h('tr', null, h('th', { scope: 'col' }, heading),
      bytes !== undefined && sorter('Size', 'size', 'th'), columns.map(([title, sort]) => sorter(title, sort, 'th.number')))),
    h('tbody', null,
      rows.map(row => line(row, nameOf(row), `row ${row.prefix ?? row.name}`)),
      other && line(other, h('em.note', null, 'other'), 'other'),
      line(total, 'Total', 'total'))));
}
