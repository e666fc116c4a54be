import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import type { Log } from '../protocol/log.ts';
import type { Role } from '../role/role.ts';
import { claimFence } from './engine/fence.ts';
import { finalNameOf, type Owner } from './engine/labels.ts';
import type { EngineMonitor } from './engine/monitor.ts';
import type { FailureLog } from './failure-log.ts';
import type { KeyedQueue } from './keyed-queue.ts';
import { ownContainers } from './lifecycle/inspect.ts';
import type { Claim } from './lifecycle/leadership.ts';
import { namesToRecover, recover } from './lifecycle/recover.ts';
import type { Rescuer } from './lifecycle/rescuer.ts';
import { ensureStopped } from './lifecycle/stop.ts';
import { pause } from '../protocol/waiting.ts';

/** The parts and settings of the handover that a former leader uses. */
export interface FormerLeaderContext {
  readonly role: Role;
  readonly monitor: EngineMonitor;
  readonly queue: KeyedQueue;
  readonly rescuer: Rescuer;
  readonly failures: FailureLog;
  readonly onDemotion: 'release' | 'drain';
  readonly drainMs: number;
  readonly stopSeconds: number;
  readonly log: Log;
}

/**
 * How long a restarted agent postpones its drain while it knows of no leader, because it may be about to lead again.
 */
const ELECTION_WAIT_MS = 60_000;

/**
 * The work of a witness that was the last leader on its engine: it completes or undoes interrupted deploys, and stops
 * the containers if it is configured to drain.
 */
export class FormerLeader {
  readonly #owner: Owner;
  readonly #context: FormerLeaderContext;
  /** Aborts when nothing is left to do. */
  readonly #ended = new AbortController();
  /** When the drain delay begins at the latest, on the monotonic clock. */
  readonly #electionDeadline: number;
  #drainDelay: Promise<void> | null = null;
  #isDrainDue = false;
  #pass: Promise<void> | null = null;

  constructor(owner: Owner, cause: 'demotion' | 'restart', context: FormerLeaderContext) {
    this.#owner = owner;
    this.#context = context;
    this.#electionDeadline = cause === 'restart' ? performance.now() + ELECTION_WAIT_MS : 0;
    if (cause === 'demotion' && context.onDemotion === 'release')
      context.log('info', 'Released the containers, which keep running.', { fencingToken: owner.token });
  }

  /** Does the work that is due, or waits for the pass that is already doing it. It never rejects. */
  async proceed(): Promise<void> {
    const { role, onDemotion, monitor, failures } = this.#context;
    if (this.#ended.signal.aborted) return;
    const isReplaced = role.leaderId() !== null || performance.now() >= this.#electionDeadline;
    if (onDemotion === 'drain' && isReplaced) this.#drainDelay ??= this.#drainAfterDelay();
    if (!monitor.isAvailable) return;
    this.#pass ??= failures
      .attempt(() => this.#makePass())
      .then(() => {
        this.#pass = null;
      });
    await this.#pass;
  }

  /** Waits for a pending drain, and makes a last attempt at whatever has failed. */
  async finish(): Promise<void> {
    await this.#drainDelay;
    await this.#pass;
    await this.proceed();
  }

  /** Abandons the remaining work, because the agent leads again. */
  cancel(): void {
    this.#ended.abort(new HyperSyncError(codes.staleFencingToken, `Agent "${this.#owner.nodeId}" leads again.`));
  }

  async #drainAfterDelay(): Promise<void> {
    const { drainMs, log } = this.#context;
    log('info', 'Draining the containers.', { drainMs });
    await pause(drainMs, this.#ended.signal);
    this.#isDrainDue = !this.#ended.signal.aborted;
    await this.#pass;
    await this.proceed();
  }

  async #makePass(): Promise<void> {
    const { onDemotion, monitor, log } = this.#context;
    const isDraining = this.#isDrainDue;
    try {
      const claim = await this.#connect();
      const containers = await ownContainers(claim);
      const names = isDraining ? new Set(containers.map(finalNameOf)) : await namesToRecover(claim, containers);
      const outcomes = await Promise.allSettled([...names].map((name) => this.#settle(claim, name, isDraining)));
      for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
      if (names.size > 0) await monitor.check();
      if (isDraining || onDemotion === 'release') this.#ended.abort();
    } catch (thrown) {
      const { code, message: reason } = errorFrom(thrown);
      if (code !== codes.staleFencingToken) throw thrown;
      if (!this.#ended.signal.aborted) log('info', 'Left the containers to a newer leader.', { reason });
      this.#ended.abort();
    }
  }

  #settle(claim: Claim, name: string, isDraining: boolean): Promise<void> {
    const { queue, rescuer, log } = this.#context;
    return queue.run(name, async () => {
      await claimFence(claim.engine.guardedBy(null), claim.owner);
      if (!isDraining) await recover(claim, name, 'deploys');
      else if (await ensureStopped(claim, name, 'drain'))
        log('info', 'Stopped a drained container.', { container: name });
      rescuer.cancel(name);
    });
  }

  async #connect(): Promise<Claim> {
    const { role, monitor, stopSeconds, log } = this.#context;
    const { signal } = this.#ended;
    const engine = await monitor.connect();
    const prepare = (): Promise<void> => claimFence(engine, this.#owner);
    const confirm = (): void => {
      if (role.amLeader()) this.cancel();
      signal.throwIfAborted();
    };
    return { owner: this.#owner, engine: engine.guardedBy({ prepare, confirm }), stopSeconds, signal, log };
  }
}
