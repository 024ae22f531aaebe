// The page for one key: its value, now or at a revision, and its history.

import { v3 } from './api.js';
import { fromBase64, show, toBase64 } from './bytes.js';
import { copyOf, read, viewOf, viewsOf } from './content.js';
import { actOn, outdated } from './dialog.js';
import { difference } from './diff.js';
import { add, button, h, link, notice, stored } from './dom.js';
import { editor, ifUnchanged, leaseEffect } from './editor.js';
import { count, hex, size } from './format.js';
import { history } from './history.js';
import { path } from './keys.js';
import { encryptionOf } from './kubernetes.js';
import { go, reload, to } from './links.js';
import { keepFilled } from './refresh.js';

const get = async (key, more, signal) => (await v3('kv/range', { key: toBase64(key), ...more }, signal)).kvs?.[0];

export default async function render(content, where, signal) {
  const key = where.bytes('k');
  if (where.has('new')) {
    add(content, h('h1', { tabindex: -1 }, 'Create a key'), editor(key));
    return;
  }
  const revision = where.text('rev');
  const latest = link('Show the latest', to('key', { k: key }), { class: 'button' });
  const [state, editing] = [h('div', null), h('div', null)];
  let [entry, edited] = [null, null];
  document.title = `${show(key)} \u2013 ActorEtcd dashboard`;
  add(content, h('h1.key', { tabindex: -1 }, stored(show(key) || '(no name)')), path(key, true),
    state, editing, history(key, signal));
  await keepFilled(state, signal, load);

  async function load() {
    const current = await get(key, { keys_only: true }, signal);
    if (!entry || (!revision && entry.kv?.mod_revision !== current?.mod_revision)) {
      entry = await entryOf(key, revision, where.text('as'), signal);
    }
    if (edited) {
      return [facts(edited), edited.mod_revision !== current?.mod_revision && h('p.verdict.warn', { role: 'status' },
        'The key has changed since you began to edit. Saving will show the difference first.')];
    }
    if (entry.isCompacted) {
      return warning(`Revision ${count(revision)} has been compacted. History lists the versions that are left.`);
    }
    if (!entry.kv) {
      return revision ? warning(`The key did not exist at revision ${count(revision)}.`) : h('div.empty', null,
        h('p', null, 'This key does not exist.'), h('p', null, link('Create it', to('key', { new: '1', k: key }))));
    }
    const { kv } = entry;
    const isOld = !!revision && kv.mod_revision !== current?.mod_revision;
    const fate = current ? 'It has been changed since.' : 'The key has been deleted since.';
    return [
      isOld && warning(`This is the value of revision ${count(kv.mod_revision)}. ${fate}`,
        button('Restore this version\u2026', () => restore(key, kv))),
      facts(kv),
      value(entry, isOld),
    ];
  }

  function warning(text, action) {
    return h('div.verdict.warn', { role: 'status' },
      h('p', null, text), h('div.buttons', null, latest.cloneNode(true), action));
  }

  function value({ kv, bytes, kind, text, fault }, isOld) {
    const encryption = encryptionOf(bytes);
    return h('section', { 'aria-label': 'Value' },
      h('div.buttons', null,
        h('div.tabs', { role: 'group', 'aria-label': 'Show the value as' }, viewsOf(bytes).map(([name, label]) =>
          link(label, to('key', { k: key, rev: revision, as: name }), { 'aria-current': name === kind && 'true' }))),
        !isOld && button('Edit', () => edit(kv), { kind: 'primary' }),
        button('Copy', () => copy(copyOf(bytes, kind))),
        !isOld && button('Delete\u2026', () => remove(key), { kind: 'danger' })),
      encryption && h('p.note', null, stored(encryption), ' Read it with kubectl.'),
      fault && h('p.note.bad', null, fault),
      h('pre.value', { tabindex: 0 }, text || h('span.note', null, 'The value is empty.')));
  }

  // The editor lies outside the part that is refreshed, so no failure can take its text away.
  function edit(kv) {
    edited = kv;
    state.querySelector('section').remove();
    editing.append(editor(key, kv));
  }
}

/** Reads a key, and formats its value for display. */
async function entryOf(key, revision, as, signal) {
  try {
    const kv = await get(key, revision && { revision }, signal);
    const bytes = fromBase64(kv?.value);
    const kind = viewsOf(bytes).some(([name]) => name === as) ? as : viewOf(bytes);
    return { kv, bytes, kind, ...await read(bytes, kind) };
  } catch (failure) {
    if (failure.isCompacted) {
      return { isCompacted: true };
    }
    throw failure;
  }
}

const sizeOf = kv => size(atob(kv.value ?? '').length);

const facts = kv => h('dl.facts', null, [
  ['Size', sizeOf(kv)],
  ['Modified at', `revision ${count(kv.mod_revision)}`],
  ['Created at', `revision ${count(kv.create_revision)}`],
  ['Version', count(kv.version)],
  ['Lease', kv.lease ? link(hex(kv.lease), to('leases', { id: hex(kv.lease) })) : 'none'],
].map(([name, what]) => h('div', null, h('dt', null, name), h('dd', null, what))));

function copy({ text, what }) {
  if (navigator.clipboard) {
    navigator.clipboard.writeText(text)
      .then(() => notice(what), () => notice('The browser denied clipboard access.', true));
  } else {
    notice('Clipboard access requires HTTPS. Select the text instead.', true);
  }
}

const runOn = async (key, kv, operation) => (await ifUnchanged(key, kv, operation)).succeeded || outdated;

async function remove(key) {
  const isDone = await actOn(() => get(key), kv => !kv ? { title: 'This key no longer exists' } : {
    title: 'Delete this key',
    about: [
      h('p', null, stored(show(key))),
      h('p', null, `Its value has ${sizeOf(kv)}, and is that of revision ${count(kv.mod_revision)}.`),
      h('p', null, 'You can restore it from its history until the next compaction.'),
    ],
    confirm: 'Delete',
    danger: true,
    isConditional: true,
    run: () => runOn(key, kv, { request_delete_range: { key: toBase64(key) } }),
  });
  if (isDone) {
    notice('Deleted');
    reload();
  }
}

async function restore(key, old) {
  const isDone = await actOn(() => get(key), kv => ({
    title: `Restore revision ${count(old.mod_revision)}`,
    about: [
      h('p', null, 'The old value is written as a new revision. ', leaseEffect(kv, kv?.lease)),
      difference(fromBase64(kv?.value), fromBase64(old.value)),
    ],
    confirm: 'Restore',
    isConditional: true,
    run: () => runOn(key, kv, { request_put: { key: toBase64(key), value: old.value, lease: kv?.lease } }),
  }));
  if (isDone) {
    notice('Restored');
    go(to('key', { k: key }));
  }
}
