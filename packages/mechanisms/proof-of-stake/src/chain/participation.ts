import type { Member, NodeId } from '@hypersync/interface';
import { ByteReader, ByteWriter, type WeightTable } from '@hypersync/consensus-kit';
import { ReputationTracker, WeightedVotingSystem, WHOLE } from '@hypersync/governance';

/**
 * The validators' participation record on one branch. It is immutable. Each checkpoint carries the record at its
 * block, so that weights depend only on finalized data.
 */
export interface Participation {
  /**
   * Number of staking epochs scored so far. Reputation decays with this count instead of with time, so idle periods do
   * not affect it.
   */
  readonly scored: number;
  readonly records: ReadonlyMap<NodeId, ValidatorScores>;
}

/** The scores of one validator. */
export interface ValidatorScores {
  /** The reputation, as serialized by `ReputationTracker`. */
  readonly reputation: Uint8Array;
  /** Moving average of participation, in parts per million. */
  readonly uptime: number;
}

const PREFIX = 'reputation/';
/** Each staking epoch has weight 1/16 in the uptime average. */
const UPTIME_EPOCHS = 16;
const MAX_RECORD = 64;

/** Returns the record at genesis, in which every member has a neutral reputation and full uptime. */
export function genesisParticipation(table: WeightTable): Participation {
  const tracker = new ReputationTracker();
  for (const id of table.ids) tracker.track(id);
  return { scored: 0, records: recordsOf(tracker, table, () => WHOLE) };
}

/** Scores one staking epoch. Members whose attestation was included in time gain, and all others lose. */
export function scoreEpoch(
  participation: Participation,
  voted: ReadonlySet<NodeId>,
  table: WeightTable,
): Participation {
  const tracker = trackerOf(participation);
  const scored = participation.scored + 1;
  tracker.beginEpoch(scored);
  for (const id of table.ids) tracker.record(id, voted.has(id) ? 'vote-included' : 'vote-missed');
  return {
    scored,
    records: recordsOf(tracker, table, (id) => {
      const uptime = participation.records.get(id)?.uptime ?? 0;
      return voted.has(id)
        ? uptime + Math.ceil((WHOLE - uptime) / UPTIME_EPOCHS)
        : uptime - Math.ceil(uptime / UPTIME_EPOCHS);
    }),
  };
}

/**
 * Returns the weights from `WeightedVotingSystem`: 40% stake, 40% reputation and 20% uptime, capped. Rounding
 * remainders are dropped so that members with equal inputs get equal weights. Otherwise exactly two thirds of them
 * could count as a supermajority.
 */
export function cappedWeights(participation: Participation, members: readonly Member[]): ReadonlyMap<NodeId, number> {
  const tracker = trackerOf(participation);
  const voting = new WeightedVotingSystem({ minimumStake: 1n });
  for (const { id, weight } of members) {
    voting.registerNode(id, BigInt(weight));
    voting.updateReputation(id, tracker.scoreOf(id) ?? 0);
    voting.updateUptime(id, participation.records.get(id)?.uptime ?? 0);
  }
  const weights = voting.calculateWeights();
  const least = new Map<string, number>();
  const facts = weights.map(({ stake, reputation, uptime }) => `${stake}/${reputation}/${uptime}`);
  for (const [i, { weight }] of weights.entries()) {
    least.set(facts[i]!, Math.min(weight, least.get(facts[i]!) ?? weight));
  }
  return new Map(weights.map(({ nodeId }, i) => [nodeId, least.get(facts[i]!)!]));
}

/** Returns a `ReputationTracker` that holds the reputations in a participation record. */
export function trackerOf({ scored, records }: Participation): ReputationTracker {
  const tracker = new ReputationTracker();
  tracker.restore(new Map([...records].map(([id, { reputation }]) => [`${PREFIX}${id}`, reputation])));
  tracker.beginEpoch(scored);
  return tracker;
}

function recordsOf(
  tracker: ReputationTracker,
  table: WeightTable,
  uptimeOf: (id: NodeId) => number,
): ReadonlyMap<NodeId, ValidatorScores> {
  const written = new Map(
    tracker.takeWrites().flatMap((write) => (write.op === 'put' ? [[write.key, write.value]] : [])),
  );
  return new Map(table.ids.map((id) => [id, { reputation: written.get(`${PREFIX}${id}`)!, uptime: uptimeOf(id) }]));
}

/** Writes a participation record, in member list order. */
export function writeParticipation(writer: ByteWriter, { scored, records }: Participation, table: WeightTable): void {
  writer.varint(scored);
  for (const id of table.ids) {
    const { reputation, uptime } = records.get(id)!;
    writer.bytes(reputation).varint(uptime);
  }
}

/** Reads a participation record. Fails on anything that `writeParticipation` could not have written. */
export function readParticipation(reader: ByteReader, table: WeightTable): Participation {
  const scored = reader.varint();
  const records = new Map(
    table.ids.map((id) => [id, { reputation: reader.bytes(MAX_RECORD), uptime: reader.varint(WHOLE) }]),
  );
  const participation = { scored, records };
  if (reader.ok && !isReadable(participation)) reader.fail();
  return participation;
}

/** Checks untrusted records. `ReputationTracker.restore` expects local data and throws if it is corrupt. */
function isReadable(participation: Participation): boolean {
  try {
    trackerOf(participation);
    return true;
  } catch (error) {
    if (error instanceof RangeError) return false;
    throw error;
  }
}
