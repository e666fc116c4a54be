import { median, type BenchmarkRow } from '../result.ts';
import { bftSmartRate } from './bft-smart.ts';
import { runCluster, type ClusterFigures, type ClusterRun } from './process-cluster.ts';

/**
 * Limits on the young and old generations of a replica's heap, in MiB. Without them, V8 sizes the heap by the machine.
 */
const HEAP = ['--max-semi-space-size=4', '--max-old-space-size=96'];
const SECOND = 1000;
const MEBIBYTE = 1024 * 1024;
const ROUNDS = 3;
const MILLION = 1_000_000;
const MEMORY_LIMIT_MB = 200;
const PEER_WORDS = 'BFT-SMaRt without signatures: 3,500 to 4,200 on such a machine';

const FOUR: ClusterRun = {
  mechanism: 'pbft',
  nodes: 4,
  clients: 64,
  valueBytes: 256,
  warmUpMs: 3 * SECOND,
  durationMs: 8 * SECOND,
  execArgv: HEAP,
};
/** A load light enough that no queue forms, so that latency excludes queueing. */
const LIGHT_LOAD: ClusterRun = { ...FOUR, clients: 16 };
/** Ten processes need a longer JIT warm-up. */
const TEN: ClusterRun = { ...FOUR, nodes: 10, clients: 20, warmUpMs: 12 * SECOND };
const MACS = { sessionMacs: true, config: { authentication: 'channel' } } as const;

/**
 * Measures PBFT replicas as real processes, with TCP on loopback, Ed25519 from `node:crypto`, in-memory storage and
 * closed-loop clients at every replica. The variants take turns, so that a change in the machine's speed affects all of
 * them alike.
 */
export async function pbftRows(): Promise<readonly BenchmarkRow[]> {
  const [signed, withMacs] = await inTurns([FOUR, { ...FOUR, ...MACS }]);
  const [lightSigned, lightWithMacs] = await inTurns([LIGHT_LOAD, { ...LIGHT_LOAD, ...MACS }]);
  const [tenSigned, tenWithMacs] = await inTurns([TEN, { ...TEN, ...MACS }]);
  return [
    ...fourRows(signed!, withMacs!),
    ...lightLoadRows(lightSigned!, lightWithMacs!),
    ...(await peerRows()),
    ...tenRows(tenSigned!, tenWithMacs!),
    ...(await wireRows()),
    ...(await guardRows()),
    await memoryRow(),
  ];
}

/** Performs the runs in turn, `ROUNDS` times, and returns the figures of each run by round. */
async function inTurns(runs: readonly ClusterRun[]): Promise<ClusterFigures[][]> {
  const figures: ClusterFigures[][] = runs.map(() => []);
  for (let round = 0; round < ROUNDS; round++) {
    const order = round % 2 === 0 ? [...runs.keys()] : [...runs.keys()].reverse();
    for (const place of order) figures[place]!.push(await runCluster(runs[place]!));
  }
  return figures;
}

type Metric = (figures: ClusterFigures) => number;
const PER_SECOND: Metric = ({ perSecond }) => perSecond;
const P50: Metric = ({ p50 }) => p50;
const P99: Metric = ({ p99 }) => p99;
const PROCESSORS: Metric = ({ processors }) => processors;
const CPU: Metric = ({ cpuMicrosPerOperation }) => cpuMicrosPerOperation;

function row(
  what: string,
  unit: string,
  ours: number,
  budget: BenchmarkRow['budget'] = null,
  peer: BenchmarkRow['peer'] = null,
): BenchmarkRow {
  return { group: 'pbft', what, unit, ours, peer, budget };
}

/** Compares a figure with that of the variant called `name`. The ratio is the median of the rounds' ratios. */
function against(
  name: string,
  ours: readonly ClusterFigures[],
  theirs: readonly ClusterFigures[],
  pick: Metric,
): NonNullable<BenchmarkRow['peer']> {
  const ratio = median(ours.map((figures, i) => pick(figures) / pick(theirs[i]!)));
  return { name, value: median(theirs.map(pick)), ratio };
}

function fourRows(signed: readonly ClusterFigures[], withMacs: readonly ClusterFigures[]): BenchmarkRow[] {
  const rate = median(signed.map(PER_SECOND));
  const versus = (pick: Metric): BenchmarkRow['peer'] => against('session MACs', signed, withMacs, pick);
  return [
    row(
      'n=4, 256 B, every message signed',
      'op/s',
      rate,
      { words: `over 1,000 (${PEER_WORDS})`, met: rate > 1000 },
      versus(PER_SECOND),
    ),
    row('n=4, 256 B, every message signed, against the goal', 'op/s', rate, {
      words: 'goal: 10,000',
      met: rate >= 10_000,
    }),
    row('n=4, 256 B, p50', 'ms', median(signed.map(P50)), null, versus(P50)),
    row('n=4, 256 B, p99', 'ms', median(signed.map(P99)), null, versus(P99)),
    row('n=4, 256 B, CPU of all four', 'us/op', median(signed.map(CPU)), null, versus(CPU)),
  ];
}

