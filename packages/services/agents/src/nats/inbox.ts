import { errorFrom } from '@hypersync/base';
import type { AgentHost } from '../core/agent-host.ts';
import type { Outcome } from '../core/delivery.ts';
import { decodeBatch, type Result, type WireMessage } from './batch.ts';
import type { Presence } from './presence.ts';
import type { Router } from './router.ts';

const REMEMBERED_SENDERS = 10_000;

/** Hands the batches from other gateways to this gateway's messaging agents and open requests. */
export class Inbox {
  readonly #host: AgentHost;
  readonly #presence: Presence;
  readonly #router: Router;
  /** The last sequence number of each sender, least recently heard first. */
  readonly #sequences = new Map<string, number>();

  constructor(host: AgentHost, presence: Presence, router: Router) {
    this.#host = host;
    this.#presence = presence;
    this.#router = router;
  }

  /**
   * Delivers a batch and returns its results. Throws if the batch is malformed, or arrives after a later batch of its
   * sender.
   */
  receive(bytes: Uint8Array): Result[] {
    const { gateway, sequence, messages } = decodeBatch(bytes);
    if (sequence <= (this.#sequences.get(gateway) ?? 0)) throw new RangeError('the batch is out of order');
    this.#sequences.delete(gateway);
    this.#sequences.set(gateway, sequence);
    if (this.#sequences.size > REMEMBERED_SENDERS) this.#sequences.delete(this.#sequences.keys().next().value!);
    const isServing = this.#presence.term !== null;
    return messages.map((message) => this.#accept(gateway, message, isServing));
  }

  #accept(sender: string, message: WireMessage, isServing: boolean): Result {
    const { kind, to, requestId, payload, deadline = null } = message;
    if (kind === 'reply' || kind === 'failure') {
      const outcome = kind === 'reply' ? { kind, payload } : { kind, reason: Buffer.from(payload).toString() };
      this.#host.requests.settle(requestId, outcome);
      return 'accepted';
    }
    if (!isServing) return 'absent';
    if (kind === 'group') return this.#host.deliverToGroup(message, sender);
    if (kind === 'direct') return this.#host.deliver(message, sender);
    const respond = (outcome: Outcome): void => {
      const reply = outcome.kind === 'reply' ? outcome : { kind: outcome.kind, payload: Buffer.from(outcome.reason) };
      this.#router
        .toGateway(sender, { ...reply, to: sender, from: to, requestId })
        .catch((thrown: unknown) => this.#host.settings.onError(errorFrom(thrown)));
    };
    return this.#host.deliver(message, sender, { deadline, respond });
  }
}
