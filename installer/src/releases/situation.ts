/** @file The facts from which a release is selected. */
import type { ReleaseLines, LockFile, TierId } from '@hypersync/manifest';
import type { MetadataStore, TrustedCatalog } from '@hypersync/trust';
import type { Wanted } from '../command-line/request.ts';
import type { Context } from '../context.ts';
import { suggest } from '../suggest.ts';
import type { Choice } from './choice.ts';
import type { Decline } from './history.ts';

export interface SelectionRequest {
  readonly catalog: TrustedCatalog;
  readonly tier: TierId;
  readonly license: { readonly customer: string; readonly floor: number } | null;
  readonly wanted: Wanted;
  /** The release that an offline bundle says it holds. */
  readonly bundled: number | null;
  /** Whether this host has accepted newer metadata than that bundle's. */
  readonly isBundleOutdated: boolean;
  /** This host's trust metadata, or null if the release is for another host. */
  readonly metadata: MetadataStore | null;
}

export interface Situation extends SelectionRequest {
  readonly context: Context;
  readonly choice: Choice;
  readonly declined: readonly Decline[];
  readonly releaseLines: ReleaseLines;
  /** The active generation. */
  readonly lock: LockFile | null;
  /** The generation that the move starts from. Under an updater, it is the one that the node runs. */
  readonly start: LockFile | null;
}

/** Returns the command that upgrades this host, or its cluster if an updater asks. */
export function upgradeCommand(
  { context, wanted, tier, lock }: Situation,
  ...flags: readonly (string | number)[]
): string {
  if (wanted.isForCluster === true) return ['hypersync', 'upgrade', ...flags].join(' ');
  return suggest(context, ...(lock?.tier === tier ? ['upgrade'] : ['--tier', tier]), ...flags);
}
