import { outcomeTierEntry, type HostReport } from '@hypersync/base/host-report';
import type { LockFile } from '@hypersync/manifest';
import about from '../../package.json' with { type: 'json' };
import type { Context } from '../context.ts';
import { DEFAULT_CHOICE, intactChoice } from '../releases/choice.ts';
import type { RecordedOutcome } from './outcome.ts';

/** Returns the lock file of the active generation, or null if there is none or it is damaged. */
export function activeLock({ store }: Context): LockFile | null {
  return store.state().generations.find(({ current }) => current)?.lock ?? null;
}

/** Describes this host. The result has no time of its own, so what the operator is shown is exactly what is sent. */
export function composeReport(
  context: Context,
  installation: string,
  outcomes: readonly RecordedOutcome[],
): HostReport {
  const lock = activeLock(context);
  // A damaged choice of release stops upgrades. The vendor then needs the report most, so the default stands in.
  const { channel, pin } = intactChoice(context) ?? DEFAULT_CHOICE;
  const artifacts = lock === null ? [] : [lock.runtime, ...Object.values(lock.plugins)];
  return {
    schemaVersion: 1,
    kind: 'host-report',
    installation,
    installer: about.version,
    tier: lock?.tier ?? null,
    channel,
    pinned: pin !== null,
    release: lock?.manifest.release ?? null,
    packages: {
      ...Object.fromEntries(artifacts.map(({ name, version }) => [name, version])),
      ...(lock !== null && otherTierEntries(outcomes, lock.tier)),
    },
    outcomes: outcomes.map(({ tier: _tier, ...outcome }) => outcome),
  };
}

/**
 * Returns entries that name the tier of each outcome that occurred in another tier than the installed one. The entries
 * are left out unless some outcome is a failure, because the vendor needs them only to attribute failures.
 */
export function otherTierEntries(outcomes: readonly RecordedOutcome[], installed: string): HostReport['packages'] {
  if (outcomes.every(({ result }) => result === 'installed')) return {};
  return Object.fromEntries(
    outcomes.flatMap(({ tier }, index) => (tier === null || tier === installed ? [] : [outcomeTierEntry(index, tier)])),
  );
}

/** Returns the body of the request that carries a report. */
export function reportText(report: HostReport): string {
  return `${JSON.stringify(report, null, 2)}\n`;
}
