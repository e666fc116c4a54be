/** @file What governance adds to the epoch record and the genesis. */
import type { AbiReader, AbiWriter, NodeId } from '@hypersync/interface';

/** The settings of governance that an administrator chooses. */
export interface GovernanceSettings {
  /** The stake that every member must hold. @default 1000 */
  readonly minimumStake: number;
  /** The share of its stake that a convicted member loses, in percent. @default 50 */
  readonly slashPercent: number;
  /** The time after which the members end an epoch to recompute the weights, in seconds. @default 3600 */
  readonly epochSeconds: number;
}

/** The governance settings of an epoch, and the stakes that an administrator set when it began. */
export interface GovernanceRecord extends GovernanceSettings {
  readonly stakes?: Readonly<Record<NodeId, number>>;
}

export const DEFAULT_GOVERNANCE: GovernanceSettings = { minimumStake: 1000, slashPercent: 50, epochSeconds: 3600 };

/** The allowed values of each setting. */
export const GOVERNANCE_RANGES = {
  minimumStake: { min: 1, max: 1_000_000_000 },
  // Some stake must remain, because an empty account is closed together with its history.
  slashPercent: { min: 1, max: 90 },
  epochSeconds: { min: 5, max: 604_800 },
} as const satisfies Record<keyof GovernanceSettings, unknown>;

export const MAX_STAKE = 1_000_000_000_000;

/** The stakes, reputations and uptimes that follow from the log. The ledger is the same on all members. */
export interface GovernanceLedger {
  /** Whether the ledger determines the voting weights, which requires a Byzantine total-order mechanism. */
  readonly isActive: boolean;
  /** The durable records of `StakeManager` and `ReputationTracker`. */
  readonly records: ReadonlyMap<string, Uint8Array>;
  readonly members: readonly LedgerMember[];
}

/** A member's entry in the stake ledger. */
export interface LedgerMember {
  readonly id: NodeId;
  /** The member's weight while the ledger is not active. */
  readonly configuredWeight: number;
  /** The last uptime that was decided, in parts per million. */
  readonly uptime: number;
}

export function isGovernanceRecord(value: unknown): value is GovernanceRecord {
  if (typeof value !== 'object' || value === null) return false;
  const { stakes = {}, ...settings } = value as Record<string, unknown>;
  const ranges = Object.entries(GOVERNANCE_RANGES);
  return (
    Object.keys(settings).length === ranges.length &&
    ranges.every(([name, { min, max }]) => isBetween(settings[name], min, max)) &&
    typeof stakes === 'object' &&
    stakes !== null &&
    Object.values(stakes).every((stake) => isBetween(stake, 0, MAX_STAKE))
  );
}

const isBetween = (value: unknown, min: number, max: number): boolean =>
  typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max;

export function writeLedger(writer: AbiWriter, { isActive, records, members }: GovernanceLedger): void {
  writer.flag(isActive);
  writer.list([...records.keys()].sort(), (key) => {
    writer.text(key);
    writer.bytes(records.get(key)!);
  });
  writer.list(members, ({ id, configuredWeight, uptime }) => {
    writer.text(id);
    writer.uint(configuredWeight);
    writer.uint(uptime);
  });
}

/**
 * Decodes what `writeLedger` wrote.
 *
 * @throws RangeError on malformed input.
 */
export function readLedger(reader: AbiReader): GovernanceLedger {
  return {
    isActive: reader.flag(),
    records: new Map(reader.list(() => [reader.text(), reader.bytes()] as const)),
    members: reader.list(() => ({ id: reader.text(), configuredWeight: reader.uint(), uptime: reader.uint() })),
  };
}
