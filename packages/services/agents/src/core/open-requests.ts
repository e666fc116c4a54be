import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { checkInteger, MAX_TIMEOUT_MS } from './checks.ts';
import { gatewayClosed, handlerFailed } from './errors.ts';
import type { Outcome } from './delivery.ts';

interface OpenRequest {
  readonly to: string;
  readonly timer: NodeJS.Timeout;
  readonly resolve: (reply: Uint8Array) => void;
  readonly reject: (error: unknown) => void;
}

/** The requests of a gateway that wait for a reply. */
export class OpenRequests {
  readonly #open = new Map<number, OpenRequest>();
  #lastId = 0;
  timeouts = 0;

  get size(): number {
    return this.#open.size;
  }

  /** Opens a request, passes its ID and its deadline to `send`, and resolves to the reply. */
  run(to: string, timeoutMs: number, send: (id: number, deadline: number) => Promise<unknown>): Promise<Uint8Array> {
    checkInteger(timeoutMs, 'The timeout in ms', 1, MAX_TIMEOUT_MS);
    if (this.#open.size >= LIMITS.gatewayOpenCalls)
      throw new HyperSyncError(codes.agentQueueFull, `${LIMITS.gatewayOpenCalls} requests already wait for a reply.`);
    const id = ++this.#lastId;
    const deadline = performance.now() + timeoutMs;
    return new Promise((resolve, reject) => {
      // A timer can fire up to 1 ms early, and a handler must not start after its caller was told of the timeout.
      const timer = setTimeout(() => {
        this.timeouts++;
        const message = `Agent "${to}" did not reply within ${timeoutMs} ms.`;
        this.#take(id)?.reject(new HyperSyncError(codes.agentOutcomeUnknown, message));
      }, timeoutMs + 1);
      this.#open.set(id, { to, timer, resolve, reject });
      send(id, deadline).catch((error: unknown) => this.#take(id)?.reject(error));
    });
  }

  /** Completes a request with its reply, or with the reason why its handler failed. A late outcome is ignored. */
  settle(id: number, outcome: Outcome): void {
    const request = this.#take(id);
    if (outcome.kind === 'failure') request?.reject(handlerFailed(request.to, outcome.reason));
    else request?.resolve(outcome.payload);
  }

  close(): void {
    for (const id of this.#open.keys()) this.#take(id)!.reject(gatewayClosed());
  }

  #take(id: number): OpenRequest | undefined {
    const request = this.#open.get(id);
    this.#open.delete(id);
    clearTimeout(request?.timer);
    return request;
  }
}
