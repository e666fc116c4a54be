import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import { compare, op, type Client, type Lease, type Lock } from '@hypersync/client';
import { abortable } from '@hypersync/client/abort';
import { isTransient } from '@hypersync/client/retry';
import {
  readElection,
  registrationIn,
  type CandidateState,
  type ElectionView,
  type Registration,
  type Switchover,
} from './cluster/election-view.ts';
import { keysOf, type EnvironmentKeys } from './cluster/keys.ts';
import type { Settings } from './settings.ts';
import { pause } from '../protocol/waiting.ts';

const onWatchFailed = bestEffortErrorHandler('Watching the election');

/** The pause after a failed read or watch. */
const RETRY_MS = 200;
/** How long a watch is trusted before the keys are read again. */
const RECHECK_MS = 10_000;

/**
 * A federation agent's access to the keys of the election. Each key that the agent writes is attached to one of its
 * leases.
 */
export class CandidateRegister {
  readonly self: Registration;
  readonly #client: Client;
  readonly #settings: Settings;
  readonly #keys: EnvironmentKeys;
  readonly #key: string;
  readonly #claims: string;

  constructor(client: Client, settings: Settings, ttlSeconds: number) {
    this.self = { ...settings.self, instanceId: settings.instanceId, ttlSeconds };
    this.#client = client;
    this.#settings = settings;
    this.#keys = keysOf(settings.environment);
    this.#key = this.#keys.candidates + encodeURIComponent(this.self.nodeId);
    this.#claims = `${this.#keys.claims}${encodeURIComponent(this.self.nodeId)}/`;
  }

  /**
   * Registers this agent under `lease`. If the node ID is taken, the agent writes a claim and waits. A holder that is
   * running deletes the claim, while the registration of a dead holder expires. That tells a duplicate from a restart
   * without a timeout.
   * @throws HS-2521 if a running agent has the node ID.
   */
  async join(state: CandidateState, lease: Lease, signal: AbortSignal): Promise<void> {
    const claim = this.#claims + this.self.instanceId;
    const register = this.#client.kv
      .txn()
      // A key without a lease, which a restore can leave, belongs to no running agent.
      .if(compare.lease(this.#key, '=', 0))
      .success(op.put(this.#key, { ...this.self, ...state }, { lease }), op.delete(claim));
    for (let hasClaimed = false; ; hasClaimed = true) {
      const attempt = register.failure(op.get(this.#key), hasClaimed ? op.get(claim) : op.put(claim, '', { lease }));
      const { succeeded, results, revision } = await abortable(attempt.commit(), signal);
      if (succeeded) return;
      const [holder, ownClaim] = results.map((result) => (result.type === 'range' ? result.entries[0] : undefined));
      if (registrationIn(holder!)?.instanceId === this.self.instanceId) {
        await abortable(this.#client.leases.revoke(holder!.lease).catch(ignoreExpired), signal);
        continue;
      }
      lease.signal.throwIfAborted();
      if (hasClaimed && ownClaim === undefined) throw this.#duplicate();
      if (!hasClaimed)
        this.#settings.log('warn', 'The cluster knows another process with this node ID. Waiting for it.');
      await this.changed(revision, signal);
    }
  }

  /** Replaces the state in this agent's registration, unless the registration has ended. */
  async publish(state: CandidateState, lease: Lease, signal: AbortSignal): Promise<void> {
    const update = this.#client.kv
      .txn()
      .if(compare.lease(this.#key, '=', lease.id))
      .success(op.put(this.#key, { ...this.self, ...state }, { lease }));
    const { succeeded } = await this.#persist(() => update.commit(), signal);
    if (!succeeded) throw this.#deleted();
  }

  /**
   * Returns this agent's registration.
   * @throws HS-2403 if the agent is no longer registered.
   */
  registrationIn({ candidates }: ElectionView): Registration {
    const own = candidates.find(({ instanceId }) => instanceId === this.self.instanceId);
    if (own === undefined) throw this.#deleted();
    return own;
  }

  /** Tells the operator who asked for a switchover that this agent now leads. */
  async completeSwitchover(switchover: Switchover, signal: AbortSignal): Promise<void> {
    const key = this.#keys.switchover;
    const removal = this.#client.kv
      .txn()
      .if(compare.value(key, '=', switchover))
      .success(op.delete(key));
    await this.#persist(() => removal.commit(), signal);
  }

  /** Tells the processes that ask for this agent's node ID, if there are any, that it is in use. */
  async refuseClaims({ claims }: ElectionView, signal: AbortSignal): Promise<void> {
    if (!claims.some((key) => key.startsWith(this.#claims))) return;
    this.#settings.log('warn', 'Refused another process with this node ID.');
    await this.#persist(() => this.#client.kv.delete({ prefix: this.#claims }), signal);
  }

  /** Waits for the lock. Aborting `signal` leaves the queue. */
  campaign(signal: AbortSignal, onDelay: (ms: number, lease: number) => void): Promise<Lock> {
    const { ttlSeconds } = this.self;
    return this.#client.election(this.#keys.lock).campaign(this.self, { ttlSeconds, signal, onDelay });
  }

  read(signal: AbortSignal): Promise<ElectionView> {
    return this.#persist(() => readElection(this.#client, this.#keys), signal);
  }

  /** Resolves when a key may have changed after `revision`, `waitMs` has passed, or `signal` aborts. */
  async changed(revision: number, signal: AbortSignal, waitMs = RECHECK_MS): Promise<void> {
    const watch = this.#client.kv.watch(this.#keys.election, { revision: revision + 1, signal });
    const timer = setTimeout(() => void watch.return?.(), Math.min(waitMs, RECHECK_MS));
    try {
      for await (const { changes } of watch) if (changes.length > 0) return;
    } catch (thrown) {
      if (!signal.aborted) onWatchFailed(thrown);
      await pause(RETRY_MS, signal);
    } finally {
      clearTimeout(timer);
    }
  }

  /** Repeats a call through an outage of the cluster, which must not end a leadership whose lease is still valid. */
  async #persist<T>(call: () => Promise<T>, signal: AbortSignal): Promise<T> {
    for (;;) {
      signal.throwIfAborted();
      try {
        return await abortable(call(), signal);
      } catch (error) {
        if (!isTransient(error)) throw error;
        await pause(RETRY_MS, signal);
      }
    }
  }

  #deleted(): HyperSyncError {
    return new HyperSyncError(codes.leaseNotFound, `The registration of agent "${this.self.nodeId}" was deleted.`);
  }

  #duplicate(): HyperSyncError {
    const { environment } = this.#settings;
    const message = `Another running agent of environment "${environment}" has the node ID "${this.self.nodeId}".`;
    return new HyperSyncError(codes.duplicateCandidate, message);
  }
}

function ignoreExpired(error: unknown): void {
  if (errorFrom(error).code !== codes.leaseNotFound) throw error;
}
