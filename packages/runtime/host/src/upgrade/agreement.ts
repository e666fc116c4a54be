/**
 * @file How a member decides when its peers may be Byzantine. The member joins, stops or ends an upgrade only on its
 * own observation, or on matching statements from enough members to authorize a migration.
 */
import { sha256Hex } from '@hypersync/base';
import { shape } from '@hypersync/base/updater';
import type { NodeId } from '@hypersync/interface';
import { abortReason, merged, stopped, stoppedInPlace, type Part, type Report, type Upgrade } from './part.ts';

/** What one member says: its part, and the request that its operator is waiting for. */
export type Statement = Pick<Report, 'part' | 'start' | 'abort'>;

/** What all members have last said about upgrades. */
export interface Poll {
  /** The statement of each member, with this member first. */
  readonly statements: ReadonlyMap<NodeId, Statement>;
  readonly canAuthorize: (members: readonly NodeId[]) => boolean;
  /** The time in ms since the Unix epoch. */
  readonly now: number;
}

/** Returns the fields on which the authorizers must agree, without any that a peer has added. */
function termsOf(upgrade: Upgrade): Omit<Upgrade, 'by' | 'startedAt'> {
  const { id, number, release, name, notAfter, order, outdated, cluster } = upgrade;
  const { allowDowntime, soakSeconds, timeoutSeconds } = upgrade;
  const { release: pin, channel, isAsked, tier, license } = upgrade.selector;
  const selector = { release: pin, channel, isAsked, tier, license };
  const settings = { selector, allowDowntime, soakSeconds, timeoutSeconds };
  return { id, number, release, name, notAfter, order, outdated, cluster, ...settings };
}

/** Gives an upgrade the ID that every member derives from the same request. */
export function withSharedId(upgrade: Upgrade, clusterId = ''): Upgrade {
  const digest = sha256Hex(shape.encode({ ...termsOf(upgrade), id: clusterId }));
  return { ...upgrade, id: digest.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12}).*/, '$1-$2-$3-$4-$5') };
}

/**
 * Returns this member's part after it has weighed the statements of all members. Returns null if it knows no upgrade.
 */
export function agreedPart(own: Part | null, poll: Poll): Part | null {
  const joined = laterPart(own, poll) ?? own;
  if (joined === null) return null;
  const part = withAgreedEnd(joined, poll);
  const reason = part.end === null ? agreedStop(part, poll) : null;
  return reason === null ? part : stopped(part, reason);
}

/** Returns why enough members want to go back, or null if they do not. */
export function agreedStop({ upgrade: { id } }: Part, poll: Poll): string | null {
  return agreedClaim(poll, ({ part, abort }) => {
    if (part?.upgrade.id === id && part.stop !== null && part.end?.outcome !== 'stopped') return part.stop;
    return abort?.id === id && !abort.keep ? abortReason(abort.by) : null;
  });
}

/** Returns a part in a later upgrade than this member's, or null unless enough members name one. */
function laterPart(own: Part | null, poll: Poll): Part | null {
  const isLater = ({ number }: Upgrade): boolean => number > (own?.upgrade.number ?? 0);
  const claimOf = ({ part, start }: Statement): Omit<Part, 'step'> | null => {
    if (start !== undefined && isLater(start)) return { upgrade: start, stop: null, end: null };
    return part !== null && isLater(part.upgrade) ? part : null;
  };
  // A statement that an upgrade has ended must not help to start it again.
  const later = agreedClaim(poll, claimOf, ({ upgrade, end }) => JSON.stringify([termsOf(upgrade), end?.outcome]));
  if (later === null) return null;
  const { stop, end } = later;
  const upgrade = { ...termsOf(later.upgrade), by: later.upgrade.by, startedAt: later.upgrade.startedAt };
  if (end === null) return { upgrade, step: 'preparing', stop: null, end };
  return { upgrade, step: 'unchanged', stop, end: { outcome: end.outcome, at: end.at } };
}

/**
 * Adopts an outcome that enough members report, subject to the precedence of `merged`. A request to abort with `keep`
 * counts as a report of the outcome `stopped`.
 */
function withAgreedEnd(own: Part, poll: Poll): Part {
  const { id, order } = own.upgrade;
  const { statements, now } = poll;
  const claimOf = ({ part, abort }: Statement): Part | null => {
    if (part?.upgrade.id === id && part.end !== null)
      return part.end.outcome === own.end?.outcome ? null : { ...part, end: { outcome: part.end.outcome, at: now } };
    return abort?.id === id && abort.keep ? stoppedInPlace(own, abortReason(abort.by), now) : null;
  };
  const ended = agreedClaim(poll, claimOf, ({ end }) => end?.outcome ?? '');
  if (ended !== null) return merged(own, { ...ended, upgrade: own.upgrade }, now) ?? own;

  // Only the last member can tell that nobody will go back. That member is believed if each member confirms its own
  // step.
  const parts = order.map((member) => statements.get(member)?.part);
  const areUpgraded = parts.every((part) => part?.upgrade.id === id && part.step === 'upgraded');
  const isDone = own.end === null && areUpgraded && parts.at(-1)?.end?.outcome === 'done';
  return isDone ? { ...own, stop: null, end: { outcome: 'done', at: now } } : own;
}

/**
 * Returns a claim that enough members make to authorize it. A claim is what one statement says on a single question.
 * Claims with the same key match, by default all of them, and the result is the first of those in the poll.
 */
function agreedClaim<Claim>(
  { statements, canAuthorize }: Poll,
  claimOf: (statement: Statement) => Claim | null,
  keyOf: (claim: Claim) => string = () => '',
): Claim | null {
  const claims = [...statements].flatMap(([member, statement]) => {
    const claim = claimOf(statement);
    return claim === null ? [] : [{ member, claim }];
  });
  const groups = Map.groupBy(claims, ({ claim }) => keyOf(claim)).values();
  return groups.find((group) => canAuthorize(group.map(({ member }) => member)))?.[0]?.claim ?? null;
}
