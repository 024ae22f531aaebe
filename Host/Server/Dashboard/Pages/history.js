// A key's versions, and diffs between them: the one that the last compaction kept, and all that a watch delivers since.

import { v3 } from './api.js';
import { fromBase64, toBase64 } from './bytes.js';
import { fault } from './dialog.js';
import { difference } from './diff.js';
import { button, fill, h, link } from './dom.js';
import { Feed } from './feed.js';
import { count, size } from './format.js';
import { to } from './links.js';
import { keepFilled } from './refresh.js';

const versionsMax = 500;
const shownFirst = 20;

/** `readableAt` differs from the revision only for the version that a compaction has kept. */
const versionOf = ({ type, kv }, readableAt = kv.mod_revision) => ({
  isDelete: type === 'DELETE',
  revision: kv.mod_revision,
  number: kv.version,
  bytes: atob(kv.value ?? '').length,
  readableAt,
});

export function history(key, signal) {
  const [list, changes] = [h('div', null), h('div', { 'aria-live': 'polite' })];
  const section = h('section.history', null, h('h2', null, 'History'));
  const readAt = (revision, more) => v3('kv/range', { key: toBase64(key), revision, ...more }, signal);
  let isOpen = false;

  /** The versions since `compacted`, newest first. `kept` is undefined until it is read, and null if there is none. */
  let known = { versions: [], compacted: null, kept: null };
  const feed = new Feed({ key: toBase64(key) }, signal, {
    events(events) {
      known.versions = [...events.map(event => versionOf(event)).reverse(), ...known.versions].slice(0, versionsMax);
      draw();
    },
    compacted(from, revision) {
      known = { versions: [], compacted: String(revision) };
      // The next refresh repeats this, and shows its failure.
      readKept().catch(() => {});
    },
    rewound: startOver,
  }, 1n);
  keepFilled(section, signal, refresh);
  section.append(list, changes);
  return section;

  function startOver() {
    known = { versions: [], compacted: null, kept: null };
    feed.seek(1n);
  }

  async function readKept(into = known) {
    const { kvs: [kv] = [] } = await readAt(into.compacted);
    into.kept = kv ? versionOf({ kv }, into.compacted) : null;
    draw();
  }

  async function refresh() {
    // A compaction does not disturb a watch that has caught up, so only a read shows that listed versions are gone.
    const oldest = all().at(-1);
    try {
      await (known.kept === undefined ? readKept() : oldest && readAt(oldest.readableAt, { count_only: true }));
    } catch (failure) {
      if (!/has been compacted|future revision/.test(failure.message)) {
        throw failure;
      }
      startOver();
    }
    await feed.check();
    draw();
  }

  function all() {
    const { versions, kept } = known;
    const addsKept = kept && versions.length < versionsMax && versions.at(-1)?.revision !== kept.revision;
    return addsKept ? [...versions, kept] : versions;
  }

  function draw() {
    const versions = all();
    const shown = isOpen ? versions : versions.slice(0, shownFirst);
    const note = versions.length === 0 ? 'No version has been found so far.'
      : known.versions.length === versionsMax ? `The newest ${versionsMax} versions are listed.`
        : known.kept !== undefined && versions.at(-1).number !== '1' && 'Older versions have been compacted.';
    fill(list,
      h('div.scroll', { tabindex: 0, role: 'region', 'aria-label': 'Versions' }, h('table', null,
        h('thead', null, h('tr', null, ['Revision', 'Change', 'Size', 'Actions'].map(name => h('th', { scope: 'col' }, name)))),
        h('tbody', null, shown.map((version, i) => row(version, versions[i + 1], versions[0]))))),
      versions.length > shown.length && button(`Show all ${versions.length}`, () => { isOpen = true; draw(); }),
      note && h('p.note', null, note));
  }

  function row(version, before, newest) {
    const { isDelete, revision, number, bytes, readableAt } = version;
    return h('tr', { 'data-key': revision },
      h('th', { scope: 'row' },
        isDelete ? count(revision) : link(count(revision), to('key', { k: key, rev: readableAt }))),
      h('td', { 'data-name': 'Change' }, isDelete ? h('span.badge.bad', null, 'deleted')
        : number === '1' ? h('span.badge.good', null, 'created') : `version ${count(number)}`),
      h('td', { 'data-name': 'Size' }, isDelete ? '\u2013' : size(bytes)),
      h('td.actions', { 'data-name': 'Actions' },
        before && button('What changed', () => compare(before, version),
          { label: `What changed at revision ${revision}` }),
        ' ',
        version !== newest
          && button('Compare with latest', () => compare(version, newest),
            { label: `Compare revision ${revision} with latest` })));
  }

  async function compare(before, after) {
    const versions = all();
    const pick = (label, selected, choose) => h('select',
      { 'aria-label': label, on: { change: event => choose(versions[event.target.selectedIndex]) } },
      versions.map(({ revision, isDelete }) =>
        h('option', { selected: revision === selected.revision }, `${revision}${isDelete ? ' (deleted)' : ''}`)));
    try {
      const [old, fresh] = await Promise.all([before, after].map(valueOf));
      changes.replaceChildren(
        h('h3', null, 'From revision ', pick('From', before, version => compare(version, after)),
          ' to ', pick('To', after, version => compare(before, version))),
        difference(old, fresh));
      changes.scrollIntoView({ block: 'nearest' });
    } catch (failure) {
      changes.replaceChildren(fault(failure));
    }
  }

  async function valueOf({ readableAt, isDelete }) {
    return fromBase64(isDelete ? '' : (await readAt(readableAt)).kvs?.[0].value);
  }
}
