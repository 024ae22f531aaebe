// Detects, formats and parses values as text, JSON, YAML or hex. Nothing here writes to the store.

import { ask } from './api.js';
import { toBase64, toHex, toText } from './bytes.js';
import { describeEvents } from './journal.js';
import { describe, encryptionOf, isObject } from './kubernetes.js';

export const kinds = [['text', 'Text'], ['json', 'JSON'], ['yaml', 'YAML'], ['hex', 'Hex']];

/** The formats in which a value can be shown. Kubernetes objects and a journal's events are edited as hex. */
export const viewsOf = bytes => isObject(bytes) ? [['kubernetes', 'Kubernetes'], ...kinds]
  : describeEvents(bytes) ? [['events', 'Events'], ...kinds] : kinds;

export const viewOf = bytes => isObject(bytes) ? 'kubernetes'
  : describeEvents(bytes) ? 'events' : encryptionOf(bytes) ? 'hex' : kindOf(bytes);

export function kindOf(bytes) {
  const text = toText(bytes);
  return text === null || /[\u0000-\u0008\u000e-\u001f]/.test(text) ? 'hex'
    : /^\s*[[{]/.test(text) && jsonFault(text) === null ? 'json'
      : 'text';
}

/** Returns the JSON syntax error, or null if the text is valid. */
export function jsonFault(text) {
  try {
    JSON.parse(text);
    return null;
  } catch (failure) {
    return failure.message.replace(/^JSON\.parse: /, '');
  }
}

const tokens = /"(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s{}[\],:"]+/g;

/** Pretty-prints JSON token by token, so that large numbers keep their precision. */
export function formatJson(text) {
  let [result, indent, before] = ['', '', ''];
  for (const [token] of text.matchAll(tokens)) {
    if (token === '}' || token === ']') {
      indent = indent.slice(2);
      result += before === '{' || before === '[' ? token : `\n${indent}${token}`;
    } else {
      result += before === '{' || before === '[' || before === ',' ? `\n${indent}${token}` : before === ':' ? ` ${token}` : token;
      indent += token === '{' || token === '[' ? '  ' : '';
    }
    before = token;
  }
  return result;
}

/** Removes the whitespace between JSON tokens. */
export const compactJson = text => (text.match(tokens) ?? []).join('');

export function hexLines(bytes, max = 64 * 1024) {
  const lines = [];
  const width = matchMedia('(max-width: 720px)').matches ? 8 : 16;
  for (let at = 0; at < Math.min(bytes.length, max); at += width) {
    const part = bytes.subarray(at, at + width);
    const text = Array.from(part, b => b >= 0x20 && b < 0x7f ? String.fromCharCode(b) : '\u00b7').join('');
    lines.push(`${at.toString(16).padStart(8, '0')}  ${toHex(part).replace(/(..)(?=.)/g, '$1 ').padEnd(3 * width - 1)}  ${text}`);
  }
  return lines.join('\n') + (bytes.length > max ? `\n\u2026 and ${bytes.length - max} more bytes` : '');
}

/** Formats a value for display in the given format; returns { text, fault }. */
export async function read(bytes, kind) {
  const text = toText(bytes);
  if (kind === 'kubernetes') {
    const object = describe(bytes);
    return object === null ? { text: hexLines(bytes), fault: 'The value begins like a Kubernetes object, but cannot be decoded.' } : { text: object };
  }
  if (kind === 'events') {
    return { text: describeEvents(bytes) };
  }
  if (kind === 'hex') {
    return { text: hexLines(bytes) };
  }
  if (text === null) {
    return { text: hexLines(bytes), fault: 'The value is not valid UTF-8.' };
  }
  if (kind === 'json') {
    const fault = jsonFault(text);
    return fault === null ? { text: formatJson(text) } : { text, fault: `Invalid JSON: ${fault}` };
  }
  if (kind === 'yaml') {
    const { yaml, fault } = await ask('yaml', { value: toBase64(bytes), convert: jsonFault(text) === null });
    return { text: yaml ?? text, fault: fault && `Invalid YAML: ${fault}` };
  }
  return { text };
}

/** What Copy takes of a value that is shown in this format, and what it then tells the user. */
export function copyOf(bytes, kind) {
  const object = kind === 'kubernetes' ? describe(bytes) : kind === 'events' ? describeEvents(bytes) : null;
  const text = kind === 'hex' ? null : toText(bytes);
  return object !== null ? { text: object, what: 'Copied the decoded fields. Only Hex has every byte.' }
    : text !== null ? { text, what: 'Copied' }
      : { text: toHex(bytes), what: `Copied all ${bytes.length} bytes as hex digits` };
}

/** Whether the text is JSON that formatJson and compactJson turn into each other without loss. */
export const isCompactJson = text => /^[[{]/.test(text) && jsonFault(text) === null && compactJson(text) === text;

/** Says why the bytes are not valid in this format; null if they are. */
export async function faultOf(bytes, kind) {
  const fault = kind === 'json' ? jsonFault(toText(bytes))
    : kind === 'yaml' ? (await ask('yaml', { value: toBase64(bytes) })).fault : null;
  return fault ? `Invalid ${kind.toUpperCase()}: ${fault}` : null;
}
