// The editor of a key. A write compares the mod revision, so a concurrent change is shown instead of overwritten.

import { v3 } from './api.js';
import { fromBase64, show, toBase64, toText, typedOver } from './bytes.js';
import { faultOf, kindOf, kinds } from './content.js';
import { faultOfChange, sentNote } from './dialog.js';
import { difference } from './diff.js';
import { button, fill, h, notice } from './dom.js';
import { draftOf } from './draft.js';
import { hex, leaseOf } from './format.js';
import { go, reload, to } from './links.js';

const badHex = 'Invalid hex: expected pairs of the digits 0 to 9 and a to f.';

/** Runs one operation if the key is still `kv`, or still absent. Returns whether it did, and otherwise the key. */
export async function ifUnchanged(key, kv, operation) {
  const { succeeded, responses } = await v3('kv/txn', {
    compare: [{ key: toBase64(key), target: 'MOD', result: 'EQUAL', mod_revision: kv?.mod_revision ?? '0' }],
    success: [operation],
    failure: [{ request_range: { key: toBase64(key) } }],
  });
  return { succeeded, theirs: responses[0].response_range?.kvs?.[0] };
}

/** What a write under this lease means for a key that is now `kv`, or absent. */
export function leaseEffect(kv, lease = '0') {
  const before = kv?.lease ?? '0';
  const after = lease === '0' ? 'The key will have no lease.' : `The key will expire with the lease ${hex(lease)}.`;
  return before === '0' || before === lease ? after : `${after} It leaves the lease ${hex(before)}.`;
}

/** The Lease field after a conflict. An edit that left it alone follows the other client, but a new key does not. */
export const leaseAfter = (kv, typed, theirs) =>
  kv && theirs && typed === (kv.lease ?? '0') ? theirs.lease ?? '0' : typed;

const leaseText = (id = '0') => id === '0' ? '' : hex(id);

/** A form for the value of `kv`, or without one for the name and value of a new key. */
export function editor(key, kv) {
  const bytes = fromBase64(kv?.value);
  const plain = { spellcheck: 'false', autocapitalize: 'off' };
  let shown = kindOf(bytes);
  let draft = draftOf(bytes, shown === 'hex');
  const name = !kv && h('input', { id: 'key-name', required: true, value: show(key), ...plain });
  const text = h('textarea.value', { id: 'key-value', rows: 16, value: draft.text, ...plain });
  const kind = h('select', { id: 'key-kind', on: { change } },
    kinds.map(([value, label]) => h('option', { value, selected: value === shown }, label)));
  const lease = h('input',
    { id: 'key-lease', value: leaseText(kv?.lease), placeholder: 'none', size: 18, ...plain });
  const note = h('p.note', null, draft.note);
  const answer = h('div', null);
  const input = () => form.toggleAttribute('data-unsaved', true);
  const form = h('form.editor', { on: { submit, keydown, input } },
    name && h('div.field', null, h('label', { for: 'key-name' }, 'Key'), name),
    h('div.field', null, h('label', { for: 'key-value' }, 'Value'), text),
    h('div.buttons', null,
      h('label', null, 'Validate as ', kind),
      h('label', null, 'Lease ', lease),
      h('button.primary', { type: 'submit', title: 'Ctrl+Enter' }, kv ? 'Save' : 'Create'),
      button('Cancel', () => finish(kv ? reload : () => history.back()))),
    note,
    answer);
  queueMicrotask(() => (name || text).focus());
  return form;

  function submit(event) {
    event.preventDefault();
    save(name ? typedOver(key, name.value) : key, kv);
  }

  function keydown(event) {
    if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) {
      event.preventDefault();
      form.querySelector('[type=submit]').click();
    }
  }

  function finish(leave) {
    form.removeAttribute('data-unsaved');
    leave();
  }

  function refuse(reason) {
    answer.replaceChildren(h('p.note.bad', { role: 'alert' }, reason));
  }

  // Switching to or from hex re-encodes the content; the other formats differ only in validation.
  function change() {
    if ((shown === 'hex') !== (kind.value === 'hex')) {
      const now = draft.encode(text.value);
      if (!now || toText(now) === null) {
        refuse(now ? 'The value is not valid UTF-8.' : badHex);
        kind.value = shown;
        return;
      }
      draft = draftOf(now, kind.value === 'hex');
      text.value = draft.text;
      fill(note, draft.note);
    }
    shown = kind.value;
  }

  // Text that is typed during a write would be neither in it nor in its difference, and Cancel could not cancel it.
  function freeze(isFrozen) {
    for (const control of form.elements) {
      control[control.matches('input, textarea') ? 'readOnly' : 'disabled'] = isFrozen;
    }
  }

  /** Writes what the form shows over `base`, which is undefined for a key that does not exist. */
  async function save(target, base) {
    answer.replaceChildren();
    freeze(true);
    try {
      const value = draft.encode(text.value);
      const typed = lease.value.trim() ? leaseOf(lease.value) : '0';
      const wrong = !value ? badHex
        : typed === null ? 'Invalid lease ID: expected up to 16 hex digits. See the Leases page.'
          : await faultOf(value, kind.value);
      if (wrong) {
        refuse(wrong);
        return;
      }
      const put = { key: toBase64(target), value: toBase64(value), lease: typed };
      answer.replaceChildren(sentNote());
      const { succeeded, theirs } = await ifUnchanged(target, base, { request_put: put });
      // After a lost response, the other client is this one.
      if (succeeded || (kv && theirs && (theirs.value ?? '') === put.value && (theirs.lease ?? '0') === typed)) {
        notice(base ? 'Saved' : 'Created');
        finish(() => form.isConnected && go(to('key', { k: target })));
      } else {
        conflict(target, value, leaseAfter(kv, typed, theirs), base, theirs);
      }
    } catch (failure) {
      answer.replaceChildren(faultOfChange(failure));
    } finally {
      freeze(false);
    }
  }

  function conflict(target, value, id, base, theirs) {
    lease.value = leaseText(id);
    answer.replaceChildren(h('div.verdict.warn', { role: 'alert' },
      h('h2', null,
        base ? `Another client has ${theirs ? 'modified' : 'deleted'} this key` : 'This key already exists'),
      h('p', null, 'Nothing was saved. This is what your value would change:'),
      difference(fromBase64(theirs?.value), value),
      h('p', null, leaseEffect(theirs, id)),
      h('div.buttons', null,
        button('Overwrite', () => save(target, theirs), { kind: 'danger' }),
        button('Discard my changes', () => finish(() => go(to('key', { k: target })))))));
    // The difference would no longer be what Overwrite writes.
    form.addEventListener('input', () => answer.replaceChildren(), { once: true });
  }
}
