/**
 * @file The members, keys and voting weights of past epochs, which are needed to verify their certificates. Each
 * genesis carries this history, so it reaches every member that enters the epoch.
 *
 * The history is a list of segments, oldest first, each of which can be decoded alone. A segment is a list of periods:
 *
 * 1. A flag that is set if only the weights differ from the period before.
 * 2. Unless it is set, the canonical JSON of the mechanism, its settings and the members' IDs and keys.
 * 3. The distance from the end of the period before to the first epoch, and from there to the last epoch.
 * 4. Each member's weight or, if the flag is set, the zigzag code of its change.
 */
import { canonicalJson, LIMITS } from '@hypersync/base';
import { AbiReader, AbiWriter } from '@hypersync/interface';
import { type ClusterMember, type Epoch, type Genesis } from './epoch.ts';
import { capsStakes, votingMembers } from './fault-model.ts';
import { mechanismConfigOf } from './features.ts';
import { capsAllVotes, hasHistory } from './old-rules.ts';

/** Consecutive epochs that have the same mechanism, settings, members and voting weights. */
export interface EpochPeriod {
  readonly firstEpoch: number;
  readonly lastEpoch: number;
  readonly mechanism: string;
  /** The settings that the mechanism ran with. Some verifiers of certificates need them. */
  readonly config: Epoch['config'];
  readonly members: readonly Omit<ClusterMember, 'address'>[];
}

type History = Pick<Genesis, 'epoch' | 'history'>;
type Setup = readonly [mechanism: string, config: Epoch['config'], members: readonly (readonly [string, string])[]];

/** The size from which a segment is left alone. An epoch change decodes and encodes only the last segment. */
const SEGMENT_BYTES = 16 * 1024;
/** Larger weights are stored whole, so that the code of a change is always a safe integer. */
const MAX_DELTA_WEIGHT = 2 ** 50;

/**
 * Returns the history with which the epoch `next` starts. The oldest segments are dropped when it exceeds `maxBytes`.
 * The limits decide the bytes of a genesis, so changing one takes a new feature version.
 */
export function extendHistory(
  { epoch, history = [] }: History,
  next: Epoch,
  maxBytes: number = LIMITS.epochHistoryBytes,
): Genesis['history'] {
  if (!hasHistory(next)) return undefined;
  const last = history.at(-1);
  const periods = withEpoch(last === undefined ? [] : decodeSegment(last), epoch);
  // A full segment is closed only when a new period starts, so that no period spans two segments.
  const startsSegment =
    last !== undefined && last.length >= SEGMENT_BYTES && periods.at(-1)!.firstEpoch === epoch.number;
  const segments = startsSegment
    ? [...history, encodeSegment(periods.slice(-1))]
    : [...history.slice(0, -1), encodeSegment(periods)];
  let bytes = segments.reduce((sum, { length }) => sum + length, 0);
  while (bytes > maxBytes && segments.length > 1) bytes -= segments.shift()!.length;
  return segments;
}

/** Yields the periods that end in or after the epoch `since`, oldest first. The last one includes the current epoch. */
export function* periodsSince({ epoch, history = [] }: History, since: number): Generator<EpochPeriod> {
  const start = history.findLastIndex((segment) => readPeriods(segment).next().value!.firstEpoch <= since);
  const endsInRange = ({ lastEpoch }: EpochPeriod): boolean => lastEpoch >= since;
  for (const segment of history.slice(Math.max(0, start), -1)) yield* readPeriods(segment).filter(endsInRange);
  yield* withEpoch(history.slice(-1).flatMap(decodeSegment), epoch).filter(endsInRange);
}

/** Returns the last periods, oldest first. */
export function lastPeriods({ epoch, history = [] }: History, count: number): readonly EpochPeriod[] {
  let periods: readonly EpochPeriod[] = [];
  for (const segment of history.toReversed()) {
    if (periods.length >= count) break;
    periods = [...decodeSegment(segment), ...periods];
  }
  return withEpoch(periods, epoch).slice(-count);
}

/** Returns the most members that the cluster has had, as far as its history goes back. */
export function largestSize(genesis: History): number {
  return periodsSince(genesis, 1).reduce((most, { members }) => Math.max(most, members.length), 0);
}

