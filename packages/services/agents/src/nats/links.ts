import { RequestError, type NatsConnection } from '@nats-io/transport-node';
import { decodeResults, encodeBatch, encodedSizeOf, type Result, type WireMessage } from './batch.ts';
import type { Subjects } from './subjects.ts';

/** The largest batch, which is half of the server's default `max_payload`. */
const BATCH_BYTES = 512 * 1024;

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
      const results = await this.#exchange(gateway, batch);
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

  async #exchange(gateway: string, batch: readonly Outgoing[]): Promise<readonly Result[] | 'absent' | 'unknown'> {
    const messages = batch.map(({ message }) => message);
    try {
      const bytes = encodeBatch({ gateway: this.#self, sequence: ++this.#sequence, messages });
      const reply = await this.#connection.request(this.#subjects.inbox(gateway), bytes, { timeout: this.#timeoutMs });
      return decodeResults(reply.string(), batch.length);
    } catch (thrown) {
      return thrown instanceof RequestError && thrown.isNoResponders() ? 'absent' : 'unknown';
    }
  }
}
