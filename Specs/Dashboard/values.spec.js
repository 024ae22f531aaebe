// An edit changes only what the user changed, and a diff or a copy covers the whole value.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { page, serve } from './browser.js';

const [{ fromText, show, toHex, toText, typedOver }, { copyOf }, { changesOf }, { draftOf }, { rewrite }] =
  await Promise.all(['bytes', 'content', 'diff', 'draft', 'v2'].map(page));
const { leaseAfter, leaseEffect } = await page('editor');

function edited(before, change) {
  const { text, encode } = draftOf(fromText(before), false);
  assert.doesNotMatch(text, /\r/, 'a textarea cannot hold a carriage return');
  return toText(encode(change(text)));
}

const changed = (before, after) => changesOf(before, after).lines.filter(line => line && line[0] !== ' ');

test('Value_that_is_not_edited_keeps_every_byte', () => {
  for (const value of ['', 'a\r\nb\r\n', 'a\rb\nc\r\n\r\n', '\ufeffa\t ', '[12345678901234567890]', '[ 1 ]\r\n']) {
    assert.equal(edited(value, text => text), value);
  }
  const bytes = Uint8Array.from({ length: 256 }, (_, i) => i);
  const { text, encode } = draftOf(bytes, true);
  assert.deepEqual(encode(text), bytes);
});

test('Letter_added_to_a_line_leaves_all_line_endings', () => {
  assert.equal(edited('a\r\nb\r\n', text => text.replace('b', 'bx')), 'a\r\nbx\r\n');
  assert.equal(edited('a\nb\r\nc\rd', text => text.replace('b', 'bx')), 'a\nbx\r\nc\rd');
});

test('Lines_that_are_added_or_removed_leave_the_endings_of_the_others', () => {
  assert.equal(edited('a\r\nb', text => `0\n${text}\nc`), '0\r\na\r\nb\r\nc');
  assert.equal(edited('a\r\nb\nc\rd', text => text.replace('b\n', '')), 'a\r\nc\rd');
});

test('Json_of_one_line_is_saved_on_one_line', () => {
  assert.equal(edited('{"a":[1,2]}', text => text.replace('2', '3')), '{"a":[1,3]}');
});

test('Name_typed_after_a_binary_prefix_keeps_its_bytes', () => {
  const prefix = Uint8Array.of(0xff, 0x2f);
  assert.deepEqual(typedOver(prefix, `${show(prefix)}a`), Uint8Array.of(0xff, 0x2f, 0x61));
});

test('Edit_of_a_v2_key_keeps_the_time_that_is_left_and_its_line_endings', async () => {
  for (const [now, expiry] of [[{ ttl: 40 }, { ttl: '40' }], [{}, {}]]) {
    const requests = serve(() => ({ node: now }));
    await rewrite({ key: '/k', value: 'a\r\nb', modifiedIndex: 7, ttl: 100 }, 'a\nbc');
    assert.deepEqual(requests.at(-1).body, { value: 'a\r\nbc', prevIndex: '7', ...expiry });
  }
});

test('Diff_of_white_space_shows_it', () => {
  assert.deepEqual(changed(fromText('{"a":1}'), fromText('{"a": 1}')), [['-', '{"a":1}'], ['+', '{"a": 1}']]);
  assert.deepEqual(changed(fromText('a\r\n'), fromText('a\n')), [['-', 'a\u240d'], ['+', 'a']]);
});

test('Diff_of_binary_values_reaches_their_end', () => {
  const before = new Uint8Array(70_000).fill(0xff);
  assert.deepEqual(changed(before, before.with(-1, 0)).map(([sign]) => sign), ['-', '+']);
});

test('Diff_that_is_cut_off_says_so', () => {
  const { lines, notes } = changesOf(new Uint8Array(), fromText('a\n'.repeat(2500)));
  assert.deepEqual([lines.length, notes], [2000, ['The difference continues for 501 more lines.']]);
});

test('Copy_of_a_binary_value_has_every_byte', () => {
  const bytes = new Uint8Array(70_000).fill(0xff);
  assert.equal(copyOf(bytes, 'hex').text, toHex(bytes));
  assert.equal(copyOf(bytes, 'text').text, toHex(bytes));
});

test('Lease_of_another_client_is_taken_over_only_by_an_edit_that_left_its_own_alone', () => {
  const theirs = { lease: '9' };
  assert.equal(leaseAfter(undefined, '0', theirs), '0');
  assert.equal(leaseAfter({ lease: '1' }, '2', theirs), '2');
  assert.equal(leaseAfter({ lease: '1' }, '1', theirs), '9');
});

test('Question_before_a_write_names_both_leases', () => {
  assert.match(leaseEffect({ lease: '255' }, '0'), /no lease.*leaves the lease ff/);
  assert.match(leaseEffect({ lease: '255' }, '255'), /expire with the lease ff\.$/);
});
