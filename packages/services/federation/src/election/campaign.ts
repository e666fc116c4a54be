import { errorFrom } from '@hypersync/base';
import type { Lock } from '@hypersync/client';
import type { HistoryEntry } from '../protocol/messages.ts';
import type { DemotionReason } from '../role/role.ts';
import type { CandidateRegister } from './candidate-register.ts';
import type { LeaderHistory } from './cluster/leader-history.ts';
import type { Settings } from './settings.ts';
import { pause, untilAborted, waitAtMost } from '../protocol/waiting.ts';

/** How long a federation agent tries to revoke a lease before it leaves the lease to expire. */
export const RELEASE_TIMEOUT_MS = 2000;
/** The pause after a failed campaign. */
const RETRY_MS = 250;

const HISTORY_REASONS: Readonly<Record<DemotionReason, HistoryEntry['reason']>> = {
  stopped: 'leader-left',
  resigned: 'leader-resigned',
  expired: 'leader-stale',
  replaced: 'leader-resigned',
};

/** What a campaign uses, and how it notifies its election. */
export interface CampaignDeps {
  readonly register: CandidateRegister;
  readonly history: LeaderHistory;
  readonly settings: Settings;
  /** Called when the role or `isWaiting` has changed. */
  readonly onChange: () => void;
  /** Called when the application has given up the leadership through its role. */
  readonly onResigned: (fencingToken: number) => void;
}

/**
 * One attempt to lead. The agent waits for the lock, leads while the lock is valid, runs the demotion hooks and
 * releases the lock.
 */
export class Campaign {
  /** Resolves when the agent has left the queue of the lock. It never rejects. */
  readonly done: Promise<void>;
  /** Whether a switchover has chosen this leadership. */
  isChosen = false;
  readonly #deps: CampaignDeps;
  readonly #ending = new AbortController();
  #lock: Lock | undefined;
  #wasDelayed = false;
  /** Why the election has ended the leadership, if it has. */
  #cause: HistoryEntry['reason'] | undefined;

  constructor(deps: CampaignDeps) {
    this.#deps = deps;
    this.done = this.#run();
  }

  /** Whether this campaign has won, and its leadership has not ended yet. */
  get isLeading(): boolean {
    return this.#lock !== undefined && this.#deps.settings.role.fencingToken() === this.#lock.fencingToken;
  }

  /** Whether this agent is first in the queue, but an earlier leader may still be acting. */
  get isWaiting(): boolean {
    return this.#wasDelayed && this.#lock === undefined;
  }

  /** Leaves the queue, or resigns. The agent stops acting as the leader before this returns. */
  end(reason: DemotionReason, cause = HISTORY_REASONS[reason]): void {
    if (this.isLeading) {
      this.#cause = cause;
      this.#deps.settings.role.setLeader(null, { reason });
    }
    this.#ending.abort();
  }

  async #run(): Promise<void> {
    const { register, settings } = this.#deps;
    const { signal } = this.#ending;
    try {
      const lock = await register.campaign(signal, (waitMs, lease) => this.#onDelay(waitMs, lease));
      if (!signal.aborted) await this.#lead(lock);
      await lock.release({ timeoutMs: RELEASE_TIMEOUT_MS }).catch((error: unknown) => {
        settings.log('warn', 'Could not release the lease. It will expire.', { error: errorFrom(error).message });
      });
    } catch (error) {
      if (signal.aborted) return;
      settings.log('warn', 'The campaign failed and will be retried.', { error: errorFrom(error).message });
      await pause(RETRY_MS, signal);
    }
  }

  #onDelay(waitMs: number, lease: number): void {
    const fields = { waitMs: Math.ceil(waitMs), lease };
    if (!this.#wasDelayed)
      this.#deps.settings.log('warn', 'Waiting until the previous leader must have stopped.', fields);
    this.#wasDelayed = true;
    this.#deps.onChange();
  }

  async #lead(lock: Lock): Promise<void> {
    const { settings, history, onChange, onResigned } = this.#deps;
    const { role, self } = settings;
    const { fencingToken } = lock;
    const removeHook = role.onDemote(({ reason }) => {
      if (reason === 'resigned' && this.#cause === undefined) onResigned(fencingToken);
      this.#cause ??= HISTORY_REASONS[reason];
    });
    this.#lock = lock;
    role.setLeader(self.nodeId, {
      address: self.address,
      fencingToken,
      remainingMs: () => lock.remainingMs,
      renewsUntilSettled: true,
    });
    onChange();
    const started = this.#record(history.recordStart(lock, self.nodeId));
    await untilAborted(AbortSignal.any([role.signal, lock.signal]));
    this.end('expired');
    onChange();
    // The lease is still being renewed, so a successor starts only after the hooks, unless the lease has been lost.
    await role.settled();
    removeHook();
    if (lock.signal.aborted) return;
    const ended = started.then(() => this.#record(history.recordEnd(lock, self.nodeId, this.#cause ?? 'leader-stale')));
    await waitAtMost(RELEASE_TIMEOUT_MS, ended);
  }

  /** The history only informs operators, so a failure to write it changes no role. */
  #record(write: Promise<void>): Promise<void> {
    return write.catch((error: unknown) => {
      this.#deps.settings.log('warn', 'Could not record a leader change.', { error: errorFrom(error).message });
    });
  }
}
