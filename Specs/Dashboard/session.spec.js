// A token that the cluster refuses leads to one sign-in, after which every caller continues.

import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import { page, refusal, serve, serveWatches } from './browser.js';

const { openWatch, setPrompt, signIn, userName, v2, v3, v3Now } = await page('api');

let [valid, isOn, prompts, served] = [];

beforeEach(async () => {
  [valid, isOn, prompts, served] = ['first', true, 0, []];
  serve(({ path, token }) => path === 'v3/auth/authenticate' ? { token: valid }
    : path === 'v3/auth/status' ? { enabled: isOn }
      : token === (isOn ? valid : undefined) ? served.push(path) : refusal(401, 'etcdserver: invalid auth token'));
  setPrompt(async () => {
    prompts++;
    await signIn('alice', 'pw');
    return true;
  });
  await signIn('alice', 'pw');
  valid = 'second';
});

test('Calls_with_an_expired_token_share_one_sign_in_and_are_each_made_once', async () => {
  await Promise.all([v3('kv/txn'), v3('kv/range')]);
  assert.deepEqual([prompts, served.sort()], [1, ['v3/kv/range', 'v3/kv/txn']]);
});

test('Watch_with_a_forgotten_token_opens_at_the_same_revision_after_a_sign_in', async () => {
  const sockets = serveWatches((_, token) =>
    [token === valid ? { created: true } : { canceled: true, cancel_reason: 'etcdserver: invalid auth token' }]);
  const socket = await openWatch({ start_revision: '7' }, () => {});
  assert.deepEqual([prompts, socket.requests, sockets[0].readyState], [1, [{ start_revision: '7' }], 3]);
});

test('Change_whose_check_a_sign_in_has_outdated_is_not_repeated', async () => {
  await assert.rejects(v3Now('lease/revoke', {}), /nothing was changed/);
  assert.deepEqual([prompts, served], [1, []]);
});

test('Sign_in_that_is_declined_fails_the_call', async () => {
  setPrompt(async () => false);
  await assert.rejects(v3('kv/txn'), { needsSignIn: true });
});

test('Token_from_before_authentication_was_turned_off_is_dropped_without_a_question', async () => {
  isOn = false;
  await v3('kv/range');
  assert.deepEqual([prompts, userName()], [0, null]);
});

test('Change_of_one_user_is_not_repeated_as_another', async () => {
  setPrompt(() => signIn('bob', 'pw').then(() => true));
  await assert.rejects(v3('kv/txn'), /another user/);
  assert.deepEqual(served, []);
});

test('Refusal_of_v2_leads_to_a_sign_in_only_while_the_token_is_invalid', async () => {
  serve(({ path, token }) => path === 'v3/auth/authenticate' ? { token: valid }
    : path === 'v3/auth/status' ? { enabled: true }
      : token === valid ? {} : refusal(401, 'Insufficient credentials'));
  setPrompt(async () => ++prompts === 1 && signIn('alice', 'pw').then(() => true));
  await assert.rejects(v2('GET', '/'), { isDenied: true, needsSignIn: false });
  assert.equal(prompts, 1);
});

test('Call_of_v2_is_marked_so_that_diagnose_ignores_its_refusal', async () => {
  const requests = serve(() => ({}));
  await v2('GET', '/');
  assert.ok('actor-etcd-probe' in requests[0].headers);
});
