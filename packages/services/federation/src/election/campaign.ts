import { errorFrom } from '@hypersync/base';
import type { Lock } from '@hypersync/client';
import type { DemotionReason } from '../role/role.ts';
import type { CandidateRegister } from './candidate-register.ts';
import type { Settings } from './settings.ts';
import { pause, untilAborted } from './waiting.ts';

/** How long an agent tries to revoke a lease. Otherwise the lease expires. */
export const RELEASE_TIMEOUT_MS = 2000;
/** The pause after a failed campaign. */
const RETRY_MS = 250;

/** One turn at the lock: waits for it, leads while it is valid, runs the demotion hooks and releases it. */
export class Campaign {
  /** Resolves when the agent has left the queue of the lock. It never rejects. */
  readonly done: Promise<void>;
  readonly #settings: Settings;
  readonly #onRoleChange: () => void;
  readonly #ending = new AbortController();
  #lock: Lock | undefined;

  constructor(register: CandidateRegister, settings: Settings, onRoleChange: () => void) {
    this.#settings = settings;
    this.#onRoleChange = onRoleChange;
    this.done = this.#run(register);
  }

  /** Whether this campaign has won, and its leadership has not ended yet. */
  get isLeading(): boolean {
    return this.#lock !== undefined && this.#settings.role.fencingToken() === this.#lock.fencingToken;
  }

  /** Leaves the queue, or resigns. The agent stops acting as the leader before this returns. */
  end(reason: DemotionReason): void {
    if (this.isLeading) this.#settings.role.setLeader(null, { reason });
    this.#ending.abort();
  }

  async #run(register: CandidateRegister): Promise<void> {
    const { signal } = this.#ending;
    try {
      const lock = await register.campaign(signal);
      if (!signal.aborted) await this.#lead(lock);
      await lock.release({ timeoutMs: RELEASE_TIMEOUT_MS }).catch((error: unknown) => {
        this.#settings.log('warn', 'Could not release the lease. It will expire.', { error: errorFrom(error).message });
      });
    } catch (error) {
      if (signal.aborted) return;
      this.#settings.log('warn', 'The campaign failed and will be retried.', { error: errorFrom(error).message });
      await pause(RETRY_MS, signal);
    }
  }

  async #lead(lock: Lock): Promise<void> {
    const { role, self } = this.#settings;
    const remainingMs = (): number => lock.remainingMs;
    this.#lock = lock;
    role.setLeader(self.nodeId, { address: self.address, fencingToken: lock.fencingToken, remainingMs });
    this.#onRoleChange();
    await untilAborted(AbortSignal.any([role.signal, lock.signal]));
    this.end('expired');
    this.#onRoleChange();
    // The lease is still being renewed, so a successor starts only after the hooks, unless the lease has been lost.
    await role.settled();
  }
}
