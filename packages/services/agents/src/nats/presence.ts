import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import type { AgentHost } from '../core/agent-host.ts';
import type { Directory } from './directory.ts';

/**
 * The share of the TTL after which the gateway stops serving, to allow for differences between its clock and the
 * servers' clocks.
 */
const USABLE_SHARE_OF_TTL = 0.8;
const HEARTBEATS_PER_TTL = 6;
/** The longest pause between heartbeats while the gateway waits to serve again. */
const RETRY_MS = 1000;
const CONFIRMATIONS_AT_ONCE = 128;

/**
 * A gateway's lease on all of its messaging agents. When the lease lapses, other gateways may take the agents' IDs, so
 * this gateway accepts no messages until it has renewed the lease and confirmed each registration. The lease also ends
 * when NATS loses the registry, and the gateway then registers its agents again. Another gateway may revoke the lease
 * while this one is disconnected, so after a reconnect it serves only once a heartbeat has shown whether one did.
 */
export class Presence {
  readonly #host: AgentHost;
  readonly #directory: Directory;
  readonly #onError: (error: HyperSyncError) => void;
  readonly #stopped = new AbortController();
  #started: Promise<void> | null = null;
  #heartbeats: Promise<void> | null = null;
  #validUntil = 0;
  #term = 0;
  #confirmedTerm = 0;
  #isConfirming = false;
  /**
   * The registry's ID at the last heartbeat, and the ID of the registry that is known to hold this gateway's
   * registrations.
   */
  #registryId: string | null = null;
  #confirmedRegistryId: string | null = null;
  #revocation: number | null = null;
  /** How often the connection has been lost or restored, now and when the last successful heartbeat was sent. */
  #generation = 0;
  #generationAtRenewal = 0;
  /** Aborted to end the pause before the next heartbeat. */
  #pause = new AbortController();

  constructor(host: AgentHost, directory: Directory) {
    this.#host = host;
    this.#directory = directory;
    this.#onError = host.settings.onError;
  }

  /** Identifies the current uninterrupted lease, or is null while the gateway must not serve its agents. */
  get term(): number | null {
    return this.#term === this.#confirmedTerm && this.#isRenewed ? this.#term : null;
  }

  /** Whether the gateway holds the lease, or has never needed one. */
  get isInForce(): boolean {
    return this.#heartbeats === null || this.term !== null;
  }

  get #isRenewed(): boolean {
    return this.#generation === this.#generationAtRenewal && performance.now() < this.#validUntil;
  }

  /** Takes the lease unless it is already held. A gateway without agents never needs one. */
  start(): Promise<void> {
    return (this.#started ??= this.#renew().then(
      () => {
        this.#confirmedTerm = this.#term;
        this.#confirmedRegistryId = this.#registryId;
        this.#heartbeats = this.#keepAlive();
      },
      (error: unknown) => {
        this.#started = null;
        throw error;
      },
    ));
  }

  /** Stops serving until the next heartbeat. Call it when the connection is lost. */
  suspend(): void {
    this.#generation++;
  }

  /** Sends the next heartbeat at once. Call it after a reconnect, because the server may have lost its streams. */
  renewSoon(): void {
    this.#generation++;
    this.#pause.abort();
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    this.#pause.abort();
    if (this.#started === null) return;
    try {
      await this.#started;
      await this.#heartbeats;
      await this.#directory.leave(this.#host.id);
    } catch {
      // Whatever has failed, the lease still ends when it expires.
    }
  }

  async #renew(): Promise<void> {
    const sentAt = performance.now();
    const generation = this.#generation;
    const { registryId, revocation } = await this.#directory.heartbeat(this.#host.id);
    if (generation !== this.#generation) return;
    const isRevoked = revocation !== null && revocation !== this.#revocation;
    if (performance.now() >= this.#validUntil || registryId !== this.#registryId || isRevoked) this.#term++;
    this.#revocation = revocation;
    this.#generationAtRenewal = generation;
    this.#registryId = registryId;
    this.#validUntil = sentAt + this.#directory.presenceTtlMs * USABLE_SHARE_OF_TTL;
  }

  async #keepAlive(): Promise<void> {
    const { signal } = this.#stopped;
    while (!signal.aborted) {
      const intervalMs = this.#directory.presenceTtlMs / HEARTBEATS_PER_TTL;
      const pauseMs = this.#isRenewed ? intervalMs : Math.min(intervalMs, RETRY_MS);
      // It rejects only when the pause is cut short.
      await sleep(pauseMs, undefined, { signal: this.#pause.signal }).catch(() => undefined);
      if (signal.aborted) return;
      this.#pause = new AbortController();
      const heartbeat = this.#beat();
      // A heartbeat from before a reconnect may never be answered, so the next one does not wait for its timeout.
      await Promise.race([heartbeat, once(this.#pause.signal, 'abort')]);
      if (signal.aborted) await heartbeat;
    }
  }

  async #beat(): Promise<void> {
    try {
      await this.#renew();
      if (this.#term !== this.#confirmedTerm && !this.#isConfirming) void this.#confirmAgents();
    } catch (thrown) {
      if (!this.#stopped.signal.aborted) this.#onError(errorFrom(thrown));
    }
  }

  /**
   * Drops the agents that the gateway lost during a lapse, and registers the remaining agents again if the registry was
   * lost. After a failure, the next heartbeat starts the confirmation again.
   */
  async #confirmAgents(): Promise<void> {
    this.#isConfirming = true;
    const term = this.#term;
    const registryId = this.#registryId;
    const isRegistryNew = registryId !== this.#confirmedRegistryId;
    const { agents, id: gateway } = this.#host;
    const remaining = agents.all();
    const confirm = async (): Promise<void> => {
      for (const { id, profile } of remaining) {
        const isOwn = await this.#directory.confirm(id, gateway, isRegistryNew ? profile : null);
        // An agent that was unregistered meanwhile must not stay in the registry.
        if (isOwn && agents.get(id) === undefined && !this.#stopped.signal.aborted)
          await this.#directory.release(id, gateway);
        if (isOwn || agents.get(id) === undefined) continue;
        void this.#host.remove(id);
        const message = `Agent "${id}" was registered elsewhere or removed while this gateway was offline.`;
        this.#onError(new HyperSyncError(codes.agentRegistrationLost, message, { details: { id } }));
      }
    };
    const results = await Promise.allSettled(Array.from({ length: CONFIRMATIONS_AT_ONCE }, confirm));
    const failure = results.find((result) => result.status === 'rejected');
    if (failure === undefined) {
      this.#confirmedTerm = term;
      this.#confirmedRegistryId = registryId;
    } else if (!this.#stopped.signal.aborted) this.#onError(errorFrom(failure.reason));
    this.#isConfirming = false;
  }
}
