// The v2 keys page, for clusters that serve the v2 API. Its keyspace is separate from v3's.

import { v2 } from './api.js';
import { act, actOn } from './dialog.js';
import { add, button, h, link, notice, sample, stored } from './dom.js';
import { withEndingsOf } from './draft.js';
import { count, many, moment, size } from './format.js';
import { go, to } from './links.js';
import { readAt } from './refresh.js';

const directoryNotEmpty = 108;
const hiding = 'The v2 API does not list keys whose names begin with _.';

const get = async (path, fields) => (await v2('GET', path, { sorted: 'true', quorum: 'true', ...fields })).node;

export default async function render(content, where) {
  const path = where.text('path') || '/';
  add(content, h('h1', { tabindex: -1 }, 'v2 keys'), crumbs(path));
  try {
    const node = await get(path);
    add(content, node.dir ? folder(node, path) : leaf(node, path));
  } catch (failure) {
    if (failure.status !== 404) {
      throw failure;
    }
    add(content, h('div.empty', null, failure.code ? [h('p', null, 'This key does not exist.'), readAt()] : [
      h('p', null, 'This cluster does not serve the v2 API.'),
      h('p', null, 'Start its members with --enable-v2 if you need it. etcd 3.6 and later do not support it.'),
    ]));
  }
}

function crumbs(path) {
  const parts = path.split('/').filter(Boolean);
  return h('nav.path', { 'aria-label': 'Breadcrumbs' }, link('All v2 keys', to('v2')), parts.map((part, i) =>
    [' \u203a ', h('a', { href: to('v2', { path: '/' + parts.slice(0, i + 1).join('/') }) }, stored(part))]));
}

const folder = ({ nodes = [] }, path) => [
  h('div.buttons', null, button('Create a key\u2026', () => create(path)),
    path !== '/' && button('Delete this folder\u2026', () => remove(path), { kind: 'danger' }),
    readAt()),
  nodes.length === 0 ? h('div.empty', null, h('p', null, 'No keys are listed here. ', hiding)) : h('div.scroll', { tabindex: 0, role: 'region', 'aria-label': 'List of keys' }, h('table', null,
    h('thead', null, h('tr', null, ['Key', 'Modified at', 'Size', 'Expires'].map(name => h('th', { scope: 'col' }, name)))),
    h('tbody', null, nodes.map(node => h('tr', null,
      h('th', { scope: 'row' }, h('a', { href: to('v2', { path: node.key }) }, stored(node.key.split('/').at(-1) + (node.dir ? '/' : '')))),
      h('td', { 'data-name': 'Modified at' }, `index ${count(node.modifiedIndex)}`),
      h('td', { 'data-name': 'Size' }, node.dir ? '\u2013' : size(new Blob([node.value]).size)),
      h('td', { 'data-name': 'Expires' }, node.expiration ? moment(node.expiration) : 'no TTL of its own')))))),
];

const leaf = (node, path) => [
  h('div.buttons', null, button('Edit\u2026', () => edit(path), { kind: 'primary' }),
    button('Delete\u2026', () => remove(path), { kind: 'danger' }),
    node.expiration && h('span.note', null, 'Expires at ', moment(node.expiration)),
    readAt()),
  h('pre.value', { tabindex: 0 }, node.value || h('span.note', null, 'The value is empty.')),
];

async function change(dialog, path) {
  if (await dialog) {
    notice('Done');
    go(to('v2', { path }));
  }
}

const create = path => change(act({
  title: 'Create a key',
  fields: [{ name: 'name', label: 'Name', required: true, hint: 'Slashes create folders.' }, { name: 'value', label: 'Value', type: 'textarea' }, { name: 'ttl', label: 'TTL in seconds', type: 'number', hint: 'Leave empty for none. A key also expires with its folders.' }],
  confirm: 'Create',
  run: ({ name, value, ttl }) =>
    v2('PUT', `${path}/${name}`.replace(/\/+/g, '/'), { value, prevExist: 'false', ...(ttl && { ttl }) }),
}), path);

/** Replaces the value of an unchanged key. A write without a TTL would remove it, so it states what is left. */
export async function rewrite({ key, value, modifiedIndex }, edited) {
  const { ttl } = await get(key);
  const expiry = ttl !== undefined && { ttl: Math.max(ttl, 1) };
  return v2('PUT', key, { value: withEndingsOf(value, edited), prevIndex: modifiedIndex, ...expiry });
}

const edit = path => change(actOn(() => get(path), node => node.value.includes('\ufffd') ? {
  title: 'This value cannot be edited here',
  about: 'The v2 API replaces bytes that are not UTF-8 when it is read, so saving could change them.',
} : ({
  title: 'Edit',
  about: 'The key keeps its expiry. Saving fails if another client has modified the key.',
  fields: [{ name: 'value', label: 'Value', type: 'textarea', value: node.value }],
  confirm: 'Save',
  isConditional: true,
  run: ({ value }) => rewrite(node, value),
})), path);

const leavesOf = ({ dir, nodes = [], key }) => dir ? nodes.flatMap(leavesOf) : [key];

/**
 * A recursive delete would also take the keys that no listing shows, so each is deleted by itself. Returns the
 * innermost folders that stay for such keys.
 */
export async function removeListed({ dir, nodes = [], key, modifiedIndex }) {
  const kept = [];
  for (const node of nodes) {
    kept.push(...await removeListed(node));
  }
  if (kept.length === 0) {
    await v2('DELETE', key, dir ? { dir: 'true' } : { prevIndex: modifiedIndex }).catch(failure => {
      if (failure.code !== directoryNotEmpty) {
        throw failure;
      }
      kept.push(key);
    });
  }
  return kept;
}

const withoutTimes = ({ dir, nodes, key, modifiedIndex }) =>
  ({ dir, key, modifiedIndex, nodes: nodes?.map(withoutTimes) });

const remove = path => change(actOn(async () => withoutTimes(await get(path, { recursive: 'true' })), node => ({
  title: `Delete ${path}`,
  about: [
    h('p', null, `${many(leavesOf(node).length, 'key')} will be deleted. `,
      'The v2 API keeps no history to restore a value from.'),
    sample(leavesOf(node)),
    node.dir && h('p', null, hiding, ' They stay, and so do their folders.'),
  ],
  confirm: 'Delete',
  danger: true,
  run: async () => {
    const kept = await removeListed(node);
    if (kept.length > 0) {
      notice(`The listed keys are deleted. These folders stay, for hidden or new keys: ${kept.join(', ')}`, true);
    }
  },
})), path.replace(/\/[^/]*$/, '') || '/');
