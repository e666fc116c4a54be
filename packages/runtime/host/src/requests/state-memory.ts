/** @file Keeps a state that lives in memory within the member's budget. The built-in store is on disk. */
import { codes, formatSize, HyperSyncError } from '@hypersync/base';
import { memoryBudget } from '@hypersync/base/memory-budget';
import type { Outcome } from '@hypersync/interface';
import type { EpochMember } from '../member/epoch-member.ts';
import { stateLimitOf } from '../plugins/state-capacity.ts';

/** Other members' writes change the state too, so a measurement is repeated after this long. */
const FRESH_MS = 250;

/** The outcome of a write that has to wait for a measurement. */
export const UNMEASURED: Outcome = { kind: 'rejected', reason: 'overloaded', retryable: true, hint: null };

/** Estimates the size of a mechanism's own state from its last report and the writes since. */
export class StateMemory {
  readonly #member: Pick<EpochMember, 'self' | 'driver'>;
  readonly #limit: number;
  #measured = { bytes: Infinity, at: -Infinity };
  #addedBytes = 0;
  #isMeasuring = false;

  constructor(member: Pick<EpochMember, 'self' | 'driver'>, limit: number) {
    this.#member = member;
    this.#limit = limit;
  }

  /**
   * Returns whether a write may proceed. If not, it should ask again shortly.
   *
   * @param bytes By how much it may grow the state; null for a delete.
   * @throws HS-2060 if the state has no room for it.
   */
  admit(bytes: number | null): boolean {
    if (bytes === null) {
      this.#measured.at = -Infinity;
      return true;
    }

    const isFresh = performance.now() - this.#measured.at < FRESH_MS;
    if (isFresh && this.#measured.bytes + bytes > this.#limit) throw stateExceedsMemory(this.#member.self, this.#limit);
    const fits = this.#measured.bytes + this.#addedBytes + bytes <= this.#limit;
    if (!this.#isMeasuring && !(isFresh && fits)) void this.#measure();
    if (fits) this.#addedBytes += bytes;
    return fits;
  }

  async #measure(): Promise<void> {
    const counted = this.#addedBytes;
    this.#isMeasuring = true;
    // A mechanism that cannot answer has failed or stopped, and its driver rejects the write.
    const status = await this.#member.driver.status().catch(() => null);
    this.#isMeasuring = false;
    this.#measured = { bytes: Number(status?.detail['stateBytes']) || 0, at: performance.now() };
    this.#addedBytes -= counted;
  }
}

/** Null where the mechanism's own limit is the lower one. */
const byMember = new WeakMap<EpochMember, StateMemory | null>();

/** See {@link StateMemory.admit}. */
export function admitGrowth(member: EpochMember, bytes: number | null): boolean {
  if (!member.kind.holdsKeys) return true;
  if (!byMember.has(member)) {
    const limit = memoryBudget().state;
    const isLower = limit < (stateLimitOf(member.descriptor, member.genesis.epoch.config) ?? 0);
    byMember.set(member, isLower ? new StateMemory(member, limit) : null);
  }
  return byMember.get(member)?.admit(bytes) ?? true;
}

export function stateExceedsMemory(node: string, limit: number): HyperSyncError {
  return new HyperSyncError(
    codes.stateFull,
    `The write would grow the state beyond the ${formatSize(limit)} that the memory limit of node "${node}" allows.`,
    { hint: 'Delete keys, or restart every member with a higher memory limit.', details: { quota: limit } },
  );
}
