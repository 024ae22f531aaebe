// Every page is live, or says how old it is.

import { account } from './api.js';
import { fault } from './dialog.js';
import { button, fill, h } from './dom.js';
import { moment } from './format.js';
import { reload } from './links.js';

/** How late a refresh may be before the page says so. */
const patience = 4000;

/** For a page that is too expensive to read again and again. */
export const readAt = () => h('p.note.age', null, 'Read at ', moment(new Date()), ' ', button('Refresh', reload));

/**
 * Appends to `parent` what `load` returns, or `explain` for its failure, and keeps that current until the page is left.
 * Resolves after the first time.
 */
export function keepFilled(parent, signal, load, { explain = fault, pause = 2000 } = {}) {
  const [age, state] = [h('div', { role: 'status' }), h('div', { 'data-live': true })];
  const { promise: isFilled, resolve: filled } = Promise.withResolvers();
  const warnAfter = (delay, ...text) => setTimeout(() => fill(age, h('p.verdict.warn', null, text)), delay);
  parent.append(age, state);
  refresh();
  return isFilled;

  async function refresh() {
    let late = warnAfter(patience, 'Waiting for the cluster\u2026');
    while (!signal.aborted) {
      let isRetried = true;
      try {
        fill(state, await load());
      } catch (failure) {
        // The user has declined to sign in, and each further call would be refused and logged.
        isRetried = !failure.needsSignIn;
        fill(state, !signal.aborted && [explain(failure), isRetried && h('p.note', null, 'This page keeps trying.')]);
      }
      clearTimeout(late);
      fill(age);
      late = isRetried && warnAfter(pause + patience, 'This page has not been updated since ', moment(new Date()), '.');
      filled();
      await next(account, 'change', signal, isRetried && pause);
      while (document.hidden && !signal.aborted) {
        await next(document, 'visibilitychange', signal);
      }
    }
    clearTimeout(late);
  }
}

/** Resolves at the event, when the signal aborts, or after the timeout if there is one. */
async function next(target, type, signal, timeout) {
  const waiting = new AbortController();
  await new Promise(done => {
    target.addEventListener(type, done, { signal: waiting.signal });
    signal.addEventListener('abort', done, { signal: waiting.signal });
    if (timeout || signal.aborted) {
      setTimeout(done, timeout);
    }
  });
  waiting.abort();
}
