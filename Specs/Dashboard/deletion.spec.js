// A deletion takes only what its question has shown.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { page, serve } from './browser.js';

const { removeListed } = await page('v2');
const { warningFor } = await page('locks');

test('Folder_of_v2_with_hidden_keys_loses_all_listed_ones_and_no_other', async () => {
  const requests = serve(({ path }) => path.includes('dir=true')
    ? Response.json({ errorCode: 108, message: 'Directory not empty' }, { status: 403 }) : {});
  const nodes = [{ key: '/app/sub', dir: true }, { key: '/app/shown', modifiedIndex: 7 }];
  assert.deepEqual(await removeListed({ key: '/app', dir: true, nodes }), ['/app/sub']);
  assert.deepEqual(requests.map(({ path }) => path),
    ['../v2/keys/app/sub?dir=true', '../v2/keys/app/shown?prevIndex=7']);
});

test('Waiter_whose_predecessor_has_gone_or_queued_anew_gets_a_warning', async () => {
  const holder = { key: 'aw==', create_revision: '5' };
  for (const [kvs, warns] of [[[holder], false], [undefined, true], [[{ ...holder, create_revision: '9' }], true]]) {
    serve(() => ({ responses: [{ response_range: { kvs } }] }));
    assert.equal(await warningFor([{ kv: holder }]) !== null, warns);
  }
});
