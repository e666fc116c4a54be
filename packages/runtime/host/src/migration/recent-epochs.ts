/**
 * @file Distinguishes scheduled epochs from an operator's changes. A scheduled epoch recomputes the voting weights and
 * expels convicted members, and changes nothing else.
 */
import { codes, HyperSyncError } from '@hypersync/base';
import type { NodeId, StopSign } from '@hypersync/interface';
import { describeConviction, type Convicted } from '../epoch/convictions.ts';
import { decodeEpoch, encodeEpoch, type Epoch, type Genesis } from '../epoch/epoch.ts';
import { replacedBetween, withoutIdentity } from '../epoch/identity.ts';
import { accountsOf } from '../governance/ledger.ts';
import { unchangedEpoch, withConfiguredWeights } from '../governance/requests.ts';
import { EPOCH_ENTRY_MS, EPOCH_READY_MS } from '../lifecycle/timeouts.ts';
import type { MigrationTarget } from './plan.ts';

/** A genesis without the application's state. */
export type EpochStart = Pick<Genesis, 'epoch' | 'ledger' | 'convictions'>;

/** The number of epochs on which a request can be based. */
const EPOCHS_KEPT = 64;
/** The epoch number of a record that is built only to compare its settings. */
const ANY_NUMBER = 0;

/** The last epochs that this process has entered. */
export class RecentEpochs {
  #starts: readonly EpochStart[] = [];
  #decided: Uint8Array | null = null;
  #changingUntil = 0;

  /**
   * Whether a scheduled epoch is about to begin or has just begun, as its stop sign or its genesis shows. Callers stop
   * waiting once the members are ready, so the duration only limits their wait.
   */
  get isEpochChanging(): boolean {
    return performance.now() < this.#changingUntil;
  }

  /** The record in the last stop sign that this node saw decided. */
  get decided(): Epoch | null {
    return this.#decided && decodeEpoch(this.#decided, "The migration's stop sign");
  }

  enter({ epoch, ledger, convictions }: EpochStart): void {
    const previous = this.#starts.at(-1);
    const start = { epoch, ledger, convictions };
    this.#starts = [...this.#starts.slice(1 - EPOCHS_KEPT), start];
    this.#changingUntil =
      previous !== undefined && hasOnlyAutomaticChanges(previous, start) ? performance.now() + EPOCH_READY_MS : 0;
  }

  seal({ nextEpoch, metadata }: StopSign): void {
    this.#decided = metadata;
    const current = this.#starts.at(-1);
    const isScheduled = current?.epoch.governance && isSame(metadata, encodeEpoch(unchangedEpoch(current, nextEpoch)));
    this.#changingUntil = isScheduled ? performance.now() + EPOCH_ENTRY_MS : 0;
  }

  /** Returns an epoch or, if this node has skipped it, the last one before it. */
  at(number: number): EpochStart | undefined {
    return this.#starts.findLast(({ epoch }) => epoch.number <= number);
  }

  /**
   * Whether the log decided on this request. If the next epoch nevertheless differs from the request, the state did not
   * fit, and repeating the request cannot help.
   */
  wasOverruled(requested: Epoch): boolean {
    return this.#decided !== null && isSame(this.#decided, encodeEpoch(requested));
  }

  /**
   * Adapts a target that was based on one epoch to a later one. Members that were convicted in between stay out, and
   * weights that governance computed for a recent epoch stand for the configured ones.
   *
   * @throws HS-2054 if the target sets the stake of such a member, which would undo the slash.
   */
  rebase(target: MigrationTarget, base: EpochStart, now: EpochStart): MigrationTarget {
    requireNoSlashUndone(target, base, now);
    if (target.members === undefined || now.ledger?.isActive !== true) return target;
    const remaining = without(convictedSince(base, now), target.members);
    const members = this.#starts.reduceRight((some, start) => withConfiguredWeights(start, some), remaining);
    return { ...target, members };
  }
}

/**
 * Checks that a request does not undo a slash that happened after the request was made.
 *
 * @throws HS-2054 if the target sets the stake of a member that was convicted after `base`.
 */
export function requireNoSlashUndone(target: MigrationTarget, base: EpochStart, now: EpochStart): void {
  const convicted = convictedSince(base, now);
  const slashed = convicted.find(({ member }) => Object.hasOwn(target.governance?.stakes ?? {}, member));
  if (slashed !== undefined)
    throw new HyperSyncError(
      codes.migrationSuperseded,
      `The request sets the stake of ${describeConviction(slashed)}, and was made before that conviction.`,
      { hint: 'Run hypersync governance status. Repeat the request only if you mean to replace the slashed stake.' },
    );
}

/** Whether nothing but scheduled epochs and readmissions lies between two epochs. */
export function hasOnlyAutomaticChanges(base: EpochStart, now: EpochStart): boolean {
  const mayBeAutomatic = base.epoch.governance !== undefined || replacedBetween(base.epoch, now.epoch).length > 0;
  if (!mayBeAutomatic || !hasSettings(unchangedEpoch(base, ANY_NUMBER), base, now)) return false;
  const convicted = convictedSince(base, now).map(({ member }) => member);
  const before = stakesIn(base);
  const after = stakesIn(now);
  return [...before.keys(), ...after.keys()].every(
    (id) => convicted.includes(id) || (before.get(id) ?? 0) === (after.get(id) ?? 0),
  );
}

/**
 * Whether a later epoch has what was requested in `base`. Later epochs than the requested one count too, because the
 * others may have gone through several while this node was unreachable.
 */
export function isFulfilled(requested: Epoch, base: EpochStart, now: EpochStart): boolean {
  if (!hasSettings(unchangedEpoch({ epoch: requested }, ANY_NUMBER), base, now)) return false;
  const stakes = stakesIn(now);
  return Object.entries(requested.governance?.stakes ?? {}).every(([id, amount]) => (stakes.get(id) ?? 0) === amount);
}

/** Whether an epoch has this record with the configured weights, apart from the members convicted since `base`. */
function hasSettings(record: Epoch, base: EpochStart, now: EpochStart): boolean {
  const members = without(convictedSince(base, now), record.members);
  return isSame(
    encodeEpoch(withoutIdentity({ ...record, members })),
    encodeEpoch(withoutIdentity(unchangedEpoch(now, record.number))),
  );
}

function convictedSince(base: EpochStart, { convictions = [] }: EpochStart): readonly Convicted[] {
  return convictions.slice(base.convictions?.length ?? 0);
}

function without(convicted: readonly Convicted[], members: Epoch['members']): Epoch['members'] {
  return members.filter(({ id }) => !convicted.some(({ member }) => member === id));
}

function stakesIn({ epoch, ledger }: EpochStart): ReadonlyMap<NodeId, number> {
  const { stakes } = accountsOf(ledger, epoch.governance?.minimumStake ?? 1);
  return new Map(stakes.members().map((id) => [id, Number(stakes.bondedOf(id))]));
}

const isSame = (a: Uint8Array, b: Uint8Array): boolean => Buffer.compare(a, b) === 0;
