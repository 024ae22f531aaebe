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
