// The page for one key: value, history and editor. Writes compare the mod revision, so concurrent changes are detected.

import { v3 } from './api.js';
import { fromBase64, fromText, show, toBase64, toText } from './bytes.js';
import { compactJson, editable, formatJson, kindOf, kinds, parse, read, viewOf, viewsOf } from './content.js';
import { act, fault } from './dialog.js';
import { difference } from './diff.js';
import { add, button, h, link, notice, stored } from './dom.js';
import { count, hex, leaseOf, size } from './format.js';
import { history } from './history.js';
import { path } from './keys.js';
import { encryptionOf } from './kubernetes.js';
import { reload, to } from './links.js';

export default async function render(content, where, signal) {
  const key = where.bytes('k');
  if (where.has('new')) {
    add(content, h('h1', { tabindex: -1 }, 'Create a key'), editor({ key, isNew: true }));
    return;
  }
  const revision = where.text('rev');
  const [{ kvs = [] }, latest] = await Promise.all([
    v3('kv/range', { key: toBase64(key), ...(revision && { revision }) }, signal),
    revision ? v3('kv/range', { key: toBase64(key) }, signal).then(({ kvs: [now] = [] }) => now ?? null) : undefined,
  ]);
  const entry = kvs[0] && { key, value: fromBase64(kvs[0].value), kv: kvs[0] };
  const current = latest === undefined ? kvs[0] ?? null : latest;
  const isOld = !!entry && entry.kv.mod_revision !== current?.mod_revision;
  document.title = `${show(key)} \u2013 ActorEtcd dashboard`;
  add(content, h('h1.key', { tabindex: -1 }, stored(show(key) || '(no name)')), path(key, true));
  if (isOld) {
    add(content, h('div.verdict.warn', { role: 'status' },
      h('p', null, `This is the value of revision ${count(entry.kv.mod_revision)}. ${current ? 'It has been changed since.' : 'The key has been deleted since.'}`),
      h('div.buttons', null, link('Show the latest', to('key', { k: key }), { class: 'button' }), button('Restore this version\u2026', () => restore(entry, current)))));
  }
  if (entry) {
    add(content, facts(entry), await value(entry, where.text('as'), isOld));
  } else {
    add(content, h('div.empty', null, h('p', null, revision ? `The key did not exist at revision ${count(revision)}.` : 'This key does not exist.'),
      h('p', null, link('Create it', to('key', { new: '1', k: key })))));
  }
  add(content, history(key, current, signal));
}

const facts = ({ value: bytes, kv }) => h('dl.facts', null, [
  ['Size', size(bytes.length)],
  ['Modified at', `revision ${count(kv.mod_revision)}`],
  ['Created at', `revision ${count(kv.create_revision)}`],
  ['Version', count(kv.version)],
  ['Lease', kv.lease ? link(hex(kv.lease), to('leases', { id: hex(kv.lease) })) : 'none'],
].map(([name, what]) => h('div', null, h('dt', null, name), h('dd', null, what))));

async function value(entry, as, isOld) {
  const views = viewsOf(entry.value);
  const kind = views.some(([name]) => name === as) ? as : viewOf(entry.value);
  const encryption = encryptionOf(entry.value);
  const { text, fault: wrong } = await read(entry.value, kind);
  const place = h('section', { 'aria-label': 'Value' });
  add(place,
    h('div.buttons', null,
      h('div.tabs', { role: 'group', 'aria-label': 'Show the value as' }, views.map(([name, label]) =>
        link(label, to('key', { k: entry.key, rev: isOld ? entry.kv.mod_revision : null, as: name }), { 'aria-current': name === kind ? 'true' : null }))),
      !isOld && button('Edit', () => place.replaceWith(editor(entry)), { kind: 'primary' }),
      button('Copy', () => navigator.clipboard?.writeText(kind === 'kubernetes' ? text : toText(entry.value) ?? text).then(() => notice('Copied'), () => notice('The browser denied clipboard access.', true))
        ?? notice('Clipboard access requires HTTPS. Select the text instead.', true)),
      !isOld && button('Delete\u2026', () => remove(entry), { kind: 'danger' })),
    encryption && h('p.note', null, stored(encryption), ' Read it with kubectl.'),
    wrong && h('p.note.bad', null, wrong),
    h('pre.value', { tabindex: 0 }, text || h('span.note', null, 'The value is empty.')));
  return place;
}

