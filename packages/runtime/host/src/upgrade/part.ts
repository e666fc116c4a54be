/** @file A member's record of an upgrade, and the report in which it tells the other members. */
import { isSelector, shape, type Selector } from '@hypersync/base/updater';
import type { NodeId } from '@hypersync/interface';
import { tierName, type TierId } from '@hypersync/manifest';
import { isHolding, type LicenseReport } from '../license/exchange.ts';
import type { UpgradeOutcome, UpgradeStep } from './api.ts';
import { isLicenseWarning } from '../plugins/license-warning.ts';

/** What was decided when an upgrade started. It never changes. */
export interface Upgrade {
  readonly id: string;
  /** Counts the cluster's upgrades. A member takes part in at most one upgrade of each number. */
  readonly number: number;
  readonly release: number;
  readonly name: string | null;
  readonly selector: Selector;
  readonly by: string;
  /** This and `notAfter` are in ms since the Unix epoch. */
  readonly startedAt: number;
  readonly notAfter: number | null;
  /** The members, in the order of their restarts. */
  readonly order: readonly NodeId[];
  /** The members that ran another release or tier at the start. Absent if a runtime of 0.3.0 started the upgrade. */
  readonly outdated?: readonly NodeId[] | undefined;
  /** The mechanism, feature version and members that the hosts check the release against. */
  readonly cluster: string;
  readonly allowDowntime: boolean;
  readonly soakSeconds: number;
  readonly timeoutSeconds: number;
}

/** Who asks for an upgrade that the cluster's policy calls for. */
export const UNATTENDED = 'unattended';

/** How and when an upgrade has ended. */
export interface End {
  readonly outcome: UpgradeOutcome;
  readonly at: number;
}

/** One member's part in an upgrade. `step` and `warning` are its own; `stop` and `end` spread to every member. */
export interface Part {
  readonly upgrade: Upgrade;
  readonly step: UpgradeStep;
  /** Why the upgrade was stopped. */
  readonly stop: string | null;
  readonly end: End | null;
  /** See `JobStatus.warning`. */
  readonly warning?: string | undefined;
}

/** What a member tells its peers about its release and the latest upgrade. */
export interface Report extends LicenseReport {
  /** Identifies the sender's process. `serial` orders the reports of one process. */
  readonly run: number;
  readonly serial: number;
  readonly release: number;
  /** Absent if the sender runs a release before 0.6.0. */
  readonly tier?: string | undefined;
  readonly hasUpdater: boolean;
  readonly part: Part | null;
  /** Under a Byzantine mechanism, what the sender has been asked for and waits for others to authorize. */
  readonly start?: Upgrade | undefined;
  readonly abort?: Abort | undefined;
}

/** An operator's request to stop an upgrade. With `keep`, the members stay as they are instead of rolling back. */
export interface Abort {
  /** The ID of the upgrade. */
  readonly id: string;
  readonly by: string;
  readonly keep: boolean;
}

const { count, flag, list, nullable, oneOf, optional, record, text } = shape;

/** The latest time that a `Date` can hold. */
const MAX_TIME = 8.64e15;
const time = (value: unknown): value is number => count(value) && value <= MAX_TIME;

const isUpgrade = record<Upgrade>({
  id: text,
  number: count,
  release: count,
  name: nullable(text),
  selector: isSelector,
  by: text,
  startedAt: time,
  notAfter: nullable(time),
  order: list(text),
  outdated: optional(list(text)),
  cluster: text,
  allowDowntime: flag,
  soakSeconds: count,
  timeoutSeconds: count,
});

export const isPart = record<Part>({
  upgrade: isUpgrade,
  step: oneOf('preparing', 'prepared', 'restarting', 'soaking', 'upgraded', 'reverting', 'reverted', 'unchanged'),
  stop: nullable(text),
  end: nullable(record<End>({ outcome: oneOf('done', 'cancelled', 'rolled-back', 'stopped'), at: time })),
  warning: optional(text),
});

export const isReport = record<Report>({
  run: count,
  serial: count,
  release: count,
  tier: optional(text),
  hasUpdater: flag,
  holding: optional(isHolding),
  license: optional(isLicenseWarning),
  part: nullable(isPart),
  start: optional(isUpgrade),
  abort: optional(record<Abort>({ id: text, by: text, keep: flag })),
});

/** Names what an upgrade installs, for a message. */
export function targetText({ release, selector: { tier } }: Pick<Upgrade, 'release' | 'selector'>): string {
  return tier === undefined ? `release ${release}` : `${tierName(tier as TierId)} release ${release}`;
}

export const abortReason = (by: string): string => `The upgrade was aborted by ${by}.`;

/** Stops an upgrade. If the upgrade is already stopped, the first reason is kept. */
export function stopped(part: Part, reason: string): Part {
  return part.stop === null ? { ...part, stop: shape.clip(reason) } : part;
}

/** Ends an upgrade with every member as it is. */
export function stoppedInPlace(part: Part, reason: string, at: number): Part {
  const stop = part.stop === null || reason.includes(part.stop) ? reason : `${part.stop} ${reason}`;
  return { ...part, stop: shape.clip(stop), end: { outcome: 'stopped', at } };
}

/**
 * If members disagree, the later outcome in this list wins. That happens only when a member rolls back, or is told to
 * stay, just as the others finish.
 */
const PRECEDENCE: readonly (UpgradeOutcome | undefined)[] = [undefined, 'cancelled', 'rolled-back', 'done', 'stopped'];
/** Bounds the numbers that a faulty member can use up with one report. */
const MAX_NUMBER_STEP = 1_000_000;

/** Returns this member's part after it has received a peer's part. Returns null if it still knows no upgrade. */
export function merged(own: Part | null, other: Part, now: number): Part | null {
  const distance = other.upgrade.number - (own?.upgrade.number ?? 0);
  if (distance < 0 || distance > MAX_NUMBER_STEP) return own;
  const { upgrade, stop, end } = other;
  if (own === null || distance > 0) return { upgrade, step: end === null ? 'preparing' : 'unchanged', stop, end };
  if (other.upgrade.id !== own.upgrade.id) {
    if (own.end !== null) return own;
    // The peer never joins this upgrade, so the upgrade cannot get past its preparation.
    return { ...stopped(own, 'Another upgrade was started at the same time.'), end: { outcome: 'cancelled', at: now } };
  }
  if (PRECEDENCE.indexOf(other.end?.outcome) > PRECEDENCE.indexOf(own.end?.outcome))
    return { ...own, stop: other.stop, end: other.end };
  return own.end === null && other.stop !== null ? stopped(own, other.stop) : own;
}
