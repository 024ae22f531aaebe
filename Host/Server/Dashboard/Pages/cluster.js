// The Cluster page: health, members and maintenance actions.

import { ApiError, ask, v3, v3At, v3Now } from './api.js';
import { act, actOn, fault, signInButton } from './dialog.js';
import { button, h, link, notice, stored } from './dom.js';
import { count, hex, many, moment, quotaUse, size, span } from './format.js';
import { to } from './links.js';
import { keepFilled } from './refresh.js';

const isFence = ({ member, id }) => !member && /^777\d{16}$/.test(id);
const fenceAdvice = 'If you disarm its alarms, both clusters may accept writes. Run etcdctl standby status at the standby instead.';

const read = async signal => arrange(await ask('cluster', {}, signal));

const explain = failure => failure.needsSignIn ? fault(failure)
  : h('section.verdict.state.bad', null, h('div', null, h('h2', null, 'The cluster is unreachable'), fault(failure)));

export default async function render(content, where, signal) {
  content.append(h('h1', { tabindex: -1 }, 'Cluster'));
  await keepFilled(content, signal, async () => view(await read(signal)), { explain });
}

/** Arranges the response for display. The findings come from the server, and are those of `actor-etcd diagnose`. */
function arrange({ served_by: servedBy, actor_etcd_version: ownRelease, quota_bytes: quota, members, ...cluster }) {
  const rows = members.map(({ member, status, release, latency_ms: latency, needs_sign_in: needsSignIn }) => ({
    id: member.ID,
    name: member.name ?? '',
    label: member.name || hex(member.ID),
    responds: !!(status || needsSignIn),
    urls: member.clientURLs ?? [],
    peerUrls: member.peerURLs ?? [],
    isLearner: !!member.isLearner,
    isServing: member.ID === servedBy,
    release: member.ID === servedBy ? ownRelease : release,
    quota: Number(status?.dbSizeQuota ?? quota ?? 0),
    // ActorEtcd's quota counts the bytes in use, and etcd's the whole file.
    used: Number((servedBy ? status?.dbSizeInUse : status?.dbSize) ?? 0),
    status, latency, needsSignIn,
  }));
  rows.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
  const up = rows.filter(row => row.status);
  const voters = rows.filter(row => !row.isLearner);
  const term = up.reduce((most, { status }) => Math.max(most, Number(status.raftTerm ?? 0)), 0);
  const leaderId = up.find(({ status }) => Number(status.raftTerm) === term && status.leader)?.status.leader;
  const index = up.reduce((most, { status }) => Math.max(most, Number(status.raftIndex ?? 0)), 0);
  rows.forEach(row => {
    row.isLeader = row.id === leaderId;
    row.lag = row.status ? Math.max(0, index - Number(row.status.raftAppliedIndex ?? row.status.raftIndex ?? 0)) : null;
  });
  const alarms = [...new Set(up.flatMap(({ status }) => status.errors ?? []))]
    .map(text => /memberID:(\d+) alarm:(\w+)/.exec(text)).filter(Boolean)
    .map(([, id, alarm]) => ({ id, alarm, member: rows.find(row => row.id === id) }));
  return { ...cluster, rows, leaderId, term, alarms, voters };
}

const kinds = { healthy: 'good', at_risk: 'warn', not_serving: 'bad' };
const verdicts = { good: 'The cluster is healthy', warn: 'The cluster is degraded', bad: 'The cluster is unhealthy' };

