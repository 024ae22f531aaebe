// CtlExportSpec checks that the journal writes this record.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { page } from './browser.js';

const [{ fromBase64 }, { read, viewOf }] = await Promise.all(['bytes', 'content'].map(page));

const record = fromBase64(
  'AQAAAAAAAAAABndyaXRlcgMAgLX39X+fCAABB2ElMDAyMGIBAAAABFNvbGQCe30AgLX39X+fCAABB2El'
  + 'MDAyMGIBAAAABFNvbGQCe30AgLX39X+fCAJ2MgD7////AAH/');

test('Record_of_a_journal_is_shown_as_its_events', async () => {
  const time = '- time: 1970-01-01T00:00:00.000Z\n';
  const sold = `${time}  tags: a b\n  serializer: 1\n  manifest: Sold\n  payload: {}\n`;
  const binary = `${time}  adapter manifest: v2\n  serializer: -5\n  payload: 1 bytes, ff`;
  assert.deepEqual(await read(record, viewOf(record)), { text: sold + sold + binary });
});

test('Value_that_is_shorter_or_longer_than_a_record_is_shown_as_hex', () => {
  for (let length = 1; length < record.length; length++) {
    assert.equal(viewOf(record.subarray(0, length)), 'hex');
  }
  assert.equal(viewOf(Uint8Array.of(...record, 0)), 'hex');
});
