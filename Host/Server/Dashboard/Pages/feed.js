// A watch that survives restarts, sign-ins and compactions: every change is delivered once, or lies in a reported gap.

import { account, openWatch, v3 } from './api.js';

export class Feed {
  #range;
  #signal;
  #listener;
  #socket = null;

  /** The first revision that was neither delivered nor reported as missing; null until the first check. */
  #position;

  /**
   * The listener has events(events), compacted(from, to) for revisions that are gone, and rewound(revision) for a store
   * that was restored to an older state. Without a position, the feed starts at the present.
   */
  constructor(range, signal, listener, position = null) {
    [this.#range, this.#signal, this.#listener, this.#position] = [range, signal, listener, position];
    signal.addEventListener('abort', () => this.close(), { once: true });

    // An open watch outlasts its token, and would show the next user what only the last one may read.
    ['change', 'refused'].forEach(name => account.addEventListener(name, () => this.close(), { signal }));
  }

  /** Resolves if changes can arrive now, and opens the watch if necessary. Call it periodically, one at a time. */
  async check() {
    try {
      // A watch is as silent without a quorum, or over a dead connection, as it is without changes.
      const position = this.#position;
      const { header } = await v3('kv/range', { key: this.#range.key, count_only: true }, this.#signal);
      const next = BigInt(header.revision) + 1n;
      this.#position ??= next;
      if (position > next) {
        this.close();
        this.#position = next;
        this.#listener.rewound(next - 1n);
      }
      if (this.#socket?.readyState !== WebSocket.OPEN) {
        this.#socket = await openWatch(this.#request(), (answer, socket) => this.#take(answer, socket));
      }
      this.#signal.throwIfAborted();
    } catch (failure) {
      this.close();
      throw failure;
    }
  }

  /** The next check continues at this revision. */
  seek(position) {
    this.close();
    this.#position = position;
  }

  close() {
    this.#socket?.close();
  }

  // Progress keeps the position of a quiet range ahead of compactions.
  #request() {
    return { ...this.#range, start_revision: String(this.#position), progress_notify: true };
  }

  #take({ created, events, compact_revision: compacted, header }, socket) {
    if (compacted) {
      const from = this.#position;
      this.#position = BigInt(compacted);
      this.#listener.compacted(from, this.#position);
      socket.send(JSON.stringify({ create_request: this.#request() }));
    } else if (events) {
      this.#position = BigInt(events.at(-1).kv.mod_revision) + 1n;
      this.#listener.events(events);
    } else if (!created && BigInt(header.revision) >= this.#position) {
      this.#position = BigInt(header.revision) + 1n;
    }
  }
}
