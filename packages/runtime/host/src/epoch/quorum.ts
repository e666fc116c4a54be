import type { Descriptor, Member, NodeId, Status } from '@hypersync/interface';
import type { PlainConfig } from '../plugins/config.ts';
import type { Epoch } from './epoch.ts';
import { faultyStores, votingMembers } from './fault-model.ts';

/** The parts of a descriptor that determine a mechanism's quorum. */
interface QuorumTraits {
  readonly faults: Pick<Descriptor['faults'], 'liveness'>;
  readonly capabilities: Pick<Descriptor['capabilities'], 'weights'>;
}

/** The quorum that a mechanism applies to the members of an epoch. */
export interface Quorum {
  /** The members, with the weights that their votes really have. The most costly to lose come first. */
  readonly voters: readonly Member[];
  /** Whether the mechanism can commit a write with only these members. */
  readonly isMetBy: (available: readonly NodeId[]) => boolean;
}

/**
 * Returns a mechanism's quorum. The descriptor and the epoch's record give the rule with which the epoch begins. A
 * running mechanism updates it through the `weights` and `tolerates` entries of its status (see `Status.detail`).
 *
 * @param leader The established leader. While it is available, Flexible Paxos needs no quorum for an election.
 */
export function quorumOf(
  descriptor: QuorumTraits,
  epoch: Pick<Epoch, 'governance'> & { readonly members: readonly Member[]; readonly config: PlainConfig },
  detail: Status['detail'] = {},
  leader: NodeId | null = null,
): Quorum {
  const inForce = parseWeights(detail['weights']);
  const { config } = epoch;
  const voters = votingMembers(epoch, descriptor.capabilities).map(({ id, weight }) => ({
    id,
    weight: inForce === null ? weight : (inForce.get(id) ?? 0),
  }));
  const { tolerates } = detail;
  const isMetBy = (ids: readonly NodeId[]): boolean => {
    const present = new Set(ids);
    const available = voters.filter(({ id }) => present.has(id));
    if (typeof tolerates === 'number') return available.length >= voters.length - tolerates;
    const [toElect, toWrite] = quorumSizes(config, 'readQuorum', 'writeQuorum', voters.length) ?? [];
    if (toElect === undefined || toWrite === undefined) return hasEnoughWeight(descriptor, config, voters, available);
    return available.length >= (leader !== null && ids.includes(leader) ? toWrite : Math.max(toElect, toWrite));
  };
  // Among members of equal weight, the leader is the most costly to lose.
  voters.sort((a, b) => b.weight - a.weight || Number(b.id === leader) - Number(a.id === leader));
  return { voters, isMetBy };
}

/**
 * Returns how many of the available members can fail before the quorum is lost, or -1 if it is already lost. It assumes
 * the worst case, in which the members with the most weight fail first.
 */
export function remainingTolerance({ voters, isMetBy }: Quorum, available: readonly NodeId[]): number {
  const heaviestFirst = voters.filter(({ id }) => available.includes(id)).map(({ id }) => id);
  // Fewer members never make a quorum where more do not, so a binary search finds the limit.
  let [tolerated, tooMany] = [-1, heaviestFirst.length];
  while (tooMany - tolerated > 1) {
    const failed = (tolerated + tooMany) >> 1;
    if (isMetBy(heaviestFirst.slice(failed))) tolerated = failed;
    else tooMany = failed;
  }
  return tolerated;
}

/**
 * Whether the available members have the weight of a quorum. The first rule that applies decides:
 *
 * 1. With `faultyStores`, two quorums must overlap in more weight than that many of the heaviest members have.
 * 2. With `readPercent` or `writePercent`, the members must reach the larger of the read and the write quorum.
 * 3. Otherwise no weight is missing, or less than the share that the mechanism's liveness bound gives.
 *
 * @param voters All members, heaviest first.
 */
function hasEnoughWeight(
  { faults }: QuorumTraits,
  config: PlainConfig,
  voters: readonly Member[],
  available: readonly Member[],
): boolean {
  const [total, availableWeight] = [weightOf(voters), weightOf(available)];
  const byzantine = faultyStores(config);
  const heaviest = voters.slice(0, byzantine);
  if (byzantine > 0) return 2 * availableWeight > total + weightOf(heaviest);
  const percents = quorumSizes(config, 'readPercent', 'writePercent', 100);
  if (percents !== null) return availableWeight * 100 >= Math.max(...percents) * total;
  const { numerator, denominator } = faults.liveness;
  return availableWeight === total || (total - availableWeight) * denominator < numerator * total;
}

/** Parses a list such as `a:3,b:1`. Returns null if there is none or it is malformed. */
function parseWeights(list: Status['detail'][string] | undefined): ReadonlyMap<NodeId, number> | null {
  if (typeof list !== 'string') return null;
  const weights = new Map<NodeId, number>();
  for (const entry of list.split(',')) {
    const [, id, weight] = /^(.+):(\d+)$/.exec(entry) ?? [];
    if (id === undefined) return null;
    weights.set(id, Number(weight));
  }
  return weights;
}

/**
 * Returns the sizes of two intersecting quorums, deriving one from the other if necessary. Returns null if neither is
 * configured.
 */
function quorumSizes(config: PlainConfig, one: string, other: string, whole: number): [number, number] | null {
  const [a, b] = [numberIn(config, one), numberIn(config, other)];
  return a + b === 0 ? null : [a || whole + 1 - b, b || whole + 1 - a];
}

function numberIn(config: PlainConfig, key: string): number {
  const value = config[key];
  return typeof value === 'number' ? value : 0;
}

const weightOf = (members: readonly Member[]): number => members.reduce((sum, { weight }) => sum + weight, 0);
