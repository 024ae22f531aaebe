// The Live page: watches a prefix.

import { fromBase64, rangeOf, show, toText, typedOver } from './bytes.js';
import { button, h, stored } from './dom.js';
import { Feed } from './feed.js';
import { count, many, moment } from './format.js';
import { summaryOf } from './kubernetes.js';
import { to } from './links.js';
import { keepFilled } from './refresh.js';

const linesMax = 500;
const previewMax = 200;

export default async function render(content, where, signal) {
  const prefix = where.bytes('prefix');
  const input = h('input', { type: 'search', 'data-search': true, 'aria-label': 'Key prefix', placeholder: 'Prefix; empty for all keys', value: show(prefix), spellcheck: 'false', autocapitalize: 'off', autocomplete: 'off' });
  const [state, rows, total] = [h('div', null), h('tbody', null), h('p.note', { role: 'status' })];
  let [isPaused, seen, gaps, held] = [false, 0, 0, []];
  const pause = button('Pause', () => {
    isPaused = !isPaused;
    pause.textContent = isPaused ? 'Resume' : 'Pause';
    add([]);
  });
  content.append(
    h('h1', { tabindex: -1 }, 'Live'),
    h('form.search', { role: 'search', on: { submit } },
      input, h('button.primary', { type: 'submit' }, 'Watch'), pause),
    state,
    total,
    h('div.scroll', { tabindex: 0, role: 'region', 'aria-label': 'Changes' }, h('table.keys', null,
      h('thead', null, h('tr', null, ['Key', 'Seen at', 'Revision', 'New value'].map(name => h('th', { scope: 'col' }, name)))), rows)));
  const feed = new Feed(rangeOf(prefix), signal, {
    events(events) {
      seen += events.length;
      add(events.slice(-linesMax).map(row));
    },
    compacted: (from, until) => gap(
      `Any changes from revision ${count(from)} to ${count(until)} were compacted before this page could read them.`),
    rewound: revision => gap(`The store has gone back to revision ${count(revision)}, as after a restore.`),
  });
  await keepFilled(state, signal, async () => {
    await feed.check();
    return h('p.note', null, 'Watching for changes.');
  });

  function submit(event) {
    event.preventDefault();
    location.hash = to('watch', { prefix: typedOver(prefix, input.value) });
  }

  function gap(text) {
    gaps++;
    add([h('tr.gap', null, h('td', { colspan: 4 }, h('strong', null, 'Gap. '), text))]);
  }

  function add(fresh) {
    held = [...held, ...fresh].slice(-linesMax);
    if (!isPaused) {
      rows.prepend(...held.splice(0).reverse());
      [...rows.children].slice(linesMax).forEach(old => old.remove());
    }
    total.textContent = [
      `${many(seen, 'change')} so far`,
      gaps > 0 && many(gaps, 'gap'),
      seen + gaps > linesMax && `only the newest ${linesMax} are kept`,
      isPaused && 'paused',
    ].filter(Boolean).join('; ');
  }
}

const row = ({ type, kv }) => h('tr', null,
  h('th', { scope: 'row' }, h('a', { href: to('key', { k: fromBase64(kv.key) }) }, stored(show(fromBase64(kv.key))))),
  h('td', { 'data-name': 'Seen at' }, moment(new Date())),
  h('td', { 'data-name': 'Revision' }, count(kv.mod_revision)),
  h('td', { 'data-name': 'New value' },
    type === 'DELETE' ? h('span.badge.bad', null, 'deleted') : preview(fromBase64(kv.value))));

function preview(bytes) {
  const summary = summaryOf(bytes);
  if (summary !== null) {
    return stored(summary.slice(0, previewMax));
  }
  // Truncation may split a UTF-8 character, so drop up to three more bytes.
  const part = [0, 1, 2, 3].map(less => bytes.subarray(0, previewMax - less)).find(cut => toText(cut) !== null) ?? bytes.subarray(0, previewMax);
  return h('code', null, stored(show(part)), bytes.length > previewMax ? '\u2026' : '');
}