/** Returns the members of an epoch as a verifier needs them. */
export function votersOf({ members }: Epoch): EpochPeriod['members'] {
  return members.map(({ id, weight, publicKey }) => ({ id, weight, publicKey }));
}

/** Returns the members of a period with the weights of their votes, which are capped under proof-of-stake. */
export function votingWeightsOf({ members, config }: EpochPeriod): EpochPeriod['members'] {
  return votingMembers({ members, config });
}

/** Adds an epoch to the last period, or starts a new one. It copies named fields only, as the record has secrets. */
function withEpoch(periods: readonly EpochPeriod[], epoch: Epoch): readonly EpochPeriod[] {
  const { number, mechanism } = epoch;
  // A verifier learns from the settings which votes count.
  const isStrict = capsStakes(epoch) && capsAllVotes(epoch);
  const config = { ...mechanismConfigOf(epoch), ...(isStrict && { onlyCappedVotes: true }) };
  const own = { firstEpoch: number, lastEpoch: number, mechanism, config, members: votersOf(epoch) };
  const last = periods.at(-1);
  const continues =
    last?.lastEpoch === number - 1 &&
    setupText(last) === setupText(own) &&
    last.members.every(({ weight }, i) => weight === own.members[i]!.weight);
  return continues ? [...periods.slice(0, -1), { ...last, lastEpoch: number }] : [...periods, own];
}

function setupText({ mechanism, config, members }: EpochPeriod): string {
  return canonicalJson([mechanism, config, members.map(({ id, publicKey }) => [id, publicKey])]);
}

function encodeSegment(periods: readonly EpochPeriod[]): Uint8Array {
  const writer = new AbiWriter(Number.MAX_SAFE_INTEGER);
  let before: EpochPeriod | undefined;
  for (const period of periods) {
    const base = before !== undefined && differsOnlyInWeights(before, period) ? before : undefined;
    writer.flag(base !== undefined);
    if (base === undefined) writer.text(setupText(period));
    writer.uint(period.firstEpoch - (before?.lastEpoch ?? 0));
    writer.uint(period.lastEpoch - period.firstEpoch);
    for (const [i, { weight }] of period.members.entries())
      writer.uint(base === undefined ? weight : toZigzag(weight - base.members[i]!.weight));
    before = period;
  }
  return writer.written().slice();
}

function differsOnlyInWeights(a: EpochPeriod, b: EpochPeriod): boolean {
  return (
    a.mechanism === b.mechanism &&
    (a.config === b.config || canonicalJson(a.config) === canonicalJson(b.config)) &&
    a.members.length === b.members.length &&
    a.members.every(({ id, publicKey, weight }, i) => {
      const other = b.members[i]!;
      return id === other.id && publicKey === other.publicKey && Math.max(weight, other.weight) <= MAX_DELTA_WEIGHT;
    })
  );
}

const decodeSegment = (segment: Uint8Array): EpochPeriod[] => [...readPeriods(segment)];

function* readPeriods(segment: Uint8Array): Generator<EpochPeriod, undefined> {
  const reader = new AbiReader(segment, false);
  let before: EpochPeriod | undefined;
  while (!reader.atEnd) {
    const base = reader.flag() ? before : undefined;
    const { mechanism, config, members: named } = base ?? parseSetup(reader.text());
    const firstEpoch: number = (before?.lastEpoch ?? 0) + reader.uint();
    const lastEpoch = firstEpoch + reader.uint();
    const members = named.map(({ id, weight, publicKey }) => ({
      id,
      weight: base === undefined ? reader.uint() : weight + fromZigzag(reader.uint()),
      publicKey,
    }));
    before = { firstEpoch, lastEpoch, mechanism, config, members };
    yield before;
  }
}

function parseSetup(text: string): Pick<EpochPeriod, 'mechanism' | 'config' | 'members'> {
  const [mechanism, config, members] = JSON.parse(text) as Setup;
  return { mechanism, config, members: members.map(([id, publicKey]) => ({ id, weight: 0, publicKey })) };
}

const toZigzag = (change: number): number => (change < 0 ? -2 * change - 1 : 2 * change);
const fromZigzag = (code: number): number => (code % 2 === 1 ? -(code + 1) / 2 : code / 2);
