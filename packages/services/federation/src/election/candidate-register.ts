import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import { compare, op, type Client, type Entry, type Lease, type Lock } from '@hypersync/client';
import { abortable } from '@hypersync/client/abort';
import { isTransient } from '@hypersync/client/retry';
import type { Peer } from './election.ts';
import type { Settings } from './settings.ts';
import { pause } from './waiting.ts';

const onWatchFailed = bestEffortErrorHandler('Watching the election');

/** What an agent publishes about itself, both as a candidate and in the queue of the lock. */
export interface Registration extends Peer {
  readonly instanceId: string;
  readonly ttlSeconds: number;
}

/** A place in the queue of the lock. */
export interface Contender {
  readonly fencingToken: number;
  /** Undefined if the value was not written by an agent. */
  readonly agent: Registration | undefined;
}

/** The keys of an environment at one revision. */
export interface ElectionView {
  readonly revision: number;
  readonly candidates: readonly Registration[];
  /** The leader, followed by those that wait for the lock. */
  readonly queue: readonly Contender[];
  /** Whether another process is asking for this agent's node ID. */
  readonly isChallenged: boolean;
}

/** The pause after a failed read or watch. */
const RETRY_MS = 200;
/** How long a watch is trusted before the keys are read again. */
const RECHECK_MS = 10_000;

/**
 * The keys of one environment under `federation/<environment>/`, each attached to a lease of its agent:
 * `candidates/<node ID>`, the lock `leader/<lease ID>`, and `claims/<node ID>/<instance ID>` for a node ID in use.
 */
export class CandidateRegister {
  readonly self: Registration;
  readonly #client: Client;
  readonly #settings: Settings;
  readonly #prefix: string;
  readonly #key: string;
  readonly #claims: string;

  constructor(client: Client, settings: Settings, ttlSeconds: number) {
    this.self = { ...settings.self, instanceId: settings.instanceId, ttlSeconds };
    this.#client = client;
    this.#settings = settings;
    this.#prefix = `federation/${encodeURIComponent(settings.environment)}/`;
    this.#key = `${this.#prefix}candidates/${encodeURIComponent(this.self.nodeId)}`;
    this.#claims = `${this.#prefix}claims/${encodeURIComponent(this.self.nodeId)}/`;
  }

  /**
   * Registers this agent under `lease`. If the node ID is taken, it leaves a claim and waits. A running agent deletes
   * the claim, and the registration of a dead one expires, so a duplicate is told from a restart without a timeout.
   * @throws HS-2521 if a running agent has the node ID.
   */
  async join(lease: Lease, signal: AbortSignal): Promise<void> {
    const claim = this.#claims + this.self.instanceId;
    const register = this.#client.kv
      .txn()
      .if(compare.createRevision(this.#key, '=', 0))
      .success(op.put(this.#key, this.self, { lease }), op.delete(claim));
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

  /** Tells the processes that ask for this agent's node ID that it is in use. */
  async refuseClaims(signal: AbortSignal): Promise<void> {
    this.#settings.log('warn', 'Refused another process with this node ID.');
    await this.#persist(() => this.#client.kv.delete({ prefix: this.#claims }), signal);
  }

  /** Waits for the lock. Aborting `signal` leaves the queue. */
  campaign(signal: AbortSignal): Promise<Lock> {
    const { ttlSeconds } = this.self;
    return this.#client.election(`${this.#prefix}leader`).campaign(this.self, { ttlSeconds, signal });
  }

  async read(signal: AbortSignal): Promise<ElectionView> {
    const { entries, revision } = await this.#persist(() => this.#client.kv.list({ prefix: this.#prefix }), signal);
    const under = (prefix: string): Entry[] =>
      entries.filter(({ key, lease }) => lease !== 0 && key.text().startsWith(prefix));
    const queue = under(`${this.#prefix}leader/`)
      .map((entry) => ({ fencingToken: entry.createRevision, agent: registrationIn(entry) }))
      .sort((a, b) => a.fencingToken - b.fencingToken);
    const candidates = under(`${this.#prefix}candidates/`).flatMap((entry) => registrationIn(entry) ?? []);
    return { revision, candidates, queue, isChallenged: under(this.#claims).length > 0 };
  }

  /** Resolves when a key may have changed after `revision`, `waitMs` has passed, or `signal` aborts. */
  async changed(revision: number, signal: AbortSignal, waitMs = RECHECK_MS): Promise<void> {
    const watch = this.#client.kv.watch({ prefix: this.#prefix }, { revision: revision + 1, signal });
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

  #duplicate(): HyperSyncError {
    const { environment } = this.#settings;
    const message = `Another running agent of environment "${environment}" has the node ID "${this.self.nodeId}".`;
    return new HyperSyncError(codes.duplicateCandidate, message);
  }
}

function ignoreExpired(error: unknown): void {
  if (errorFrom(error).code !== codes.leaseNotFound) throw error;
}

/** Decodes an agent's value. Any client of the cluster can write these keys, so anything else is ignored. */
function registrationIn({ value }: Entry): Registration | undefined {
  try {
    const { nodeId, instanceId, address, preferred, priority, epoch, ttlSeconds } = value.json() as Registration;
    const isValid =
      [nodeId, instanceId, address ?? ''].every((text) => typeof text === 'string') &&
      [priority, epoch, ttlSeconds].every(Number.isFinite) &&
      typeof preferred === 'boolean';
    return isValid ? { nodeId, instanceId, address, preferred, priority, epoch, ttlSeconds } : undefined;
  } catch {
    return undefined;
  }
}
