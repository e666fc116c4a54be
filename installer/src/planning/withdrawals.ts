/** @file Applies the vendor's revocation list to a plan. */
import { codes, HyperSyncError } from '@hypersync/base';
import { yankOf, type LockFile, type Revocation, type RevocationList, type TierManifest } from '@hypersync/manifest';
import { refuseQuarantined } from './quarantine.ts';

/** A withdrawn version that is installed or that the release lists. */
export interface Withdrawal extends Pick<Revocation, 'version' | 'level' | 'reason' | 'replacement'> {
  /** A mechanism ID, or `runtime`. */
  readonly id: string;
  readonly name: string;
  /** Whether the active generation contains this version. */
  readonly installed: boolean;
  /** Whether the release lists this version, but the plan omits it. */
  readonly leftOut: boolean;
}

/**
 * Lists the withdrawn versions that concern an installation. A plugin is left out if it is quarantined, or if it is
 * blocked and not installed yet, so that one recall does not hold up the rest of the tier.
 * @throws HS-1212 or HS-1610 if the runtime would have to be left out.
 */
export function findWithdrawals(
  lock: LockFile | null,
  manifest: TierManifest,
  revocations: RevocationList,
): readonly Withdrawal[] {
  const installed = lock === null ? [] : Object.entries({ runtime: lock.runtime, ...lock.plugins });
  const listed = [
    ['runtime', manifest.runtime] as const,
    ...manifest.plugins.map((one) => [one.mechanism.id, one] as const),
  ];
  const found = new Map<string, Withdrawal>();
  for (const [id, { name, version }] of [...installed, ...listed]) {
    const yank = yankOf(revocations, name, version);
    if (yank === null) continue;
    const { level, reason, replacement } = yank;
    const isThis = ([, other]: readonly [string, { name: string; version: string }]): boolean =>
      other.name === name && other.version === version;
    const isInstalled = installed.some(isThis);
    const leftOut = listed.some(isThis) && (level === 'quarantine' || (level === 'block' && !isInstalled));
    found.set(`${name}@${version}`, { id, name, version, level, reason, replacement, installed: isInstalled, leftOut });
  }
  refuseQuarantined(manifest.runtime, revocations);
  const runtime = [...found.values()].find(({ id, leftOut }) => id === 'runtime' && leftOut);
  if (runtime === undefined) return [...found.values()];
  const { name, version, level, replacement } = runtime;
  throw new HyperSyncError(codes.versionBlocked, describeWithdrawal({ ...runtime, leftOut: false }), {
    details: { package: name, version, level, replacement },
  });
}

/** Returns the manifest without the plugins that are left out. */
export function withoutLeftOut(manifest: TierManifest, withdrawn: readonly Withdrawal[]): TierManifest {
  const omitted = new Set(withdrawn.filter(({ leftOut }) => leftOut).map(({ id }) => id));
  return { ...manifest, plugins: manifest.plugins.filter(({ mechanism }) => !omitted.has(mechanism.id)) };
}

/** Tells the operator why a version was recalled, and what replaces it. */
export function describeWithdrawal(withdrawal: Withdrawal): string {
  const { name, version, level, reason, replacement, installed, leftOut } = withdrawal;
  return [
    `${installed ? 'The installed ' : ''}${name} ${version} was recalled (level ${level}): ${reason.replace(/\.$/, '')}.`,
    ...(replacement === null ? [] : [`Use ${replacement} instead.`]),
    ...(leftOut ? ['It is left out of this installation.'] : []),
  ].join(' ');
}
