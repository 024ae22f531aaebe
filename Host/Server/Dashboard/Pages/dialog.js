// Confirmation dialogs and error messages.

import { ApiError, userName } from './api.js';
import { button, h } from './dom.js';

const advice = [
  [/permission denied/, () => userName() ? `${userName()} lacks permission. Sign in as another user, or ask an administrator to grant a role.` : 'Sign in as a user with the required permission.'],
  [/authentication is not enabled/, () => 'Authentication is off, so you have full access without signing in.'],
  [/authentication failed/, () => 'Check the name and the password.'],
  [/no leader/, () => 'The cluster has no leader, so writes fail. Start enough members to restore quorum.'],
  [/database space exceeded/, () => 'The storage quota is exceeded, or a standby has fenced the cluster. The Cluster page says which, and what to do.'],
  [/has been compacted/, () => 'This revision is no longer available. Choose a newer one.'],
  [/too many requests|too many/, () => 'The server is overloaded. Try again in a moment.'],
  [/timed out|deadline/i, () => 'The request timed out; see the Cluster page for health. A write may still have been applied, so check before retrying.'],
  [/re-configuration failed|unhealthy cluster/, () => 'The cluster rejects membership changes that risk quorum. Start all members, wait a few seconds and retry.'],
  [/unreachable|not respond|connect|unavailable/i, () => 'Check that the members are running and reachable from the dashboard server. The page retries automatically.'],
];

export const adviceFor = message => advice.find(([pattern]) => pattern.test(message))?.[1]() ?? null;

/** Renders an error with advice and an optional retry button. */
export function fault(failure, again) {
  const message = failure instanceof ApiError ? failure.message : `the page failed: ${failure.message}`;
  return h('div.fault', { role: 'alert' }, h('strong', null, message), h('p', null, adviceFor(message)), again && button('Try again', again));
}

/**
 * Shows a confirmation dialog, then runs the action. On failure the dialog stays open and shows the error. Fields are { name, label,
 * value, type, hint, required, choices }. Resolves to the action's result, or to undefined if cancelled. Without an action the dialog
 * is informational.
 */
export function act({ title, about, fields = [], confirm, danger = false, run = null }) {
  return new Promise(done => {
    const refused = h('div', null);
    const send = h(`button${danger ? '.danger' : '.primary'}`, { type: 'submit' }, confirm);
    const form = h('form', { method: 'dialog', on: { submit } },
      h('h2', { id: 'dialog-title' }, title),
      h('div.about', null, about),
      fields.map(field),
      refused,
      h('div.buttons', null, run && button('Cancel', () => close()), send));
    const box = h('dialog', { 'aria-labelledby': 'dialog-title', on: { close: () => close() } }, form);
    let result;

    async function submit(event) {
      event.preventDefault();
      const values = Object.fromEntries(fields.map(({ name, type }) => [name, type === 'checkbox' ? form.elements[name].checked : form.elements[name].value]));
      send.disabled = true;
      try {
        result = await run?.(values) ?? true;
        close();
      } catch (failure) {
        refused.replaceChildren(fault(failure));
      } finally {
        send.disabled = false;
      }
    }

    function close() {
      box.remove();
      done(result);
    }

    document.body.append(box);
    box.showModal();
    (form.querySelector('input, textarea, select') ?? send).focus();
  });
}

function field({ name, label, value = '', type = 'text', hint, required = false, choices, autocomplete = 'off' }) {
  const id = `field-${name}`;
  const common = { id, name, required, 'aria-describedby': hint && `${id}-hint` };
  if (type === 'checkbox') {
    return h('label.check', null, h('input', { ...common, type, checked: !!value }), ' ', label, hint && h('small', { id: `${id}-hint` }, hint));
  }
  const input = choices
    ? h('select', common, choices.map(([choice, text]) => h('option', { value: choice, selected: choice === value }, text)))
    : type === 'textarea'
      ? h('textarea', { ...common, rows: 6, spellcheck: 'false', value })
      : h('input', { ...common, type, value, autocomplete, spellcheck: 'false', autocapitalize: 'off' });
  return h('div.field', null, h('label', { for: id }, label), input, hint && h('small', { id: `${id}-hint` }, hint));
}