/** A form for the value, and for the name if the key is new. */
function editor({ key, value: bytes = new Uint8Array(), kv, isNew = false }) {
  const detected = isNew ? 'text' : kindOf(bytes);
  const before = editable(bytes, detected);
  // Single-line JSON is pretty-printed for editing and stored as a single line again.
  const isOneLine = detected === 'json' && compactJson(before) === before;
  const name = isNew && h('input', { id: 'key-name', required: true, value: show(key), spellcheck: 'false', autocapitalize: 'off' });
  const text = h('textarea.value', { id: 'key-value', rows: 16, spellcheck: 'false', autocapitalize: 'off', value: isOneLine ? formatJson(before) : before });
  const kind = h('select', { id: 'key-kind', on: { change } }, kinds.map(([choice, label]) => h('option', { value: choice, selected: choice === detected }, label)));
  const lease = h('input', { id: 'key-lease', value: kv?.lease ? hex(kv.lease) : '', placeholder: 'none', spellcheck: 'false', size: 18 });
  const answer = h('div', null);
  let shown = detected;
  let base = kv?.mod_revision ?? '0';
  const form = h('form.editor', { on: { submit: event => { event.preventDefault(); save(); }, keydown } },
    name && h('div.field', null, h('label', { for: 'key-name' }, 'Key'), name),
    h('div.field', null, h('label', { for: 'key-value' }, 'Value'), text),
    h('div.buttons', null,
      h('label', null, 'Validate as ', kind),
      h('label', null, 'Lease ', lease),
      h('button.primary', { type: 'submit', title: 'Ctrl+Enter' }, isNew ? 'Create' : 'Save'),
      button('Cancel', () => isNew ? window.history.back() : reload())),
    isOneLine && h('p.note', null, 'The JSON is formatted for editing and will be saved on a single line.'),
    answer);
  queueMicrotask(() => (name || text).focus());
  return form;

  function keydown(event) {
    if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) {
      event.preventDefault();
      save();
    }
  }

  // Switching to or from hex re-encodes the content; the other formats differ only in validation.
  async function change() {
    if ((shown === 'hex') !== (kind.value === 'hex')) {
      const { bytes: now, fault: wrong } = await parse(text.value, shown === 'hex' ? 'hex' : 'text');
      if (wrong || (kind.value !== 'hex' && toText(now) === null)) {
        answer.replaceChildren(h('p.note.bad', { role: 'alert' }, wrong ?? 'The value is not valid UTF-8.'));
        kind.value = shown;
        return;
      }
      text.value = editable(now, kind.value);
    }
    shown = kind.value;
  }

  async function save() {
    try {
      const { bytes: written, fault: wrong } = await parse(text.value, kind.value);
      const fresh = isOneLine && kind.value === 'json' && !wrong ? fromText(compactJson(text.value)) : written;
      const id = lease.value.trim() ? leaseOf(lease.value) : '0';
      if (wrong || id === null) {
        answer.replaceChildren(h('p.note.bad', { role: 'alert' }, wrong ?? 'Invalid lease ID: expected up to 16 hex digits. See the Leases page.'));
        return;
      }
      const target = name && name.value !== show(key) ? new TextEncoder().encode(name.value) : key;
      const theirs = await put(target, fresh, id, base);
      if (theirs === null) {
        notice(isNew ? 'Created' : 'Saved');
        location.hash = to('key', { k: target });
        reload();
        return;
      }
      conflict(target, fresh, theirs);
    } catch (failure) {
      answer.replaceChildren(fault(failure));
    }
  }

  function conflict(target, fresh, theirs) {
    answer.replaceChildren(h('div.verdict.warn', { role: 'alert' },
      h('h2', null, isNew && base === '0' ? 'This key already exists' : theirs ? 'Another client has modified this key' : 'Another client has deleted this key'),
      h('p', null, 'Nothing was saved. This is what your value would change:'),
      difference(theirs ? fromBase64(theirs.value) : new Uint8Array(), fresh),
      h('div.buttons', null,
        button('Overwrite', () => { base = theirs?.mod_revision ?? '0'; save(); }, { kind: 'danger' }),
        button('Discard my changes', () => { location.hash = to('key', { k: target }); reload(); }))));
  }
}

/**
 * Puts the value if the key's mod revision matches. Returns null on success; on conflict, the current key-value, or undefined if
 * deleted.
 */
async function put(key, value, lease, revision) {
  const name = toBase64(key);
  const answer = await v3('kv/txn', {
    compare: [{ key: name, target: 'MOD', result: 'EQUAL', mod_revision: revision }],
    success: [{ request_put: { key: name, value: toBase64(value), lease } }],
    failure: [{ request_range: { key: name } }],
  });
  return answer.succeeded ? null : answer.responses[0].response_range.kvs?.[0];
}

async function remove({ key, kv }) {
  const name = toBase64(key);
  const answer = await act({
    title: 'Delete this key',
    about: [h('p', null, stored(show(key))), h('p', null, 'You can restore it from its history until the next compaction.')],
    confirm: 'Delete',
    danger: true,
    run: async () => {
      const { succeeded } = await v3('kv/txn', {
        compare: [{ key: name, target: 'MOD', result: 'EQUAL', mod_revision: kv.mod_revision }],
        success: [{ request_delete_range: { key: name } }],
      });
      return succeeded ? 'deleted' : 'changed';
    },
  });
  if (answer) {
    notice(answer === 'deleted' ? 'Deleted' : 'Not deleted: another client modified the key. Review it and retry.', answer !== 'deleted');
    reload();
  }
}

async function restore({ key, value: bytes, kv }, current) {
  const answer = await act({
    title: `Restore revision ${count(kv.mod_revision)}`,
    about: ['The old value is written as a new revision, with these changes:', difference(current ? fromBase64(current.value) : new Uint8Array(), bytes)],
    confirm: 'Restore',
    run: async () => await put(key, bytes, current?.lease ?? '0', current?.mod_revision ?? '0') === null ? 'restored' : 'changed',
  });
  if (answer) {
    notice(answer === 'restored' ? 'Restored' : 'Not restored: another client modified the key. Review it and retry.', answer !== 'restored');
    location.hash = to('key', { k: key });
    reload();
  }
}
