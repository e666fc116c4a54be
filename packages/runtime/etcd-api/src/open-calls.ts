import { setTimeout as sleep } from 'node:timers/promises';
import type { Node } from '@hypersync/host';
import { etcdError } from './errors.ts';
import type { Exchange } from './exchange.ts';

const CHECK_MS = 500;
/** Consecutive checks without a quorum after which the node counts as having no leader. etcd also waits 3 s. */
const MAX_FAILED_CHECKS = 6;
const DRAIN_POLL_MS = 10;

interface OpenCall {
  /** Whether the client's credentials still give it the same name and role. */
  readonly isStillValid: () => boolean;
  /** Whether the call may stay open for as long as the client likes. */
  readonly isLasting: boolean;
}

/** The calls of a listener, which it ends if their client's access is revoked, the quorum is lost or it closes. */
export class OpenCalls {
  readonly #calls = new Map<Exchange, OpenCall>();
  readonly #timer: NodeJS.Timeout;
  #failedChecks = 0;
  #isClosing = false;

  constructor(node: Pick<Node, 'isReady'>) {
    this.#timer = setInterval(() => {
      this.#failedChecks = node.isReady ? 0 : this.#failedChecks + 1;
      if (this.#failedChecks < MAX_FAILED_CHECKS) return;
      for (const [exchange, { isLasting }] of this.#calls)
        if (isLasting && requiresLeader(exchange)) exchange.fail(etcdError('noLeader'));
    }, CHECK_MS).unref();
  }

  /** @throws If the call cannot be served now. */
  add(exchange: Exchange, call: OpenCall): void {
    if (this.#isClosing) throw etcdError('stopped');
    if (this.#failedChecks >= MAX_FAILED_CHECKS && requiresLeader(exchange)) throw etcdError('noLeader');
    this.#calls.set(exchange, call);
  }

  readonly remove = (exchange: Exchange): void => void this.#calls.delete(exchange);

  endRevoked(): void {
    for (const [exchange, { isStillValid }] of this.#calls)
      if (!isStillValid()) exchange.fail(etcdError('invalidToken'));
  }

  /** Refuses new calls, ends the lasting ones, and waits at most `drainMs` for the other calls. */
  async close(drainMs: number): Promise<void> {
    this.#isClosing = true;
    clearInterval(this.#timer);
    for (const [exchange, { isLasting }] of this.#calls) if (isLasting) exchange.fail(etcdError('stopped'));
    const until = performance.now() + drainMs;
    while (this.#calls.size > 0 && performance.now() < until) await sleep(DRAIN_POLL_MS);
  }
}

/** Whether the client set etcd's `WithRequireLeader` option. */
function requiresLeader({ call }: Exchange): boolean {
  return call.header('hasleader') === 'true';
}
