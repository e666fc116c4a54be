/**
 * @file Keeps a state that a mechanism holds in memory within the memory plan of every member. The built-in store needs
 * no such check, because it is on disk.
 */
import { codes, formatSize, HyperSyncError } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import type { Outcome } from '@hypersync/interface';
import { KeyValue, Store } from '@hypersync/state';
import type { StateUsage, Successor } from '../epoch-kinds/epoch-kind.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { stateLimitOf } from '../plugins/state-capacity.ts';
import type { MemberCapacity } from './member-limits.ts';

const onStatusFailed = bestEffortErrorHandler('Measuring the state');

/** Other members' writes change the state too, so a measurement is repeated after this long. */
const FRESH_MS = 250;

/** The outcome of a write that has to wait for a measurement. */
export const UNMEASURED: Outcome = { kind: 'rejected', reason: 'overloaded', retryable: true, hint: null };

/** The most state that every member can hold, and the member that sets this bound. */
export type StateBound = Pick<MemberCapacity, 'node' | 'stateBytes'>;

/** What is known of the size of the state in one epoch. */
interface Estimate {
  readonly epoch: number;
  /** The mechanism's own limit on the state, or null if the mechanism declares none. */
  readonly mechanismLimit: number | null;
  measured: { readonly bytes: number; freshUntil: number } | null;
  /** The writes that were admitted since the measurement began. */
  addedBytes: number;
  isMeasuring: boolean;
}

/** Estimates the size of a mechanism's own state from its last report and the writes since. */
export class StateMemory {
  #estimate: Estimate | null = null;

  /** Marks the measurement as outdated, so that no write is refused because of keys that have just been deleted. */
  noteDelete(): void {
    const measured = this.#estimate?.measured;
    if (measured) measured.freshUntil = 0;
  }

  /**
   * Returns whether a write may proceed. If the result is false, a measurement is in progress, and the caller should
   * try again shortly.
   *
   * @param bytes The most by which the write can grow the state.
   * @param bound The member that has the least memory for the state.
   * @param options.isRestore Whether the write restores keys that may already exist. Such a write needs no room of its
   * own, so that the backup of a full state fits. The state can exceed the bound by that one write.
   * @throws HS-2060 if the state has no room for the write.
   */
  admit(member: EpochMember, bytes: number, bound: StateBound, { isRestore = false } = {}): boolean {
    if (!member.kind.holdsKeys) return true;
    const estimate = this.#estimateFor(member);
    // If the mechanism's own limit is the lower one, the mechanism refuses the write by itself.
    if (estimate.mechanismLimit === null || estimate.mechanismLimit <= bound.stateBytes) return true;

    const { measured } = estimate;
    const room = bound.stateBytes - (isRestore ? 0 : bytes);
    const isFresh = measured !== null && performance.now() < measured.freshUntil;
    if (isFresh && measured.bytes > room) throw stateExceedsMemory(bound);
    const fits = measured !== null && measured.bytes + estimate.addedBytes <= room;
    if (!estimate.isMeasuring && !(isFresh && fits)) void measure(member, estimate);
    if (fits) estimate.addedBytes += bytes;
    return fits;
  }

  #estimateFor({ descriptor, genesis: { epoch } }: EpochMember): Estimate {
    if (this.#estimate?.epoch !== epoch.number) {
      const mechanismLimit = stateLimitOf(descriptor, epoch.config);
      this.#estimate = { epoch: epoch.number, mechanismLimit, measured: null, addedBytes: 0, isMeasuring: false };
    }
    return this.#estimate;
  }
}

async function measure({ driver }: EpochMember, estimate: Estimate): Promise<void> {
  const counted = estimate.addedBytes;
  estimate.isMeasuring = true;
  // A mechanism that cannot answer has failed or stopped, and its driver rejects the write.
  const status = await driver.status().catch(onStatusFailed);
  estimate.isMeasuring = false;
  estimate.measured = { bytes: Number(status?.detail['stateBytes']) || 0, freshUntil: performance.now() + FRESH_MS };
  estimate.addedBytes -= counted;
}

/** Returns the error for a write that would grow the state beyond a member's memory. */
export function stateExceedsMemory({ node, stateBytes }: StateBound): HyperSyncError {
  return new HyperSyncError(
    codes.stateFull,
    `The write would grow the state beyond the ${formatSize(stateBytes)} that the memory limit of node "${node}" allows.`,
    { hint: `Delete keys, or restart node "${node}" with a higher memory limit.`, details: { quota: stateBytes } },
  );
}

/** Returns the size of a member's state, and the limit that its writes meet first. */
export async function usageWithin(member: EpochMember, { stateBytes }: StateBound): Promise<StateUsage | null> {
  const usage = await member.kind.usage(member);
  const isInMemory = member.kind.holdsKeys || member.state.machine instanceof KeyValue;
  return usage !== null && isInMemory ? { ...usage, quotaBytes: Math.min(usage.quotaBytes, stateBytes) } : usage;
}

/** Returns why the built-in store cannot move into the memory of the next mechanism, or null if it can. */
export function memoryProblem(
  { state: { machine } }: EpochMember,
  { descriptor, kind }: Successor,
  { node, stateBytes }: StateBound,
): string | null {
  if (!kind.holdsKeys || !(machine instanceof Store)) return null;
  const { bytes } = machine.state.keyspace.usage;
  if (bytes <= stateBytes) return null;
  return `The state has ${formatSize(bytes)}, but mechanism "${descriptor.id}" keeps it in memory, and the memory limit of node "${node}" allows ${formatSize(stateBytes)}. Delete keys, raise that limit, or remove that member.`;
}
