// Shows a record of the Akka.Persistence journal as its events. EventRecord.cs defines the format.

import { show, toHex, toText } from './bytes.js';

const version = 1;
const epochTicks = 621_355_968_000_000_000n;
const shownBytesMax = 4096;

/** Reads fields in the encoding of .NET's BinaryWriter, and throws a RangeError beyond the end. */
class Reader {
  constructor(bytes) {
    this.rest = bytes;
  }

  take(length) {
    if (length > this.rest.length) {
      throw new RangeError();
    }
    const taken = this.rest.subarray(0, length);
    this.rest = this.rest.subarray(length);
    return taken;
  }

  view(length) {
    const { buffer, byteOffset } = this.take(length);
    return new DataView(buffer, byteOffset, length);
  }

  count() {
    let sum = 0;
    for (let weight = 1; weight < 2 ** 35; weight *= 128) {
      const [byte] = this.take(1);
      sum += (byte % 128) * weight;
      if (byte < 128) {
        return sum;
      }
    }
    throw new RangeError();
  }

  bytes() {
    return this.take(this.count());
  }

  list(readItem) {
    const items = [];
    for (let left = this.count(); left > 0; left--) {
      items.push(readItem());
    }
    return items;
  }
}

const unescaped = tag => tag.replace(/%([0-9a-f]{4})/g, (escape, unit) => {
  const sign = String.fromCharCode(parseInt(unit, 16));
  return /\p{C}|\p{Zl}|\p{Zp}/u.test(sign) ? escape : sign;
});

function payloadOf(data) {
  const more = data.length > shownBytesMax ? '\u2026' : '';
  return toText(data) === null
    ? `${data.length} bytes, ${toHex(data.subarray(0, shownBytesMax))}${more}`
    : show(data);
}

function eventOf(reader) {
  const ticks = reader.view(8).getBigInt64(0, true);
  return {
    time: new Date(Number((ticks - epochTicks) / 10_000n)).toISOString(),
    'adapter manifest': show(reader.bytes()),
    tags: reader.list(() => unescaped(show(reader.bytes()))).join(', '),
    serializer: String(reader.view(4).getInt32(0, true)),
    manifest: show(reader.bytes()),
    payload: payloadOf(reader.bytes()),
  };
}

/** The events as text; null unless the whole value is a record with at least one. */
export function describeEvents(bytes) {
  if (bytes[0] !== version) {
    return null;
  }
  try {
    // The bucket and the writer's GUID say nothing about the events.
    const reader = new Reader(bytes.subarray(1));
    reader.take(8);
    reader.bytes();
    const events = reader.list(() => eventOf(reader));
    const lines = events.map(event => Object.entries(event).filter(([, text]) => text).map(field => field.join(': ')));
    return events.length && !reader.rest.length ? lines.map(one => `- ${one.join('\n  ')}`).join('\n') : null;
  } catch (failure) {
    if (failure instanceof RangeError) {
      return null;
    }
    throw failure;
  }
}
