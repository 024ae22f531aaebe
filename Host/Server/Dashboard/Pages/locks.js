// The Locks page: lock holders, election leaders and waiters. Each is a key whose name ends in its lease ID; the key with the lowest
// create revision holds the lock.

import { ask, v3 } from './api.js';
import { fromBase64, show, toBase64 } from './bytes.js';
import { button, h, link, stored } from './dom.js';
import { count, hex, many, span } from './format.js';
import { revoke } from './leases.js';
import { to } from './links.js';
import { keepFilled } from './refresh.js';

const leasesMax = 500;
const keysAtOnce = 100;

export default async function render(content, where, signal) {
  content.append(
    h('h1', { tabindex: -1 }, 'Locks and elections'),
    h('p.note', null, 'The first in the queue holds the lock or leads; the others wait in this order.'));
  await keepFilled(content, signal, async () => {
    const { leases, total, next } = await ask('leases', { limit: leasesMax }, signal);
    const groups = groupsOf(await placesOf(leases, signal));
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

/** Finds the lock and election keys among the leases' keys and reads their values and create revisions. */
async function placesOf(leases, signal) {
  const found = leases.flatMap(({ ID, lease }) => (lease?.keys ?? []).map(fromBase64)
    .map(key => ({ ID, ttl: Number(lease.TTL ?? 0), key, end: endOf(key) }))
    .filter(({ key, end }) => end && key.length > end.length));
  for (let at = 0; at < found.length; at += keysAtOnce) {
    const part = found.slice(at, at + keysAtOnce);
    const { responses = [] } = await v3('kv/txn', { success: part.map(({ key }) => ({ request_range: { key: toBase64(key) } })) }, signal);
    responses.forEach((response, i) => { part[i].kv = response.response_range.kvs?.[0]; });
  }
  return found.filter(place => place.kv && isContender(place));
}

/** The key's last slash and the rest, if that can be a lease ID in hex or in decimal. */
const endOf = key => /\/-?([0-9a-f]{1,16}|[0-9]{1,20})$/i.exec(String.fromCharCode(...key.subarray(-22)))?.[0];

/** The rule of the server's Contenders: a key that was written again may have moved to another lease. */
function isContender({ ID, end, kv }) {
  const [, sign, digits] = /^\/(-?)(.*)/.exec(end);
  const spellings = /^[0-9]+$/.test(digits) ? [`0x${digits}`, digits] : [`0x${digits}`];
  return Number(kv.version) > 1 || spellings.some(text => hex(sign ? -BigInt(text) : text) === hex(ID));
}

function groupsOf(places) {
  const groups = new Map();
  for (const place of places) {
    const name = place.key.slice(0, place.key.length - place.end.length);
    const id = toBase64(name);
    groups.set(id, { name, places: [...groups.get(id)?.places ?? [], place] });
  }
  return [...groups.values()].map(({ name, places: queue }) => ({ name, queue: queue.sort((a, b) => Number(BigInt(a.kv.create_revision) - BigInt(b.kv.create_revision))) }));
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

function group({ name, queue }) {
  const isElection = queue.some(({ kv }) => kv.value);
  return h('section.card', { 'data-key': toBase64(name) },
    h('h2', null, stored(show(name)), ' ', h('span.badge', null, isElection ? 'election' : 'lock')),
    h('ol.queue', null, queue.map(({ ID, kv, ttl }, i) => h('li', { 'data-key': ID },
      h(`span.badge${i === 0 ? '.good' : ''}`, null, i > 0 ? 'waiting' : isElection ? 'leader' : 'lock holder'), ' ',
      kv.value && h('strong', null, stored(show(fromBase64(kv.value).subarray(0, 200)))), ' ',
      link(`lease ${hex(ID)}`, to('leases', { id: hex(ID) })), h('span.note', null, ` expires in ${span(ttl)} unless renewed `),
      button(i === 0 ? 'Force release\u2026' : 'Remove waiter\u2026',
        () => revoke(ID, () => warningFor(queue.slice(0, i))), { kind: 'danger' })))));
}
