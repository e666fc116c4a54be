import { codes } from '@hypersync/base';
import { MessageBatch } from './message-batch.ts';
import { encodeLeaseResponse } from './small-responses.ts';
import { hasCode } from '../errors.ts';
import type { Exchange } from '../exchange.ts';
import { LeaseIdSchema } from '../generated/rpc_pb.ts';
import { eachRequest } from '../methods.ts';

/** The most lease renewals of one stream that may be in progress at the same time. */
const RENEWALS_IN_FLIGHT = 256;

interface LeaseRenewal {
  readonly id: bigint;
  /** Null until the renewal is decided. The TTL is 0 if the lease does not exist, as in etcd's response. */
  result: { readonly revision: number; readonly ttlSeconds: number } | null;
}

/**
 * Serves one `LeaseKeepAlive` stream. A client renews all its leases on one stream, and they would expire if each
 * renewal waited for the previous one, so renewals run concurrently. They are answered in order, and the answers to
 * renewals that were decided together leave in one write.
 */
export class KeepAliveStream {
  readonly #exchange: Exchange;
  readonly #unanswered: LeaseRenewal[] = [];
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

  async #renew(renewal: LeaseRenewal, release: () => void): Promise<void> {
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
