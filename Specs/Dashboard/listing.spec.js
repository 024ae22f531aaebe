// A list neither invents nor denies what the store holds.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { page, serve } from './browser.js';

const [{ nothingAt }, { queuesOf }] = await Promise.all(['keys', 'locks'].map(page));

const [first, second] = ['694d77aa9e38260f', '694d77aa9e382611'];

/** The queues of a store with these keys, oldest first. Each is [name, lease in hex, version]. */
async function groupsIn(...keys) {
  const kvs = keys.map(([key, lease, version]) =>
    ({ key: btoa(key), lease: lease && `${BigInt(`0x${lease}`)}`, version }));
  serve(({ body }) => ({
    responses: body.success.map(({ request_range: { key } }) =>
      ({ response_range: { kvs: kvs.filter(kv => atob(kv.key).startsWith(atob(key))) } })),
  }));
  const leases = kvs.filter(({ lease }) => lease).map(({ key, lease }) => ({ ID: lease, lease: { keys: [key] } }));
  return queuesOf(leases);
}

const queuesIn = async (...keys) => (await groupsIn(...keys)).map(({ queue }) => queue.map(({ kv }) => atob(kv.key)));

test('Queue_behind_an_older_key_of_another_lock_says_so', async () => {
  const groups = await groupsIn([`L/inner/${first}`, first, 1], [`L/${second}`, second, 1]);
  assert.deepEqual(groups.map(({ isBehindOther }) => isBehindOther), [false, true]);
});

test('Holder_that_was_written_again_without_its_lease_stays_first', async () => {
  const data = [['L/2024', undefined, 2], [`L/inner/${first}`, undefined, 2]];
  assert.deepEqual(await queuesIn(...data, [`L/${first}`, undefined, 2], [`L/${second}`, second, 1]),
    [[`L/${first}`, `L/${second}`]]);
});

test('Leader_that_resumed_under_another_lease_is_listed', async () => {
  assert.deepEqual(await queuesIn([`E/${first}`, second, 2]), [[`E/${first}`]]);
});

test('Registrations_that_were_written_again_are_no_election', async () => {
  const keys = [['members/db1', first, 2], ['members/3f2a9c1b7d4e', second, 2], [`sessions/${first}`, second, 1]];
  assert.deepEqual(await queuesIn(...keys), []);
});

test('Store_is_called_empty_only_if_all_of_it_was_read', () => {
  const whole = { prefix: new Uint8Array(), from: null, to: null };
  assert.match(nothingAt(whole), /store is empty/);
  for (const bound of Object.keys(whole)) {
    assert.doesNotMatch(nothingAt({ ...whole, [bound]: Uint8Array.of(98) }), /store is empty/);
  }
});
