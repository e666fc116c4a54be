import { RequestError, type NatsConnection } from '@nats-io/transport-node';
import { CLOCK_HEADER, decodeResults, encodeBatch, encodedSizeOf, type Result, type WireMessage } from './batch.ts';
import { PeerClock } from './peer-clock.ts';
import type { Subjects } from './subjects.ts';

/** The largest batch, which is half of the server's default `max_payload`. */
const BATCH_BYTES = 512 * 1024;
const REMEMBERED_CLOCKS = 10_000;

type Results = readonly (Result | 'unknown')[] | 'absent' | 'unknown';

/** A message that waits in a queue. */
export interface Outgoing {
  readonly message: WireMessage;
  /** Receives the result. With `absent`, the message was certainly not delivered. With `unknown`, it may have been. */
  readonly settle: (result: Result | 'unknown') => void;
}

/**
 * The queues to other gateways. Each queue has one batch in flight, and collects the next batch while it waits. This
 * keeps messages in order, and limits what NATS buffers to one batch for each pair of gateways. Nothing is sent twice.
 */
export class Links {
  readonly #queues = new Map<string, Outgoing[]>();
  readonly #clocks = new Map<string, PeerClock>();
  readonly #connection: NatsConnection;
  readonly #subjects: Subjects;
  readonly #self: string;
  readonly #timeoutMs: number;
  #sequence = 0;

  constructor(connection: NatsConnection, subjects: Subjects, self: string, timeoutMs: number) {
    this.#connection = connection;
    this.#subjects = subjects;
    this.#self = self;
    this.#timeoutMs = timeoutMs;
  }

  push(gateway: string, outgoing: Outgoing): void {
    const queue = this.#queues.get(gateway);
    if (queue !== undefined) return void queue.push(outgoing);
    this.#queues.set(gateway, [outgoing]);
    queueMicrotask(() => void this.#drain(gateway));
  }

  async #drain(gateway: string): Promise<void> {
    for (let queue = this.#queues.get(gateway)!; queue.length > 0; queue = this.#queues.get(gateway)!) {
      let bytes = 0;
      const end = queue.findIndex(({ message }) => (bytes += encodedSizeOf(message)) > BATCH_BYTES);
      const batch = queue.splice(0, end < 0 ? queue.length : end);
      const results = await this.#deliver(gateway, batch);
      // Queued messages for an absent agent are refused too, so that they cannot overtake the refused message on a new
      // route. If the gateway did not answer, all queued messages are refused, so that none waits for several timeouts.
      const isSilent = typeof results === 'string';
      const absent = new Set(batch.filter((_, i) => results[i] === 'absent').map(({ message }) => message.to));
      const isRefused = ({ message }: Outgoing): boolean => isSilent || absent.has(message.to);
      const refused = queue.filter(isRefused);
      if (refused.length > 0)
        this.#queues.set(
          gateway,
          queue.filter((outgoing) => !isRefused(outgoing)),
        );
      for (const [i, { settle }] of batch.entries()) settle(isSilent ? results : results[i]!);
      for (const { settle } of refused) settle('absent');
    }
    this.#queues.delete(gateway);
  }

  /** Sends a batch without its expired requests, and with the other deadlines in the receiver's time. */
  async #deliver(gateway: string, batch: readonly Outgoing[]): Promise<Results> {
    const messages = batch.map(({ message }) => message);
    if (this.#clocks.size >= REMEMBERED_CLOCKS) this.#clocks.clear();
    const clock = this.#clocks.getOrInsertComputed(gateway, () => new PeerClock());
    if (messages.every(({ deadline }) => deadline === undefined)) return this.#exchange(gateway, messages, clock);

    let now = performance.now();
    const isLive = ({ deadline = Infinity }: WireMessage): boolean => deadline > now;
    const needsClock = ({ deadline }: WireMessage): boolean =>
      deadline !== undefined && !clock.isKnownFor(deadline, now);
    if (messages.filter(isLive).some(needsClock)) {
      // An empty batch reads the clock. If it gets no answer, none of the messages has been sent.
      if (typeof (await this.#exchange(gateway, [], clock)) === 'string') return 'absent';
      now = performance.now();
    }
    const translated = messages
      .filter(isLive)
      .map((one) => (one.deadline === undefined ? one : { ...one, deadline: clock.translate(one.deadline) }));
    const results = await this.#exchange(gateway, translated, clock);
    if (typeof results === 'string') return results;
    let next = 0;
    return messages.map((message) => (isLive(message) ? results[next++]! : 'unknown'));
  }

  async #exchange(gateway: string, messages: readonly WireMessage[], clock: PeerClock): Promise<Results> {
    try {
      const bytes = encodeBatch({ gateway: this.#self, sequence: ++this.#sequence, messages });
      const sentAt = performance.now();
      const reply = await this.#connection.request(this.#subjects.inbox(gateway), bytes, { timeout: this.#timeoutMs });
      const reading = Number.parseFloat(reply.headers?.get(CLOCK_HEADER) ?? '');
      clock.record(Number.isFinite(reading) ? reading : null, sentAt, performance.now());
      return decodeResults(reply.string(), messages.length);
    } catch (thrown) {
      return thrown instanceof RequestError && thrown.isNoResponders() ? 'absent' : 'unknown';
    }
  }
}