function lightLoadRows(signed: readonly ClusterFigures[], withMacs: readonly ClusterFigures[]): BenchmarkRow[] {
  const [rate, delay] = [median(signed.map(PER_SECOND)), median(signed.map(P50))];
  const what = `n=4, 256 B, ${LIGHT_LOAD.clients * LIGHT_LOAD.nodes} clients`;
  const versus = (pick: Metric): BenchmarkRow['peer'] => against('session MACs', signed, withMacs, pick);
  return [
    row(`${what}: rate`, 'op/s', rate, { words: 'over 1,000', met: rate > 1000 }, versus(PER_SECOND)),
    row(`${what}: p50`, 'ms', delay, { words: 'below 50', met: delay < 50 }, versus(P50)),
  ];
}

function tenRows(signed: readonly ClusterFigures[], withMacs: readonly ClusterFigures[]): BenchmarkRow[] {
  const slow = median(signed.map(P99));
  const versus = (pick: Metric): BenchmarkRow['peer'] => against('session MACs', signed, withMacs, pick);
  return [
    row('n=10, 256 B, every message signed', 'op/s', median(signed.map(PER_SECOND)), null, versus(PER_SECOND)),
    row('n=10, 256 B, p99', 'ms', slow, { words: 'below 500', met: slow < 500 }, versus(P99)),
    row('n=10, 256 B, CPU of all ten', 'us/op', median(signed.map(CPU)), null, versus(CPU)),
    row('n=10, 256 B, average CPU cores used', '', median(signed.map(PROCESSORS)), null, versus(PROCESSORS)),
  ];
}

/** Compares the rate with BFT-SMaRt's. Returns no rows unless `BFT_SMART_HOME` names an installation of BFT-SMaRt. */
async function peerRows(): Promise<BenchmarkRow[]> {
  const home = process.env['BFT_SMART_HOME'];
  if (home === undefined) return [];
  const clients = LIGHT_LOAD.clients * LIGHT_LOAD.nodes;
  const pairs: { readonly ours: number; readonly theirs: number }[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    const ours = (await runCluster(LIGHT_LOAD)).perSecond;
    pairs.push({ ours, theirs: await bftSmartRate(home, { clients, valueBytes: LIGHT_LOAD.valueBytes }) });
  }
  const ratio = median(pairs.map(({ ours, theirs }) => ours / theirs));
  const value = median(pairs.map(({ theirs }) => theirs));
  return [
    row(
      `n=4, 256 B, ${clients} clients, every message signed, vs. a peer without signatures`,
      'op/s',
      median(pairs.map(({ ours }) => ours)),
      null,
      { name: 'BFT-SMaRt', value, ratio },
    ),
  ];
}

async function wireRows(): Promise<BenchmarkRow[]> {
  const { wireBytes, payloadBytes } = await runCluster({ ...FOUR, valueBytes: 1024 });
  const overhead = (100 * (wireBytes - payloadBytes)) / payloadBytes;
  return [
    row('n=4, 1 KiB, bytes on the wire beyond the payload copies', '%', overhead, {
      words: 'below 10',
      met: overhead < 10,
    }),
  ];
}

/**
 * Measures the Byzantine guard against a disabled guard, without an attack and with a member that floods invalid
 * signatures.
 */
async function guardRows(): Promise<BenchmarkRow[]> {
  const attacked = { ...FOUR, attack: true };
  const [calm, bare, guarded, open] = await inTurns([
    FOUR,
    { ...FOUR, guard: false },
    attacked,
    { ...attacked, guard: false },
  ]);
  return [
    row('n=4, guard, no attack: CPU', 'us/op', median(calm!.map(CPU)), null, against('no guard', calm!, bare!, CPU)),
    row(
      'n=4, guard, one of four floods with bad signatures: CPU of the others',
      'us/op',
      median(guarded!.map(CPU)),
      null,
      against('no guard', guarded!, open!, CPU),
    ),
    row(
      'n=4, guard, one of four floods with bad signatures: throughput',
      'op/s',
      median(guarded!.map(PER_SECOND)),
      null,
      against('no guard', guarded!, open!, PER_SECOND),
    ),
  ];
}

async function memoryRow(): Promise<BenchmarkRow> {
  const figures = await runCluster({ ...FOUR, operations: MILLION, durationMs: 900 * SECOND });
  const resident = figures.rss / MEBIBYTE;
  const count = figures.operations.toLocaleString('en-US');
  return row(`n=4, resident memory of the largest replica after ${count} operations`, 'MiB', resident, {
    words: `below ${MEMORY_LIMIT_MB} after a million`,
    met: resident < MEMORY_LIMIT_MB && figures.operations >= MILLION,
  });
}
