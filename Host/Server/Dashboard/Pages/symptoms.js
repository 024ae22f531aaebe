// Words what the members report about their own disks and links.

import { hex } from './format.js';

const refuses = 'It refuses writes and linearizable reads.';
const reasons = {
  slow_disk: ['has a slow disk', 'Writes slow down if the quorum needs it. Check the disk.'],
  stalled_disk: ['has a stalled disk', 'It does not count toward quorum. Check the disk, and stop no other member.'],
  backlog: ['cannot follow the leader', `${refuses} Repair or replace its disk.`],
  isolated: ['reaches neither a leader nor a quorum', `${refuses} Check its peers and the network between them.`],
  no_leader: ['reaches no leader', `${refuses} Check its peers and the network between them.`],
  lagging: ['is catching up with the leader', `${refuses} If this lasts, check its link to the leader.`],
  full_disk: ['has a full disk', 'It refuses writes that add data. Free space, or enlarge its volume.'],
};

// The first reason that a member reports decides, so causes come before their effects.
const pairReasons = [
  ['held_here', 'alone', 'continues alone', 'New writes may be on its disk only. Bring the other member back.'],
  ['awaits_holder', 'alone', 'waits for the member that continued alone', 'Start or reconnect that member.'],
  ['held_by_peer', 'alone', 'has not been readmitted yet', 'That happens once it has caught up and stays healthy.'],
  ['not_configured', 'unprotected', 'has no arbiter setting', 'Give both members the same --arbiter.'],
  ['peer_not_configured', 'unprotected', 'is the only member with an arbiter', 'Give both the same --arbiter.'],
  ['arbiter_fails', 'unprotected', 'cannot use the arbiter', 'Its log says why. Stop neither member.'],
  ['record_missing', 'unprotected', 'finds no record at the arbiter', 'Check that both have the same --arbiter.'],
  ['outdated', 'unprotected', 'has older data than the record demands', 'Start or reconnect the other member.'],
  ['no_leader', 'unprotected', 'waits for the other member', 'Start or reconnect that member.'],
  ['peer_not_ready', 'unprotected', 'has a peer that is not ready', 'Check the log of that member.'],
  ['peer_replaced', 'unprotected', 'and its peer do not accept each other', 'Check its log.'],
  ['peer_blocked', 'unprotected', 'has a peer that has not read an open record', 'Check the log of that member.'],
  ['record_not_open', 'unprotected', 'waits for the record to open', 'That needs both members.'],
];

/** The state of two voters with an arbiter, and its problem if it has one; null for any other cluster. */
export function pairOf(voters) {
  const reporter = reason => voters.length === 2 && voters.find(row => row.gauges?.[`pair:${reason}`]);
  const [reason, state, what, todo] = pairReasons.find(([one]) => reporter(one)) ?? [];
  if (reason) {
    return { state, problem: ['warn', `${reporter(reason).name} ${what}.`, todo] };
  }
  // The gauges are up to ten seconds older than the status.
  return reporter('record_open') ? { state: voters.every(row => row.status) ? 'protected' : 'unknown' } : null;
}

const reports = (row, text) => row.status.errors?.some(error => error.includes(text));

/** What stops the writes of the whole cluster without an alarm, or is about to. */
export function writeStops(up) {
  const names = rows => rows.map(row => row.name).join(', ');
  const full = up.filter(row => reports(row, 'no space left on its disk'));
  const short = up.filter(({ gauges }) => gauges?.memoryUsed > 0.8 * gauges?.memoryQuota);
  return [
    up.some(row => row.isLeader && reports(row, 'no write has been applied'))
      && ['bad', 'Writes are stalled.', 'The leader has applied none for several seconds. Check every disk.'],
    full.length && up.every(row => reports(row, 'no space left'))
      && ['bad', `The disk is full on ${names(full)}.`, 'Puts are rejected. Free space, or enlarge the volume.'],
    short.length && ['warn', `More than 80 % of the memory quota is used on ${names(short)}.`,
      'Delete keys and compact, or raise the memory limit.'],
  ].filter(Boolean);
}

/** The problems of the members that respond, in the form of the Cluster page. A broken link is listed once. */
export function symptoms(up) {
  const misses = (row, peer) => row.gauges?.[`peer:${hex(peer.id)}`];
  return up.flatMap((row, index) => [
    ...Object.entries(reasons).filter(([reason]) => row.gauges?.[`reason:${reason}`])
      .map(([, [what, todo]]) => ['warn', `${row.name} ${what}.`, todo]),
    ...up.slice(index + 1).filter(peer => misses(row, peer) || misses(peer, row))
      .map(peer => ['warn', `The link between ${row.name} and ${peer.name} is down.`, 'Both are running. Check the network between their peer URLs.']),
  ]);
}
