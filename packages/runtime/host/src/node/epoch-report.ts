import { codes, HyperSyncError } from '@hypersync/base';
import { lastPeriods, periodsSince, votingWeightsOf, type EpochPeriod } from '../epoch/epoch-history.ts';
import type { Node } from './node.ts';

/** A period whose members have a `votingWeight` if the mechanism caps their recorded weights. */
interface ExportedPeriod extends EpochPeriod {
  readonly members: readonly (EpochPeriod['members'][number] & { readonly votingWeight?: number })[];
}

/** A part of the cluster's record of its epochs. */
export interface EpochPage {
  /** Null until the cluster is founded. */
  readonly clusterId: string | null;
  /** The oldest epoch on record. */
  readonly recordedSince: number;
  /** Oldest first. */
  readonly periods: readonly ExportedPeriod[];
  /** The `since` of the next page; null on the last one. */
  readonly next: number | null;
}

/** Bounds a page by the members of all its periods. */
const PAGE_MEMBERS = 2000;
const RECENT_PERIODS = 64;

/**
 * Returns the members, keys and voting weights of one epoch, or a page of those from the epoch `since` on.
 *
 * @throws HS-2603 if no such epoch is on record.
 */
export function listEpochs(
  node: Node,
  { epoch, since = 1 }: { readonly epoch?: number | undefined; readonly since?: number | undefined } = {},
): EpochPage {
  const { genesis } = node.member;
  const recordedSince = periodsSince(genesis, 1).next().value!.firstEpoch;
  const page = (some: readonly EpochPeriod[], next: number | null): EpochPage => ({
    clusterId: node.clusterId,
    recordedSince,
    periods: some.map(withVotingWeights),
    next,
  });
  const periods: EpochPeriod[] = [];
  let members = 0;
  for (const period of periodsSince(genesis, epoch ?? since)) {
    if (epoch !== undefined) {
      if (period.firstEpoch > epoch) break;
      return page([{ ...period, firstEpoch: epoch, lastEpoch: epoch }], null);
    }
    if (members >= PAGE_MEMBERS) return page(periods, period.firstEpoch);
    members += period.members.length;
    periods.push(period);
  }
  if (periods.length > 0) return page(periods, null);
  throw new HyperSyncError(
    codes.epochNotOnRecord,
    `Epoch ${epoch ?? since} is not on record. Node "${node.id}" is in epoch ${genesis.epoch.number}, and its record begins with epoch ${recordedSince}.`,
  );
}

function withVotingWeights(period: EpochPeriod): ExportedPeriod {
  const voters = votingWeightsOf(period);
  if (voters === period.members) return period;
  return { ...period, members: period.members.map((one, i) => ({ ...one, votingWeight: voters[i]!.weight })) };
}

/** Returns the last 64 periods, oldest first. */
export function recentEpochsOf(node: Node): readonly EpochPeriod[] {
  return lastPeriods(node.member.genesis, RECENT_PERIODS);
}
