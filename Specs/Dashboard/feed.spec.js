// Every change is delivered once, or lies in a reported gap.

import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import { page, refusal, serve, serveWatches } from './browser.js';

const { Feed } = await page('feed');
const { signIn } = await page('api');

let [store, sockets, heard, leaving, feed] = [];

const starts = () => sockets.flatMap(({ requests }) => requests.map(request => Number(request.start_revision)));
const open = () => sockets.filter(({ readyState }) => readyState === WebSocket.OPEN).length;

beforeEach(async () => {
  [store, heard, leaving] = [{ revision: 10, compacted: 0, hasLeader: true }, [], new AbortController()];
  serve(() => store.hasLeader ? { header: { revision: String(store.revision) } }
    : refusal(503, 'etcdserver: no leader'));
  sockets = serveWatches(({ start_revision: start }) => [
    { created: true, header: { revision: String(store.revision) } },
    ...start < store.compacted ? [{ canceled: true, compact_revision: String(store.compacted) }] : [],
  ]);
  const listener = Object.fromEntries(['events', 'compacted', 'rewound']
    .map(name => [name, (...what) => heard.push([name, ...what])]));
  feed = new Feed({ key: 'aw==' }, leaving.signal, listener);
  await feed.check();
});

test('Watch_that_broke_continues_after_the_last_event', async () => {
  store.revision = 20;
  sockets[0].receive({ events: [{ kv: { mod_revision: '12' } }] });
  for (const socket of [0, 1]) {
    sockets[socket].close();
    await feed.check();
  }
  assert.deepEqual(starts(), [11, 13, 13]);
});

test('Compaction_during_a_break_is_a_gap_and_leaves_one_connection', async () => {
  sockets[0].close();
  Object.assign(store, { revision: 20, compacted: 17 });
  await feed.check();
  assert.deepEqual([heard, starts(), open()], [[['compacted', 11n, 17n]], [11, 11, 17], 1]);
});

test('Compaction_behind_the_reported_progress_is_no_gap', async () => {
  sockets[0].receive({ header: { revision: '18' } });
  sockets[0].close();
  Object.assign(store, { revision: 20, compacted: 17 });
  await feed.check();
  assert.deepEqual([heard, starts()], [[], [11, 19]]);
});

test('Store_that_went_back_is_reported_and_followed', async () => {
  store.revision = 4;
  await feed.check();
  assert.deepEqual([heard, starts(), open()], [[['rewound', 4n]], [11, 5], 1]);
});

test('Lost_quorum_is_a_failure_although_the_watch_is_open', async () => {
  store.hasLeader = false;
  await assert.rejects(feed.check(), /no leader/);
  store.hasLeader = true;
  await feed.check();
  assert.deepEqual([starts(), open()], [[11, 11], 1]);
});

test('Page_that_is_left_closes_its_watch', () => {
  leaving.abort();
  assert.equal(open(), 0);
});

test('Watch_of_the_last_user_ends_at_a_sign_in_and_continues_as_the_new_one', async () => {
  await signIn('bob', 'pw');
  assert.equal(open(), 0);
  await feed.check();
  assert.deepEqual([starts(), open()], [[11, 11], 1]);
});
