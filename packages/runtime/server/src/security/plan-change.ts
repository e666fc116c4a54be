/** @file Checks a change of the security settings before it is proposed. */
import { codes, HyperSyncError, systemClock } from '@hypersync/base';
import type { Policy } from '@hypersync/compliance/access';
import {
  describeSettings,
  withRevocations,
  type Node,
  type SecurityAuthor,
  type SecurityChange,
  type SecuritySettings,
  type SettingName,
  type SettingsDifference,
} from '@hypersync/host';
import { POLICY_ADMINISTRATION } from './enforcement.ts';

/** Returns the settings after a change. Prefixes are sorted, so that equal requirements have equal digests. */
export function applyChange(settings: SecuritySettings, change: SecurityChange): SecuritySettings {
  const audit = { ...settings.audit, ...change.audit };
  const sorted = (prefixes: readonly string[]): readonly string[] => [...new Set(prefixes)].sort();
  // A change can only add revocations.
  const { revoked = [] } = change.revoked ? withRevocations(settings, change.revoked, systemClock.now()) : settings;
  const { revoked: _, ...changed } = { ...settings, ...change };
  return {
    ...changed,
    audit: { ...audit, reads: sorted(audit.reads), writes: sorted(audit.writes) },
    ...(revoked.length > 0 && { revoked }),
  };
}

/**
 * Checks the new audit prefixes. One that looks like a pattern or a list would match no key, and so record nothing.
 *
 * @throws HS-1007 if there is one.
 */
export function requirePlainPrefixes(before: SecuritySettings['audit'], after: SecuritySettings['audit']): void {
  const known = [...before.reads, ...before.writes];
  const wrong = [...after.reads, ...after.writes].find((prefix) => !known.includes(prefix) && /[*,]|\$\{/.test(prefix));
  if (wrong === undefined) return;
  throw new HyperSyncError(
    codes.invalidConfiguration,
    `The audit prefix ${JSON.stringify(wrong)} would be taken literally. Nothing has changed.`,
    { hint: 'Write it without wildcards or variables, and separate several prefixes by spaces.' },
  );
}

/**
 * Checks that the members' files agree on each setting that the cluster would adopt from this node's files.
 *
 * @throws HS-2626 if they differ.
 */
export function requireAgreement(
  self: string,
  differences: readonly SettingsDifference[],
  change: SecurityChange,
): void {
  // A change of some audit requirements takes the others from the files.
  const isInherited = (name: SettingName): boolean => name === 'audit' || change[name] === undefined;
  for (const { member, settings } of differences) {
    const inherited = settings.filter(isInherited);
    if (inherited.length === 0) continue;
    const message = `The files of nodes "${self}" and "${member}" differ in ${describeSettings(inherited)}.`;
    throw new HyperSyncError(codes.securitySettingsDiffer, `${message} Nothing has changed.`);
  }
}

/**
 * Checks that the running mechanism can store personal data.
 * @throws HS-2627 if it does not give total order.
 */
export function requireTotalOrder({ descriptor }: Node): void {
  if (descriptor.guarantee === 'total-order') return;
  throw new HyperSyncError(
    codes.securitySettingUnmet,
    `Personal data needs total order, which mechanism "${descriptor.id}" does not give.`,
    { hint: 'Migrate first, for example with hypersync migrate start --to raft.' },
  );
}

/** Returns a warning if a policy shuts out the certificates with which members' hosts back up and run commands. */
export function memberWarnings({ ruleSet }: Policy, { epoch }: Node): readonly string[] {
  const unlisted = epoch.members.filter(({ id }) => !ruleSet.principals.has(id));
  if (!ruleSet.deniesUnlisted || unlisted.length === 0) return [];
  const entries = unlisted.map(({ id }) => `"${id}: {}"`).join(', ');
  return [
    `Backups and commands that use the certificate of an unlisted member are denied. Add ${entries} to principals.`,
  ];
}

const ANONYMOUS_AUTHOR =
  'A request to an open API runs as "local" unless it has a certificate. Pass --cert and --key of a client that is an administrator under the policy. A token needs security.api_tokens_file on the node.';

/**
 * Checks a policy, and that its author could change it again.
 *
 * @throws HS-1007, HS-1008 or HS-1104 if it is invalid.
 * @throws HS-2625 if it locks the author out.
 */
export async function checkPolicy(text: string | null, author: SecurityAuthor): Promise<Policy> {
  const access = await import('@hypersync/compliance/access');
  const policy = await access.Policy.parse(text ?? 'version: 1', 'policy');
  const verdicts = policy.verdictsFor(author, policy.closedAt(systemClock.now()));
  for (const action of POLICY_ADMINISTRATION) {
    const verdict = verdicts.of({ action });
    if (verdict.allowed) continue;
    throw new HyperSyncError(
      codes.policyLocksOut,
      `Client "${author.name}" would be denied ${action}: ${access.describeVerdict(verdict)}. Nothing has changed.`,
      author.name === 'local' ? { hint: ANONYMOUS_AUTHOR } : {},
    );
  }
  return policy;
}
