import { setTimeout as sleep } from 'node:timers/promises';
import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import type { AgentHost } from '../core/agent-host.ts';
import type { Directory } from './directory.ts';

/** The gateway stops serving this early, to allow for differences between its clock and those of the servers. */
const USABLE_SHARE_OF_TTL = 0.8;
const HEARTBEATS_PER_TTL = 6;
const CONFIRMATIONS_AT_ONCE = 128;

/**
 * A gateway's lease on all of its agents. When the lease lapses, other gateways may take the agents' IDs, so this one
 * accepts no messages until it has renewed the lease and confirmed each registration.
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

  constructor(host: AgentHost, directory: Directory, onError: (error: HyperSyncError) => void) {
    this.#host = host;
    this.#directory = directory;
    this.#onError = onError;
  }

  /** Identifies the current uninterrupted lease, or is null while the gateway must not serve its agents. */
  get term(): number | null {
    return this.#term === this.#confirmedTerm && performance.now() < this.#validUntil ? this.#term : null;
  }

  /** Takes the lease unless it is already held. A gateway without agents never needs one. */
  start(): Promise<void> {
    return (this.#started ??= this.#renew().then(
      () => {
        this.#confirmedTerm = this.#term;
        this.#heartbeats = this.#keepAlive();
      },
      (error: unknown) => {
        this.#started = null;
        throw error;
      },
    ));
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    if (this.#started === null) return;
    try {
      await this.#started;
      await this.#heartbeats;
      await this.#directory.leave(this.#host.id);
    } catch {
      // The lease then ends by expiry.
    }
  }

  async #renew(): Promise<void> {
    const sentAt = performance.now();
    await this.#directory.heartbeat(this.#host.id);
    if (performance.now() >= this.#validUntil) this.#term++;
    this.#validUntil = sentAt + this.#directory.presenceTtlMs * USABLE_SHARE_OF_TTL;
  }

  async #keepAlive(): Promise<void> {
    const { signal } = this.#stopped;
    while (!signal.aborted) {
      try {
        await sleep(this.#directory.presenceTtlMs / HEARTBEATS_PER_TTL, undefined, { signal });
        await this.#renew();
        if (this.#term !== this.#confirmedTerm && !this.#isConfirming) void this.#confirmAgents();
      } catch (thrown) {
        if (!signal.aborted) this.#onError(errorFrom(thrown));
      }
    }
  }

  /** Drops the agents that the gateway lost during a lapse. After a failure, the next heartbeat starts again. */
  async #confirmAgents(): Promise<void> {
    this.#isConfirming = true;
    const term = this.#term;
    const { agents, id: gateway } = this.#host;
    const remaining = agents.all();
    const confirm = async (): Promise<void> => {
      for (const { id } of remaining) {
        if ((await this.#directory.confirm(id, gateway)) || !agents.remove(id)) continue;
        const message = `Agent "${id}" was registered elsewhere or removed while this gateway was offline.`;
        this.#onError(new HyperSyncError(codes.agentRegistrationLost, message, { details: { id } }));
      }
    };
    const results = await Promise.allSettled(Array.from({ length: CONFIRMATIONS_AT_ONCE }, confirm));
    const failure = results.find((result) => result.status === 'rejected');
    if (failure === undefined) this.#confirmedTerm = term;
    else if (!this.#host.isClosed) this.#onError(errorFrom(failure.reason));
    this.#isConfirming = false;
  }
}
