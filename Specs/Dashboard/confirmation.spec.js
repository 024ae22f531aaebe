// A confirmation shows what will happen now, and nothing else happens.

import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { page } from './browser.js';

const [{ marginOf }, { outdated, runIfCurrent }] = await Promise.all(['cluster', 'dialog'].map(page));

test('Action_runs_only_if_its_state_is_unchanged_and_it_was_not_cancelled', async () => {
  const run = mock.fn(() => 'done');
  assert.equal(await runIfCurrent(async () => ['a', 'b'], ['a'], { run }), outdated);
  assert.equal(await runIfCurrent(async () => ['a'], ['a'], { run }, {}, () => false), outdated);
  await assert.rejects(runIfCurrent(() => Promise.reject(new Error('no leader')), ['a'], { run }));
  assert.equal(run.mock.callCount(), 0);
  assert.equal(await runIfCurrent(async () => ['a'], ['a'], { run }), 'done');
});

test('Removal_of_a_member_counts_those_that_are_down', () => {
  const margin = (...up) => marginOf(up.map(responds => ({ responds })));
  assert.match(margin(true, true, true, true), /will tolerate 1 more failure\./);
  assert.match(margin(true, true, true, false), /3 of them reachable\. Any further failure/);
  assert.match(margin(true, false), /That is no quorum/);
});
