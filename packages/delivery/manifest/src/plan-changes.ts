import compare from 'semver/functions/compare.js';
import type { LockFile } from './lock-file.ts';
import type { TierManifest } from './tier-manifest.ts';

/** The planned action for one artifact. */
export interface PlanChange {
  /** A mechanism ID, or `runtime`. */
  readonly id: string;
  readonly name: string;
  readonly action: 'add' | 'upgrade' | 'downgrade' | 'replace' | 'remove' | 'keep';
  readonly from: string | null;
  readonly to: string | null;
  /** Bytes to download; 0 for keep and remove. */
  readonly bytes: number;
}

/** The changes of a plan: the runtime first, then the plugins sorted by ID. */
export type PlanChanges = readonly PlanChange[];

/**
 * Computes the changes from the current lock file (null on a new host) to a manifest. `replace` means that the version
 * is the same but its digest differs.
 */
export function planChanges(current: LockFile | null, wanted: TierManifest): PlanChanges {
  const changes: PlanChange[] = [changeOf('runtime', current?.runtime ?? null, wanted.runtime)];
  const ids = new Set([...Object.keys(current?.plugins ?? {}), ...wanted.plugins.map((plugin) => plugin.mechanism.id)]);
  for (const id of [...ids].sort()) {
    const entry = wanted.plugins.find((plugin) => plugin.mechanism.id === id) ?? null;
    changes.push(changeOf(id, current?.plugins[id] ?? null, entry));
  }
  return changes;
}

interface Held {
  readonly name: string;
  readonly version: string;
  readonly sha512: string;
}

interface Wanted {
  readonly name: string;
  readonly version: string;
  readonly tarball: { readonly size: number; readonly sha512: string };
}

function changeOf(id: string, held: Held | null, wanted: Wanted | null): PlanChange {
  const name = wanted?.name ?? held?.name ?? id;
  const base = { id, name, from: held?.version ?? null, to: wanted?.version ?? null };
  if (wanted === null) return { ...base, action: 'remove', bytes: 0 };
  if (held === null) return { ...base, action: 'add', bytes: wanted.tarball.size };
  if (held.sha512 === wanted.tarball.sha512) return { ...base, action: 'keep', bytes: 0 };
  const order = compare(wanted.version, held.version);
  const bytes = wanted.tarball.size;
  if (order === 0) return { ...base, action: 'replace', bytes };
  return { ...base, action: order > 0 ? 'upgrade' : 'downgrade', bytes };
}

/** Whether one semantic version precedes another. */
export const isOlderVersion = (version: string, than: string): boolean => compare(version, than) < 0;
