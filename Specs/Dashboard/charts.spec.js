import assert from 'node:assert/strict';
import { test } from 'node:test';
import { page } from './browser.js';

const { stretchesOf, ticksOf } = await page('chart');

test('Ticks_of_whole_numbers_are_whole', () => {
  assert.deepEqual([[0], [1], [4], [7], [0.7]].map(ticksOf), [[0, 1], [0, 1], [0, 5], [0, 5, 10], [0, 0.5, 1]]);
});

test('Line_ends_where_samples_are_missing', () => {
  const points = [0, 10, 20, 60, 70].map(second => [second * 1000, 1]);
  assert.deepEqual(stretchesOf(points), [points.slice(0, 3), points.slice(3)]);
});
