import { codes, HyperSyncError } from '@hypersync/base';
import type { Descriptor, Install, NodeId } from '@hypersync/interface';
import type { LogPosition } from '@hypersync/kv-model';
import { isApplicationFault, type ReplicatedState } from '@hypersync/state';
import type { NodeDriver } from '../driver/node-driver.ts';
import type { Genesis } from '../epoch/epoch.ts';
import { SnapshotSchedule } from './snapshot-schedule.ts';
import type { Snapshots } from './snapshots.ts';

/** The member whose state is saved. */
export interface SnapshotOwner {
  readonly self: NodeId;
  readonly genesis: Genesis;
  readonly descriptor: Descriptor;
  readonly state: ReplicatedState;
  readonly driver: NodeDriver;
}

interface InlineEvents {
  /** Called after each log entry. */
  readonly applied: () => void;
  /** Called with the position of a snapshot. Resolves when the mechanism may have it. */
  readonly taken: (position: LogPosition) => Promise<void>;
}

/** Passes the whole state through the mechanism, in an epoch that keeps no checkpoints of it. */
export class InlineSnapshots implements Snapshots {
  readonly #member: SnapshotOwner;
  readonly #schedule: SnapshotSchedule;
  readonly #events: InlineEvents | null;
  #transferring = false;
  /** Whether a snapshot waits for the other members to confirm the state. */
  #isWaiting = false;
  /** The index of the last snapshot that the mechanism has installed. */
  #installed = 0;

  constructor(member: SnapshotOwner, events: InlineEvents | null = null) {
    const { self, genesis, descriptor } = member;
    const { epoch, transferred } = genesis;
    const place = descriptor.faults.model === 'crash' ? epoch.members.findIndex(({ id }) => id === self) : 0;
    const stateBytes = transferred.kind === 'application' ? transferred.snapshot.length : 0;
    this.#member = member;
    this.#events = events;
    this.#schedule = new SnapshotSchedule({ place, members: epoch.members.length, stateBytes });
  }

  prepare(): null {
    return null;
  }

  includes(): boolean {
    return false;
  }

  isCheckpointDue(): boolean {
    return false;
  }

  install({ index, state: snapshot }: Install): void {
    const { self, state } = this.#member;
    if (index <= state.logIndex) throw staleSnapshotError(this.#member, index);
    try {
      state.restore(index, snapshot);
    } catch (cause) {
      if (isApplicationFault(cause)) throw cause;
      const message = `Node "${self}" received a snapshot that its state machine cannot restore.`;
      throw new HyperSyncError(codes.pluginViolatedInterface, message, { cause });
    }
    this.#installed = index;
    this.#schedule.took(snapshot);
  }

  applied(index: number, value: Uint8Array): void {
    const { descriptor, state } = this.#member;
    this.#events?.applied();
    const isDue = this.#schedule.countDecision(index, value);
    if (descriptor.capabilities.snapshot !== 'log' || !state.complete || !isDue) return;
    if (this.#isWaiting || this.#deferForTransfer()) return;
    const snapshot = state.snapshot();
    this.#schedule.took(snapshot);
    this.#transferring = false;
    if (this.#events === null || state.results === null) this.#member.driver.compact(index, snapshot);
    else void this.#compactOnceConfirmed(this.#events, index, snapshot);
  }

  async #compactOnceConfirmed({ taken }: InlineEvents, index: number, snapshot: Uint8Array): Promise<void> {
    const { driver, genesis } = this.#member;
    this.#isWaiting = true;
    await taken({ epoch: genesis.epoch.number, index });
    this.#isWaiting = false;
    if (index > this.#installed) driver.compact(index, snapshot);
  }

  /**
   * Returns whether a due snapshot must wait. A leader that would stall on a large snapshot transfers its leadership
   * first.
   */
  #deferForTransfer(): boolean {
    const { driver, self, descriptor, genesis } = this.#member;
    const leadsOthers = driver.lastStatus?.leader === self && genesis.epoch.members.length > 1;
    const { isLarge, isLate } = this.#schedule;
    if (!leadsOthers || descriptor.capabilities.transfer !== true || !isLarge || isLate) return false;
    if (!this.#transferring) void driver.transfer(null);
    this.#transferring = true;
    return true;
  }
}

/** Returns the error for a mechanism that installs a snapshot which is older than the applied state. */
export function staleSnapshotError({ self, state }: SnapshotOwner, index: number): HyperSyncError {
  return new HyperSyncError(
    codes.pluginViolatedInterface,
    `The mechanism on node "${self}" tried to install a snapshot at index ${index}, but decision ${state.logIndex} is already applied.`,
  );
}
