// Conversions for keys and values, which are bytes: base64 in the API, percent-encoded in links, text on screen.

const utf8 = new TextEncoder();
const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export const fromText = text => utf8.encode(text);

export function fromBase64(text) {
  const raw = atob(text ?? '');
  return Uint8Array.from(raw, c => c.charCodeAt(0));
}

export function toBase64(bytes) {
  let raw = '';
  for (let i = 0; i < bytes.length; i += 0x8000) {
    raw += String.fromCharCode(...bytes.subarray(i, i + 0x8000));
  }
  return btoa(raw);
}

/** Decodes UTF-8; returns null if the bytes are invalid. */
export function toText(bytes) {
  try {
    return strict.decode(bytes);
  } catch {
    return null;
  }
}

export const toHex = bytes => Array.from(bytes, b => b.toString(16).padStart(2, '0')).join('');

/** Parses hex digits, ignoring whitespace; returns null for invalid input. */
export function fromHex(text) {
  const digits = text.replace(/\s+/g, '');
  return digits.length % 2 === 0 && /^[0-9a-f]*$/i.test(digits)
    ? Uint8Array.from(digits.match(/../g) ?? [], pair => parseInt(pair, 16))
    : null;
}

const hidden = /[\u0000-\u001f\u007f-\u009f\u061c\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff]/g;
const short = { '\n': '\\n', '\r': '\\r', '\t': '\\t', '\0': '\\0' };

/** Formats bytes as one line of text, escaping control and invisible characters. */
export function show(bytes) {
  const text = toText(bytes);
  return text === null
    ? Array.from(bytes, b => b >= 0x20 && b < 0x7f ? String.fromCharCode(b) : '\\x' + b.toString(16).padStart(2, '0')).join('')
    : text.replace(hidden, c => short[c] ?? '\\u' + c.charCodeAt(0).toString(16).padStart(4, '0'));
}

/** The bytes of a field that began with show(before). Escapes are ambiguous, so what still stands keeps its bytes. */
export const typedOver = (before, text) => text.startsWith(show(before))
  ? Uint8Array.from([...before, ...fromText(text.slice(show(before).length))])
  : fromText(text);

export const toLink = bytes => Array.from(bytes, b =>
  (b >= 0x30 && b <= 0x39) || (b >= 0x41 && b <= 0x5a) || (b >= 0x61 && b <= 0x7a) || '-_.~/:@,'.includes(String.fromCharCode(b))
    ? String.fromCharCode(b)
    : '%' + b.toString(16).toUpperCase().padStart(2, '0')).join('');

export function fromLink(text) {
  const bytes = [];
  for (let i = 0; i < text.length;) {
    const escape = text[i] === '%' && /^[0-9a-f]{2}$/i.test(text.slice(i + 1, i + 3));
    if (escape) {
      bytes.push(parseInt(text.slice(i + 1, i + 3), 16));
      i += 3;
    } else {
      const character = String.fromCodePoint(text.codePointAt(i));
      bytes.push(...utf8.encode(character));
      i += character.length;
    }
  }
  return Uint8Array.from(bytes);
}

export function compare(a, b) {
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i++) {
    if (a[i] !== b[i]) {
      return a[i] - b[i];
    }
  }
  return a.length - b.length;
}

export const same = (a, b) => compare(a, b) === 0;

export const startsWith = (bytes, prefix) => bytes.length >= prefix.length && same(bytes.subarray(0, prefix.length), prefix);

export const next = key => Uint8Array.from([...key, 0]);

/** Returns the exclusive range end of a prefix. A single zero byte means the end of the keyspace. */
export function endOf(prefix) {
  let last = prefix.length - 1;
  while (last >= 0 && prefix[last] === 0xff) {
    last--;
  }
  if (last < 0) {
    return Uint8Array.of(0);
  }
  const end = prefix.slice(0, last + 1);
  end[last]++;
  return end;
}

/** Returns the key and range_end request fields for a prefix. */
export const rangeOf = prefix => ({ key: toBase64(prefix.length ? prefix : Uint8Array.of(0)), range_end: toBase64(endOf(prefix)) });
