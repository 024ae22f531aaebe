// Confirmation dialogs and error messages.

import { ApiError, askToSignIn, userName } from './api.js';
import { add, button, h, notice } from './dom.js';
import { reload } from './links.js';

const advice = [
  [/permission denied/, () => userName() ? `${userName()} lacks permission. Sign in as another user, or ask an administrator to grant a role.` : 'Sign in as a user with the required permission.'],
  [/authentication is not enabled/, () => 'Authentication is off, so you have full access without signing in.'],
  [/invalid auth management/, () => 'While authentication is on, the user root must exist and have the role root.'],
  [/authentication failed/, () => 'Check the name and the password.'],
  [/no leader/, () => 'The cluster has no leader, so reads and writes fail. Start enough members to restore quorum.'],
  [/database space exceeded/, () => 'The storage quota is exceeded, or a standby has fenced the cluster. The Cluster page says which, and what to do.'],
  [/Compare failed/, () => 'Another client has changed the key. Copy any text that you need, and begin again.'],
  [/has been compacted/, () => 'This revision is no longer available. Choose a newer one.'],
  [/too many requests|too many/, () => 'The server is overloaded. Try again in a moment.'],
  [/timed out|deadline/i, () => 'The request timed out; see the Cluster page for health.'],
  [/re-configuration failed|unhealthy cluster/, () => 'The cluster rejects membership changes that risk quorum. Start all members, wait a few seconds and retry.'],
  [/dashboard server/, () => 'Check that the member or the command that serves this page is running.'],
  [/WebSocket/, () => 'A proxy in front of the dashboard must pass on WebSockets and the Host header.'],
  [/unreachable|not respond|connect|unavailable/i,
    () => 'Check that the members are running and reachable from the dashboard server.'],
];

const adviceFor = message => advice.find(([pattern]) => pattern.test(message))?.[1]();

export const signInButton = then => button('Sign in', async () => await askToSignIn() && then?.(), { kind: 'primary' });

/** Renders an error with advice. `again` repeats what has failed. */
export function fault(failure, again) {
  if (failure.needsSignIn) {
    return h('div.fault', { role: 'alert' }, h('p', null, 'The cluster requires you to sign in.'), signInButton(again));
  }
  const message = failure instanceof ApiError ? failure.message : `the page failed: ${failure.message}`;
  return h('div.fault', { role: 'alert' },
    h('strong', null, message), h('p', null, adviceFor(message)), again && button('Try again', again));
}

const doubtOf = ({ message }) => /unreachable|timed out|deadline|connection|canceled|stopped|keepalive/i.test(message)
  ? 'The change may or may not have been made, and is not repeated.' : '';

/** The same for a change, which a lost response may hide. */
export const faultOfChange = failure => add(fault(failure), doubtOf(failure) && h('p', null, doubtOf(failure)));

const onItsWay = 'The request has been sent, and cannot be cancelled.';

/** Shown while a change waits for its response. */
export const sentNote = () => h('p.note', { role: 'status' }, onItsWay);

/** What an action returns if its condition has failed. */
export const outdated = Symbol('outdated');

/**
 * Runs an action on exactly the state that the user has confirmed. If that state no longer holds, nothing is done and
 * the user is asked again.
 */
export async function runIfCurrent(read, shown, { run, isConditional }, values, isWanted = () => true) {
  const holds = isConditional || JSON.stringify(await read()) === JSON.stringify(shown);
  return holds && isWanted() ? await run(values) ?? true : outdated;
}

/** A dialog whose question does not depend on the cluster's state. */
export const act = question => actOn(async () => null, () => question);

let dialogs = 0;

/**
 * Reads a state, and shows the question for it: { title, about, fields, confirm, danger, run, isConditional }. Fields
 * are { name, label, value, type, hint, required, choices }. Without `run` the dialog only informs. The state is read
 * again before `run`, unless that is conditional by itself and returns `outdated`. On failure the dialog stays open.
 * Resolves to the result of `run`, or to undefined if that has not succeeded.
 */
export function actOn(read, questionOf) {
  const id = `dialog${++dialogs}`;
  const { promise: closed, resolve: close } = Promise.withResolvers();
  const box = h('dialog', { 'aria-labelledby': id, on: { close } });
  let running;

  /** The title of the question whose action waits for its response, or null. */
  let sent = null;

  /** An action that has failed may have done a part of its work, or all of it. */
  let hasFailed = false;
  document.body.append(box);
  box.showModal();
  draw({ title: 'Reading the current state\u2026' });
  ask();
  return closed.then(async () => {
    box.remove();
    if (sent) {
      notice(`${sent}: ${onItsWay}`, true);
    }
    const result = await running;
    // A page with an age does not follow the store by itself.
    if (!result && hasFailed && !box.hasAttribute('data-stays') && document.querySelector('.age')) {
      reload();
    }
    return result;
  });

  async function ask(hasChanged = false) {
    try {
      const state = await read();
      draw(questionOf(state), state, hasChanged);
    } catch (failure) {
      draw({ title: 'The current state could not be read', about: fault(failure, () => ask(hasChanged)) });
    }
  }

  function draw(question, state, hasChanged) {
    const { title, about, fields = [], confirm = 'Close', danger, run } = question;
    const refused = h('div', null);
    const cancel = run && button('Cancel', () => box.close());
    // The second half of a double click must not confirm a question that has only just appeared.
    const click = event => event.detail > 1 && event.preventDefault();
    const send = h(`button${danger ? '.danger' : '.primary'}`, { type: 'submit', on: { click } }, confirm);
    const input = ({ target }) => target.matches('textarea') && form.toggleAttribute('data-unsaved', true);
    const form = h('form', { on: { submit, input } },
      h('h2', { id }, title),
      hasChanged && h('p.verdict.warn', { role: 'alert' }, hasFailed
        ? 'This has changed, possibly through the attempt that failed. Nothing more was done.'
        : 'This has changed meanwhile, so nothing was done.'),
      h('div.about', null, about),
      fields.map(one => field(`${id}-${one.name}`, one)),
      refused,
      h('div.buttons', null, cancel, send));
    box.toggleAttribute('data-stays', !!question.staysOpen);
    box.replaceChildren(form);
    (form.querySelector('input, textarea, select') ?? (hasChanged && cancel || send)).focus();

    function submit(event) {
      event.preventDefault();
      if (run) {
        running = attempt();
      } else {
        box.close();
      }
    }

    async function dispatch(values) {
      [sent, cancel.textContent] = [title, 'Close'];
      refused.replaceChildren(sentNote());
      try {
        return await run(values);
      } catch (failure) {
        hasFailed = true;
        throw failure;
      } finally {
        [sent, cancel.textContent] = [null, 'Cancel'];
        refused.replaceChildren();
      }
    }

    async function attempt() {
      const values = Object.fromEntries(fields.map(({ name, type }) =>
        [name, form.elements[name][type === 'checkbox' ? 'checked' : 'value']]));
      send.disabled = true;
      try {
        const result = await runIfCurrent(read, state, { ...question, run: dispatch }, values, () => box.open);
        if (result !== outdated) {
          form.removeAttribute('data-unsaved');
          box.close();
          return result;
        }
        if (box.open) {
          await ask(true);
        }
      } catch (failure) {
        refused.replaceChildren(faultOfChange(failure));
        if (!box.open) {
          notice(`${title}: ${failure.message}. ${doubtOf(failure)}`, true);
        }
      }
      send.disabled = false;
    }
  }
}

function field(id, { name, label, value = '', type = 'text', hint, required = false, choices, autocomplete = 'off' }) {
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
