// The Locks page: lock holders, election leaders and waiters. Each is a key whose name ends in a lease ID, and the one
// with the lowest create revision holds the lock.

import { ask, v3 } from './api.js';
import { fromBase64, rangeOf, show, toBase64 } from './bytes.js';
import { button, h, link, stored } from './dom.js';
import { count, hex, many, span } from './format.js';
import { revoke } from './leases.js';
import { to } from './links.js';
import { keepFilled } from './refresh.js';

const leasesMax = 500;
const keysMax = 500;
const keysAtOnce = 100;

/** A lease ID that a server has chosen holds a time, so it has at least this many digits. */
const chosenIdLength = 12;

export default async function render(content, where, signal) {
  content.append(
    h('h1', { tabindex: -1 }, 'Locks and elections'),
    h('p.note', null, 'The first in the queue holds the lock or leads; the others wait in this order. ',
      'A queue is found only if one of its keys has a lease.'));
  await keepFilled(content, signal, async () => {
    const { leases, total, next } = await ask('leases', { limit: leasesMax }, signal);
    const groups = await queuesOf(leases, signal);
    const unseen = (next ? total - leases.length : 0) + leases.filter(({ lease }) => !lease).length;
    return [
      unseen > 0 && h('p.verdict.warn', null,
        `Holders and waiters may be missing: ${count(unseen)} of ${many(total, 'lease')} were not scanned. `,
        next ? `This page scans ${leasesMax}.` : 'You may not read their keys.'),
      groups.map(group),
      groups.length + unseen === 0 && h('div.empty', null, h('p', null, 'No active locks or elections.'),
        h('p', null, 'Try ', h('code', null, 'etcdctl lock my-lock'), ' in a shell.')),
    ];
  });
}

/** Splits a key at its last slash, if the rest can be a lease ID in hex or in decimal. */
function placeOf(kv) {
  const key = fromBase64(kv.key);
  const [end, sign, digits] =
    /\/(-?)([0-9a-f]{1,16}|[0-9]{1,20})$/i.exec(String.fromCharCode(...key.subarray(-22))) ?? [];
  if (!end || end.length === key.length) {
    return null;
  }
  const spellings = /^[0-9]+$/.test(digits) ? [`0x${digits}`, digits] : [`0x${digits}`];
  const namesLease = !!kv.lease && spellings.some(text => hex(sign ? -BigInt(text) : text) === hex(kv.lease));
  return { kv, name: toBase64(key.slice(0, -end.length)), idLength: end.length - 1, namesLease };
}

/** The rule of the server's Contenders: a key that was written again may have moved to another lease, or to none. */
const isContender = ({ kv, idLength, namesLease }) =>
  namesLease || (Number(kv.version) > 1 && (!!kv.lease || idLength >= chosenIdLength));

/** The server is told which names are locks. Here a key must show it, and db1 or a container's short ID does not. */
const suggestsQueue = ({ idLength, namesLease }) => namesLease || idLength > chosenIdLength;

/** Finds the names among the leases' keys, and reads each queue as the server does. */
export async function queuesOf(leases, signal) {
  const hints = leases.flatMap(({ ID, lease }) => (lease?.keys ?? []).map(key => placeOf({ key, lease: ID })))
    .filter(place => place && suggestsQueue(place));
  const names = [...Map.groupBy(hints, ({ name }) => name)];
  const ttls = new Map(leases.map(({ ID, lease }) => [ID, lease && Number(lease.TTL ?? 0)]));
  const oldest = { sort_target: 'CREATE', sort_order: 'ASCEND', limit: keysMax };
  const responses = [];
  for (let at = 0; at < names.length; at += keysAtOnce) {
    const success = names.slice(at, at + keysAtOnce)
      .map(([name]) => ({ request_range: { ...rangeOf(Uint8Array.from([...fromBase64(name), 47])), ...oldest } }));
    responses.push(...(await v3('kv/txn', { success }, signal)).responses);
  }
  return names.flatMap(([name, found], i) => {
    const { kvs = [], more } = responses[i].response_range;
    const places = kvs.map(placeOf).filter(place => place?.name === name && isContender(place));
    const isBehindOther = places[0]?.kv !== kvs[0];
    const queue = places.map(({ kv }) => ({ kv, ttl: ttls.get(kv.lease) }));
    return places.some(suggestsQueue) || (more && found.some(({ namesLease }) => namesLease))
      ? [{ name: fromBase64(name), more, queue, isBehindOther }] : [];
  });
}

/** Says if a waiter has become the holder, because those before it are gone. */
export async function warningFor(earlier) {
  if (earlier.length === 0) {
    return null;
  }
  const kvs = earlier.slice(-keysAtOnce).map(({ kv }) => kv);
  const { responses } = await v3('kv/txn', { success: kvs.map(({ key }) => ({ request_range: { key } })) });
  const waits = kvs.some((kv, i) => responses[i].response_range.kvs?.[0].create_revision === kv.create_revision);
  return waits ? null : 'It may no longer wait, but hold the lock or lead.';
}

function group({ name, queue, more, isBehindOther }) {
  const isElection = queue.some(({ kv }) => kv.value);
  return h('section.card', { 'data-key': toBase64(name) },
    h('h2', null, stored(show(name)), ' ', h('span.badge', null, isElection ? 'election' : 'lock')),
    h('ol.queue', null, queue.map(({ kv, ttl }, i) => h('li', { 'data-key': kv.key },
      h(`span.badge${i === 0 ? '.good' : ''}`, null, i > 0 ? 'waiting' : isElection ? 'leader' : 'lock holder'), ' ',
      kv.value && h('strong', null, stored(show(fromBase64(kv.value).subarray(0, 200)))), ' ',
      kv.lease ? [
        link(`lease ${hex(kv.lease)}`, to('leases', { id: hex(kv.lease) })),
        h('span.note', null, ttl === undefined ? ' ' : ` expires in ${span(ttl)} unless renewed `),
        button(i === 0 ? 'Force release\u2026' : 'Remove waiter\u2026',
          () => revoke(kv.lease, () => warningFor(queue.slice(0, i))), { kind: 'danger' }),
      ] : [
        link(stored(show(fromBase64(kv.key))), to('key', { k: fromBase64(kv.key) })),
        h('span.note', null, ' has no lease, so it stays until it is deleted'),
      ]))),
    isBehindOther && h('p.verdict.warn', null, 'An older key below this name is not in this queue. ',
      "A client of etcd's libraries waits for that key too, so the first one here may still be waiting."),
    more && h('p.verdict.warn', null, `Some may be missing: only the oldest ${keysMax} keys below it were read.`));
}
