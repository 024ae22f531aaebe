// Differences between two values, line by line.

import { toText } from './bytes.js';
import { formatJson, hexLines, isCompactJson } from './content.js';
import { h } from './dom.js';
import { describe } from './kubernetes.js';

const cellsMax = 4_000_000;
const around = 3;
const shownMax = 2000;

/** Both values as texts that differ if the bytes do, with a note if they may not show every difference. */
function textsOf(before, after) {
  const objects = [before, after].map(bytes => bytes.length ? describe(bytes) : '');
  if (!objects.includes(null) && objects[0] !== objects[1]) {
    return { texts: objects, note: 'This compares the decoded fields, which shorten long ones.' };
  }
  const texts = [toText(before), toText(after)];
  if (texts.includes(null)) {
    return { texts: [before, after].map(bytes => hexLines(bytes, Infinity)) };
  }
  return { texts: texts.every(isCompactJson) ? texts.map(formatJson) : texts };
}

/** Returns the diff as [[' ' | '-' | '+', line], ...]. */
export function compareLines(before, after) {
  let start = 0;
  while (start < before.length && start < after.length && before[start] === after[start]) {
    start++;
  }
  let end = 0;
  while (end < before.length - start && end < after.length - start && before.at(-1 - end) === after.at(-1 - end)) {
    end++;
  }
  const [old, fresh] = [before.slice(start, before.length - end), after.slice(start, after.length - end)];
  return [
    ...before.slice(0, start).map(line => [' ', line]),
    ...(old.length * fresh.length <= cellsMax ? longest(old, fresh) : [...old.map(line => ['-', line]), ...fresh.map(line => ['+', line])]),
    ...before.slice(before.length - end).map(line => [' ', line]),
  ];
}

// Longest common subsequence, by dynamic programming.
function longest(old, fresh) {
  const width = fresh.length + 1;
  const table = new Uint32Array((old.length + 1) * width);
  for (let i = old.length - 1; i >= 0; i--) {
    for (let j = fresh.length - 1; j >= 0; j--) {
      table[i * width + j] = old[i] === fresh[j] ? table[(i + 1) * width + j + 1] + 1 : Math.max(table[(i + 1) * width + j], table[i * width + j + 1]);
    }
  }
  const result = [];
  let [i, j] = [0, 0];
  while (i < old.length || j < fresh.length) {
    if (i < old.length && j < fresh.length && old[i] === fresh[j]) {
      result.push([' ', old[i++]]);
      j++;
    } else if (j === fresh.length || (i < old.length && table[(i + 1) * width + j] >= table[i * width + j + 1])) {
      result.push(['-', old[i++]]);
    } else {
      result.push(['+', fresh[j++]]);
    }
  }
  return result;
}

/** Returns { lines, notes }: the changed lines and those near them, with null for each stretch that is left out. */
export function changesOf(before, after) {
  const { texts, note } = textsOf(before, after);
  const all = compareLines(...texts.map(text => text.split('\n')));
  const near = all.map((_, i) => all.slice(Math.max(0, i - around), i + around + 1).some(([sign]) => sign !== ' '));
  if (!near.includes(true)) {
    return { lines: [], notes: ['There is no difference.'] };
  }
  const lines = all.flatMap(([sign, line], i) =>
    near[i] ? [[sign, line.replaceAll('\r', '\u240d')]] : near[i - 1] || i === 0 ? [null] : []);
  const rest = lines.length > shownMax && `The difference continues for ${lines.length - shownMax} more lines.`;
  return { lines: lines.slice(0, shownMax), notes: [note, rest].filter(Boolean) };
}

const looks = { ' ': ['span'], '-': ['span.old', 'removed: '], '+': ['span.new', 'added: '] };

function lineOf([sign, text]) {
  const [tag, spoken] = looks[sign];
  return h(tag, null, spoken && h('span.spoken', null, spoken), `${sign} ${text}\n`);
}

export function difference(before, after) {
  const { lines, notes } = changesOf(before, after);
  return h('div', null,
    lines.length > 0 && h('pre.diff', { tabindex: 0, 'aria-label': 'Differences' },
      lines.map(line => line ? lineOf(line) : h('span.gap', null, '\u22ef\n'))),
    notes.map(text => h('p.note', null, text)));
}
