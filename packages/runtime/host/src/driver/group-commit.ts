import { endOfTurn } from '@hypersync/base/event-loop';
import type { Persist, Send, Token } from '@hypersync/interface';
import type { Disk } from '@hypersync/storage';

export interface GroupCommitEvents {
  send(message: Send): void;
  /** Called after each flush, once the messages that waited for it have been sent. */
  durable(tokens: readonly Token[]): void;
  failed(thrown: unknown): void;
  /** Returns the error for a mechanism that breaks a rule of the interface. */
  violation(what: string): Error;
}

const MAX_GATED = 65_536;

/**
 * Makes a mechanism's writes durable, and holds back the messages that depend on them. One flush runs at a time, and
 * batches written meanwhile share the next one. A flush starts at the end of an event loop turn, so that the turn's
 * outgoing messages leave first.
 */
export class GroupCommit {
  readonly #disk: Disk;
  readonly #events: GroupCommitEvents;
  #gated: { after: Token; send: Send }[] = [];
  #isFlushing = false;
  #isFlushWanted = false;
  #isStopped = false;

  constructor(disk: Disk, events: GroupCommitEvents) {
    this.#disk = disk;
    this.#events = events;
  }

  get isFlushing(): boolean {
    return this.#isFlushing;
  }

  persist(batches: readonly Persist[]): void {
    for (const batch of batches) {
      this.#disk.write(batch);
      this.#isFlushWanted ||= batch.sync;
    }
    if (this.#isFlushWanted && !this.#isFlushing) void this.#flush();
  }

  /** Sends a message once the write with the token `after` is durable. */
  sendAfter(send: Send, after: Token): void {
    const events = this.#events;
    if (after <= this.#disk.durable) return events.send(send);
    if (after > this.#disk.newest)
      throw events.violation(`a message depends on token ${after}, which was never persisted`);
    if (this.#gated.length >= MAX_GATED)
      throw events.violation('too many messages are waiting for writes to become durable');
    this.#gated.push({ after, send });
  }

  /** Drops the waiting messages and starts no further flush. */
  stop(): void {
    this.#isStopped = true;
    this.#gated = [];
  }

  async #flush(): Promise<void> {
    this.#isFlushing = true;
    try {
      while (this.#isFlushWanted && !this.#isStopped) {
        await endOfTurn();
        this.#isFlushWanted = false;
        const tokens = await this.#disk.flush();
        if (!this.#isStopped) this.#release(tokens);
      }
    } catch (thrown) {
      this.#events.failed(thrown);
    }
    this.#isFlushing = false;
  }

  #release(tokens: readonly Token[]): void {
    const { durable } = this.#disk;
    const free = this.#gated.filter(({ after }) => after <= durable);
    if (free.length > 0) this.#gated = this.#gated.filter(({ after }) => after > durable);
    for (const { send } of free) this.#events.send(send);
    this.#events.durable(tokens);
  }
}
