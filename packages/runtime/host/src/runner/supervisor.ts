import { errorFrom, type HyperSyncError } from '@hypersync/base';
import type { EpochMember } from '../member/epoch-member.ts';
import { RestartBackoff } from '../primitives/restart-backoff.ts';

export interface SupervisorOptions {
  /** Whether this is the node's member in the current epoch. */
  readonly isCurrent: (member: EpochMember) => boolean;
  /** Restarts the current member's mechanism from its durable state. */
  readonly restart: () => Promise<void>;
  /** Called when `restart` fails. */
  readonly restartFailed: (member: EpochMember, error: HyperSyncError) => void;
}

/**
 * The node's one queue of slow work: epoch transitions, restarts of the mechanism and the lifecycle's writes. Because
 * they share the queue, a mechanism is never restarted while the node loads the next epoch. Failed restarts and
 * transitions are retried with exponential backoff.
 */
export class Supervisor {
  readonly #options: SupervisorOptions;
  readonly #restartBackoff = new RestartBackoff();
  readonly #transitionBackoff = new RestartBackoff();
  #queue: Promise<void> = Promise.resolve();
  #stopped = false;

  constructor(options: SupervisorOptions) {
    this.#options = options;
  }

  get isStopped(): boolean {
    return this.#stopped;
  }

  /** Runs `task` after all tasks queued before it, unless `stop` was called. The task must handle its own errors. */
  enqueue(task: () => Promise<void>): void {
    if (!this.#stopped) this.#queue = this.#queue.then(task);
  }

  /** Resolves when the tasks that are queued now have finished. */
  idle(): Promise<void> {
    return this.#queue;
  }

  /** Restarts a failed mechanism after a backoff, unless its member has been replaced or retired by then. */
  scheduleRestart(member: EpochMember): void {
    if (!this.#stopped) this.#restartBackoff.schedule(async () => this.enqueue(() => this.#restart(member)));
  }

  /**
   * Resets the backoff, including that of a pending restart. Call it when the cause of the earlier failures is gone.
   */
  resetRestarts(): void {
    if (!this.#stopped) this.#restartBackoff.reset();
  }

  /** Calls `retry` after a backoff, to attempt a failed epoch transition again. */
  scheduleTransition(retry: () => void): void {
    if (!this.#stopped) this.#transitionBackoff.schedule(async () => retry());
  }

  /** Cancels the scheduled retries and resolves when the queued tasks have finished. */
  stop(): Promise<void> {
    this.#stopped = true;
    this.#restartBackoff.stop();
    this.#transitionBackoff.stop();
    return this.#queue;
  }

  async #restart(member: EpochMember): Promise<void> {
    const { isCurrent, restart, restartFailed } = this.#options;
    if (!isCurrent(member) || this.#stopped || member.isRetired) return;
    await restart().catch((thrown: unknown) => restartFailed(member, errorFrom(thrown)));
  }
}
