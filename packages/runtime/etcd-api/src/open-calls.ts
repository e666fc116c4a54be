import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { Outage, type Node, type Patience } from '@hypersync/host';
import { PendingCalls } from '@hypersync/network';
import type { Objection } from '@hypersync/network/server';
import { etcdError } from './errors.ts';
import type { Exchange } from './exchange.ts';

const CHECK_MS = 500;
/** For each reason why the node is not ready, the ms after which it counts as having no leader. etcd also waits 3 s. */
const NO_LEADER: Patience = {
  stalled: 0,
  behind: 5000,
  'no-quorum': 3000,
  waiting: 3000,
  'not-running': 3000,
  removed: 3000,
};
const DRAIN_POLL_MS = 10;

interface OpenCall {
  readonly exchange: Exchange;
  readonly hasToken: boolean;
  /** Whether the client's credentials still give it the same name and role. */
  readonly isStillValid: () => boolean;
  /** Whether the call may stay open for as long as the client likes. */
  readonly isLasting: boolean;
  readonly patience: Patience;
}

/**
 * Tracks a listener's open calls, and ends them if their client's access is revoked, the node stays unready or the
 * listener closes.
 */
export class OpenCalls {
  readonly #calls = new PendingCalls<OpenCall>();
  #lastId = 0;
  readonly #timer: NodeJS.Timeout;
  readonly #outage = new Outage();
  readonly #refused = new Map<Socket, Objection>();
  #isClosing = false;

  constructor(node: Pick<Node, 'unreadiness'>) {
    this.#timer = setInterval(() => {
      this.#outage.record(node.unreadiness, CHECK_MS);
      if (this.#hasNoLeader) for (const call of this.#each()) this.#endIfOverdue(call);
    }, CHECK_MS).unref();
  }

  /**
   * Tracks a call until the transport is done with it.
   * @throws If the call cannot be served now.
   */
  add(call: OpenCall): void {
    const { exchange } = call;
    if (this.#isClosing && call.isLasting) throw etcdError('stopped');
    if (this.#hasNoLeader && requiresLeader(exchange) && !(call.isLasting && this.#isStalled))
      throw etcdError('noLeader');
    const id = ++this.#lastId;
    this.#calls.set(id, call);
    exchange.call.onClose(() => this.#calls.take(id));
  }

  endRevoked(): void {
    for (const { exchange, isStillValid } of this.#each())
      if (!isStillValid()) exchange.fail(etcdError('invalidToken'));
  }

  /**
   * Ends the calls that rely on a connection's certificate. If the certificate is only outdated, short calls finish,
   * and clients resume lasting calls on a new connection. All connections that are refused in the same turn are handled
   * in one pass over the calls.
   */
  endRefused(socket: Socket, objection: Objection): void {
    if (this.#refused.set(socket, objection).size > 1) return;
    queueMicrotask(() => {
      for (const { exchange, hasToken, isLasting } of this.#each()) {
        const kind = hasToken ? undefined : this.#refused.get(exchange.call.connection.socket)?.kind;
        if (kind === 'revoked') exchange.fail(etcdError('invalidToken'));
        else if (kind === 'outdated' && isLasting) exchange.fail(etcdError('stopped'));
      }
      this.#refused.clear();
    });
  }

  /** Ends and refuses lasting calls, and waits at most `drainMs` for the short calls, which are still served. */
  async close(drainMs: number): Promise<void> {
    this.#isClosing = true;
    clearInterval(this.#timer);
    for (const { exchange, isLasting } of this.#each()) if (isLasting) exchange.fail(etcdError('stopped'));
    const until = performance.now() + drainMs;
    const isBusy = (): boolean => this.#each().some(({ isLasting }) => !isLasting);
    while (isBusy() && performance.now() < until) await sleep(DRAIN_POLL_MS);
  }

  get #hasNoLeader(): boolean {
    return this.#outage.reasonBeyond(NO_LEADER) !== null;
  }

  /**
   * Whether only this node is stalled. The other members then have a leader, so a stream that requires one should move
   * to them.
   */
  get #isStalled(): boolean {
    return this.#outage.reasonBeyond(NO_LEADER)?.kind === 'stalled';
  }

  /**
   * Ends a call that has waited too long for the node. The status matters: etcd's clients give up a watch after "no
   * leader", but resume it at another member after "server stopped".
   */
  #endIfOverdue({ exchange, isLasting, patience }: OpenCall): void {
    if (isLasting && requiresLeader(exchange) && !this.#isStalled) exchange.fail(etcdError('noLeader'));
    else if (this.#outage.reasonBeyond(patience) !== null) exchange.fail(etcdError(isLasting ? 'stopped' : 'timeout'));
  }

  *#each(): Generator<OpenCall> {
    for (const id of this.#calls.ids()) {
      const call = this.#calls.get(id);
      if (call !== undefined) yield call;
    }
  }
}

/** Whether the client set etcd's `WithRequireLeader` option. */
function requiresLeader({ call }: Exchange): boolean {
  return call.header('hasleader') === 'true';
}