/** The server has the pages that findings name. */
const linked = text => text.split(/(docs\/[\w/-]+\.md(?:#[\w-]+)?)/)
  .map((part, index) => index % 2 ? link(part, to('manual', { page: part })) : part);

const findingItem = ({ severity, summary, evidence, next }) =>
  h(`li.${kinds[severity]}`, null, h('strong', null, summary), ' ', linked(next), h('br', null), h('small', null, `Evidence: ${evidence}`));

function view(cluster) {
  const { findings, voters, backup_age: backupAge, standby_lag: standbyLag } = cluster;
  const kind = kinds[cluster.verdict];
  const leader = cluster.rows.find(row => row.isLeader);
  const forgetful = cluster.rows.filter(row => row.needsSignIn).map(row => row.label);
  return [
    h(`section.verdict.state.${kind}`, { 'aria-live': 'polite' }, h('div', null,
      h('h2', null, verdicts[kind]),
      findings.length
        ? h('ul', null, findings.map(findingItem))
        : h('p', null,
          `${voters.filter(row => row.responds).length} of ${many(voters.length, 'voting member')} reachable.`),
      standbyLag !== undefined && h('p', null, `This is a standby cluster: it follows its source and rejects writes. Lag: ${span(standbyLag)}.`))),
    forgetful.length > 0 && h('section.verdict.warn', null,
      h('p', null, 'Sign in again to see the status of ', stored(forgetful.join(', ')),
        '. A member forgets your session when it restarts.'),
      signInButton()),
    h('dl.facts', null,
      fact('Leader', leader ? stored(leader.name) : 'none', cluster.leader && leader && [cluster.leader.exact ? 'since ' : 'since before ', moment(cluster.leader.since)]),
      fact('Raft term', count(cluster.term)),
      fact('Revision', count(cluster.header.revision ?? revision(cluster))),
      backupAge !== undefined && fact('Backup', backupAge < 2 ? 'up to date' : `${span(backupAge)} behind`),
      cluster.pair && fact('Pair', cluster.pair),
      fact('Cluster ID', hex(cluster.header.cluster_id))),
    h('div.buttons', null,
      button('Add a member\u2026', addMember),
      button('Compact\u2026', compact),
      button('Save a snapshot\u2026', saveSnapshot),
      cluster.alarms.length ? button('Disarm alarms\u2026', disarm, { kind: 'danger' }) : null),
    h('div.scroll', { tabindex: 0, role: 'region', 'aria-label': 'Members' }, h('table.members', null,
      h('thead', null, h('tr', null, ['Member', 'Version', 'Store', 'Raft index', 'Latency', 'Actions'].map(name => h('th', { scope: 'col' }, name)))),
      h('tbody', null, cluster.rows.map(row => memberRow(row, cluster))))),
  ];
}

const revision = cluster => cluster.rows.find(row => row.status)?.status.header.revision;

const fact = (name, value, more) => h('div', null, h('dt', null, name), h('dd', null, value, more && h('small', null, more)));

function memberRow(row, cluster) {
  const { status } = row;
  const role = !row.responds ? ['bad', 'Unreachable'] : row.isLeader ? ['good', 'Leader']
    : row.isLearner ? ['info', 'Learner'] : ['', 'Follower'];
  const [total, used] = [Number(status?.dbSize ?? 0), Number(status?.dbSizeInUse ?? 0)];
  const cell = status ? 'td' : 'td.none';
  return h('tr', { 'data-key': row.id },
    h('th', { scope: 'row' },
      h('span.name', null, stored(row.name || '(not started yet)')), ' ', h(`span.badge${role[0] && '.' + role[0]}`, null, role[1]), ' ',
      row.isServing && h('span.badge', { title: 'This member serves this dashboard' }, 'you are here'),
      h('small', { title: `ID ${hex(row.id)}\npeers: ${row.peerUrls.join(', ')}` }, stored(row.urls.join(', ') || row.peerUrls.join(', ')))),
    h(cell, { 'data-name': 'Version' }, status?.version ?? '\u2013', row.release && h('small', null, `ActorEtcd ${row.release}`)),
    h(cell, { 'data-name': 'Store' }, status
      ? [quotaUse(row.used, row.quota),
        h('small', { title: `${size(total - used)} can be reclaimed by defragmenting` }, `${size(used)} in use, ${size(total)} on disk`)]
      : '\u2013'),
    h(cell, { 'data-name': 'Raft index' }, status ? [count(status.raftIndex), h('small', null, row.lag ? `${count(row.lag)} behind` : 'up to date')] : '\u2013'),
    h(cell, { 'data-name': 'Latency' }, status ? `${row.latency < 10 ? row.latency.toFixed(1) : Math.round(row.latency)} ms` : '\u2013'),
    h('td.actions', { 'data-name': 'Actions' },
      status && !row.isLeader && !row.isLearner && cluster.leaderId
        && button('Make leader\u2026', () => moveLeader(row)),
      row.isLearner && button('Promote\u2026', () => promote(row)),
      status && button('Defragment\u2026', () => defragment(row)),
      button('Remove\u2026', () => remove(row), { kind: 'danger', label: `Remove ${row.label}` })));
}

async function done(dialog, text) {
  if (await dialog) {
    notice(text);
  }
}

const moveLeader = ({ id, label }) => done(act({
  title: `Make ${label} the leader`,
  about: 'Writes pause during the leadership transfer, usually for less than 100 ms.',
  confirm: 'Make leader',
  run: async () => v3At((await read()).leaderId ?? id, 'maintenance/transfer-leadership', { targetID: id }),
}), `${label} is now the leader`);

const promote = ({ id, label }) => done(act({
  title: `Promote ${label}`,
  about: 'The learner becomes a voting member and counts toward quorum. It must have caught up with the leader.',
  confirm: 'Promote',
  run: () => v3('cluster/member/promote', { ID: id }),
}), `${label} is now a voting member`);

const defragment = ({ id, label }) => done(actOn(async () => (await read()).leaderId === id, isLeader => ({
  title: `Defragment ${label}`,
  about: [
    'Reclaims the disk space of compacted data. ActorEtcd keeps serving requests. ',
    'An etcd member blocks them while it defragments, for about a second per 100 MB',
    isLeader ? ', and this one is the leader: defragment the followers first.' : '.',
  ],
  confirm: 'Defragment',
  run: () => v3At(id, 'maintenance/defragment'),
})), `${label} is defragmented`);

/** What the voters that remain after a removal can bear. */
export function marginOf(voters) {
  const up = voters.filter(({ responds }) => responds).length;
  const spare = up - Math.floor(voters.length / 2) - 1;
  const outcome = spare > 0 ? `The cluster will tolerate ${many(spare, 'more failure')}.`
    : spare === 0 ? 'Any further failure will lose the quorum.' : 'That is no quorum.';
  return `${many(voters.length, 'voting member')} will remain, ${up} of them reachable. ${outcome}`;
}

function remove({ id, label, isServing }) {
  const readMargin = async () => marginOf((await read()).voters.filter(voter => voter.id !== id));
  return done(actOn(readMargin, margin => ({
    title: `Remove ${label}`,
    about: [h('p', null, 'The member shuts down and cannot rejoin with its current data.'),
      h('p', null, margin),
      isServing && h('p', null, h('strong', null, 'This page is served by the member being removed.'))],
    fields: [{ name: 'name', label: `To confirm, type ${label}`, required: true }],
    confirm: 'Remove the member',
    danger: true,
    run: ({ name }) => {
      if (name.trim() !== label) {
        throw new ApiError('the name does not match', 3, 400);
      }
      return v3Now('cluster/member/remove', { ID: id });
    },
  })), `${label} is removed`);
}

async function addMember() {
  const added = await act({
    title: 'Add a member',
    about: 'A voting member counts toward quorum immediately. Start it promptly: until then it counts as failed.',
    fields: [
      { name: 'urls', label: 'Peer URLs', hint: 'Where the other members will reach it, such as http://10.0.0.4:2380. Separate several URLs with commas.', required: true },
      { name: 'learner', type: 'checkbox', label: 'As a learner', value: true, hint: 'A learner does not affect quorum until it is promoted.' },
    ],
    confirm: 'Add',
    run: ({ urls, learner }) => v3('cluster/member/add', { peerURLs: urls.split(',').map(url => url.trim()), isLearner: learner }),
  });
  if (added) {
    const cluster = added.members.map(member => (member.peerURLs ?? []).map(url => `${member.name || 'NAME'}=${url}`)).flat().join(',');
    const command = `--name NAME --initial-cluster-state existing \\\n  --initial-advertise-peer-urls ${added.member.peerURLs.join(',')} \\\n  --initial-cluster ${cluster}`;
    await act({ title: 'Start the new member', about: ['Use an empty data directory and these flags; NAME is a name of your choice:', h('pre', { tabindex: 0 }, command)], confirm: 'Done' });
  }
}

const compact = () => done(actOn(read, cluster => ({
  title: 'Compact the history',
  about: 'Discards key history before this revision. Current values are unaffected; watches that need an earlier revision are cancelled.',
  fields: [
    { name: 'revision', label: 'Up to revision', type: 'number', value: revision(cluster) ?? '', required: true },
    { name: 'physical', type: 'checkbox', label: 'Wait until the space is free' },
  ],
  confirm: 'Compact',
  danger: true,
  // The revision in the field says exactly what goes, whatever has been written since.
  isConditional: true,
  run: values => v3('kv/compaction', { revision: values.revision, physical: values.physical }),
})), 'The history is compacted');

const saveSnapshot = () => act({
  title: 'Save a snapshot',
  about: 'Downloads a backup for etcdutl snapshot restore. It contains all keys, users and password hashes, so store it securely.',
  confirm: 'Download',
  run: async () => {
    const { ticket } = await ask('snapshot');
    const save = h('a', { href: `api/snapshot/${ticket}`, download: '' });
    document.body.append(save);
    save.click();
    save.remove();
  },
});

async function readAlarms() {
  const { alarms } = await read();
  return alarms.map(({ id, alarm, member }) => ({ id, alarm, member: member?.label }))
    .sort((a, b) => (a.id + a.alarm).localeCompare(b.id + b.alarm));
}

const disarm = () => done(actOn(readAlarms, alarms => alarms.length === 0 ? { title: 'No alarm is active' } : {
  title: 'Disarm the alarms',
  about: [
    alarms.some(isFence) ? fenceAdvice
      : 'The cluster will accept writes again. An alarm is raised again if its cause remains:',
    h('ul', null, alarms.map(({ alarm, member, id }) => h('li', null, `${alarm} on ${member ?? hex(id)}`))),
  ],
  confirm: 'Disarm',
  danger: true,
  run: () => Promise.all(alarms.map(({ alarm, id }) =>
    v3('maintenance/alarm', { action: 'DEACTIVATE', memberID: id, alarm }))),
}), 'The alarms are disarmed');
