import { codes } from '@hypersync/base';
import { MessageBatch } from './message-batch.ts';
import { encodeLeaseResponse } from './small-responses.ts';
import { hasCode } from '../errors.ts';
import type { Exchange } from '../exchange.ts';
import { LeaseIdSchema } from '../generated/rpc_pb.ts';
import { eachRequest } from '../methods.ts';

/** The renewals of one stream that may be in the log at the same time. */
const RENEWALS_IN_FLIGHT = 256;

interface Renewal {
  readonly id: bigint;
  /** Null until it is decided. The TTL is 0 if the lease does not exist. */
  result: { readonly revision: number; readonly ttlSeconds: number } | null;
}

/**
 * Answers the renewals of a stream in order, and those that were decided together with one write. A client sends those
 * of all its leases on one stream, so the leases would expire if each renewal waited for the previous one.
 */
export class RenewalStream {
  readonly #exchange: Exchange;
  readonly #unanswered: Renewal[] = [];
  #isSendDue = false;
  #wake = (): void => {};

  constructor(exchange: Exchange) {
    this.#exchange = exchange;
    exchange.onEnd(() => this.#wake());
  }

  /** Resolves when the client's last renewal has been answered, or the call is over. */
  async serve(): Promise<void> {
    await eachRequest(this.#exchange, LeaseIdSchema, ({ id }) => {
      void this.#renew({ id, result: null }, this.#exchange.reserve(0));
      return this.#untilFewerThan(RENEWALS_IN_FLIGHT);
    });
    await this.#untilFewerThan(1);
  }

  async #untilFewerThan(count: number): Promise<void> {
    while (this.#unanswered.length >= count && !this.#exchange.isOver)
      await new Promise<void>((resolve) => (this.#wake = resolve));
  }

  async #renew(renewal: Renewal, release: () => void): Promise<void> {
    const { backend } = this.#exchange;
    this.#unanswered.push(renewal);
    try {
      renewal.result = await this.#exchange.execute({ type: 'keep-alive', lease: backend.leaseOf(renewal.id) });
    } catch (thrown) {
      if (!hasCode(thrown, codes.leaseNotFound)) return this.#exchange.fail(thrown);
      renewal.result = { revision: backend.revision, ttlSeconds: 0 };
    } finally {
      release();
    }

    if (this.#isSendDue) return;
    this.#isSendDue = true;
    Promise.resolve()
      .then(() => this.#sendDecided())
      .catch((thrown: unknown) => this.#exchange.fail(thrown));
  }

  #sendDecided(): void {
    const { backend } = this.#exchange;
    const batch = new MessageBatch();
    let count = 0;
    let header: { readonly revision: number; readonly field: Uint8Array } | undefined;
    for (const { id, result } of this.#unanswered) {
      if (result === null) break;
      if (header?.revision !== result.revision)
        header = { revision: result.revision, field: backend.headerOnly(result.revision) };
      batch.add([encodeLeaseResponse(header.field, id, result.ttlSeconds)]);
      count++;
    }
    batch.send(this.#exchange);

    this.#unanswered.splice(0, count);
    this.#isSendDue = false;
    this.#wake();
  }
}
