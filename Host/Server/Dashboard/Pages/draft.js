// Turns a value into the text of an editor and back, so that an edit changes only what the user changed.

import { fromHex, fromText, toHex, toText } from './bytes.js';
import { compactJson, formatJson, isCompactJson, jsonFault } from './content.js';
import { compareLines } from './diff.js';

const ending = /\r\n?|\n/g;

/** Returns { text, note, encode }, where encode(text) gives the bytes, or null for invalid hex. */
export function draftOf(bytes, asHex) {
  if (asHex) {
    return { text: toHex(bytes).replace(/.{64}(?=.)/g, '$&\n').replace(/..(?=.)/g, '$& '), encode: fromHex };
  }
  const before = toText(bytes);
  return isCompactJson(before)
    ? {
      text: formatJson(before),
      note: 'The JSON is formatted for editing. If it is valid, it will be saved on a single line.',
      encode: text => fromText(jsonFault(text) === null ? compactJson(text) : text),
    }
    : { text: before.replace(ending, '\n'), encode: text => fromText(withEndingsOf(before, text)) };
}

/**
 * A textarea turns every line ending into \n. This gives each line its former ending, and a new line that of the line
 * before it.
 */
export function withEndingsOf(before, edited) {
  const endings = before.match(ending) ?? [];
  const parts = [];
  let [at, replaced, last] = [0, [], endings[0] ?? '\n'];
  for (const [sign, line] of compareLines(before.split(ending), edited.split('\n'))) {
    if (sign === '-') {
      replaced.push(endings[at++]);
    } else {
      replaced = sign === ' ' ? [endings[at++]] : replaced;
      last = replaced.shift() ?? last;
      parts.push(line, last);
    }
  }
  return parts.slice(0, -1).join('');
}
