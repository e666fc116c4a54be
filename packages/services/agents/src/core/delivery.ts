import { codes, HyperSyncError } from '@hypersync/base';
import type { Envelope } from './checks.ts';
import type { AgentMessage } from './types.ts';

/** The handler's reply to a request, or the reason why the handler failed. */
export type Outcome =
  | { readonly kind: 'reply'; readonly payload: Uint8Array }
  | { readonly kind: 'failure'; readonly reason: string };

/** The party that waits for the outcome of a request. */
export interface Caller {
  /** When it stops waiting, by this process's `performance.now()`. A gateway of 0.5.0 does not say. */
  readonly deadline: number | null;
  readonly respond: (outcome: Outcome) => void;
}

/** A message in a mailbox. A request has a caller. */
export class Delivery {
  readonly message: AgentMessage;
  readonly caller: Caller | undefined;
  #controller: AbortController | undefined;
  #timer: NodeJS.Timeout | undefined;
  #isFinished = false;

  constructor(envelope: Envelope, group: string | null, caller?: Caller) {
    this.caller = caller;
    this.message = new Message(envelope, group, this);
  }

  get isExpired(): boolean {
    const deadline = this.caller?.deadline ?? null;
    return deadline !== null && performance.now() >= deadline;
  }

  /** Whether the handler has been told to stop. */
  get isAborted(): boolean {
    return this.#controller?.signal.aborted === true;
  }

  /** The handler's signal. It is created on first use, because that costs more than the rest of a delivery. */
  get signal(): AbortSignal {
    if (this.#controller !== undefined) return this.#controller.signal;
    this.#controller = new AbortController();
    const deadline = this.caller?.deadline ?? null;
    if (deadline !== null && !this.#isFinished) {
      const message = `The request to agent "${this.message.to}" has timed out.`;
      const expire = (): void => this.abort(new HyperSyncError(codes.agentOutcomeUnknown, message));
      if (this.isExpired) expire();
      else this.#timer = setTimeout(expire, deadline - performance.now());
    }
    return this.#controller.signal;
  }

  abort(reason: HyperSyncError): void {
    this.finish();
    (this.#controller ??= new AbortController()).abort(reason);
  }

  finish(): void {
    this.#isFinished = true;
    clearTimeout(this.#timer);
  }
}

/** What a handler sees of a delivery. Its own properties are plain data, so it can be cloned or logged. */
class Message implements AgentMessage {
  readonly kind: AgentMessage['kind'];
  readonly to: string;
  readonly from: string | null;
  readonly group: string | null;
  readonly payload: Uint8Array;
  readonly #delivery: Delivery;

  constructor({ to, from, payload }: Envelope, group: string | null, delivery: Delivery) {
    const directKind = delivery.caller === undefined ? 'direct' : 'request';
    this.kind = group === null ? directKind : 'group';
    this.to = to;
    this.from = from;
    this.group = group;
    this.payload = payload;
    this.#delivery = delivery;
  }

  get signal(): AbortSignal {
    return this.#delivery.signal;
  }
}
