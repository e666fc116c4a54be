/** @file The speed of the key API under the mechanisms that hold their own keys. */
import { randomInt } from 'node:crypto';
import { ClientProcess, VALUE_BYTES } from '../cluster/client-process.ts';
import { keyAt } from '../cluster/data/keys.ts';
import { installCheckout, type Installation } from '../cluster/installation.ts';
import { serverCpu } from '../cluster/rounds.ts';
import { RoundTimer, type Timed } from '../cluster/timing.ts';
import { Variables } from '../cluster/variables.ts';
import { pairedRatio } from '../paired.ts';
import { median, type BenchmarkRow } from '../result.ts';
import { pipeline, RunningCluster } from './running-cluster.ts';

const MERGING = ['crdt', 'vector-clock', 'merkle-tree'];
export const KEYED = [...MERGING, 'quorum'];
const ROUND_MS = 1000;
/** The warm-up is counted in operations, so that a slow machine also measures compiled code. */
const WARM_UP = { serial: 2000, concurrent: 30_000 };

interface Plan {
  readonly rounds: number;
  /** The longest warm-up of one side. */
  readonly warmUpMs: number;
}

interface Side {
  readonly name: string;
  readonly cluster: RunningCluster;
  readonly load: (depth: number) => Promise<Timed>;
}

/** One figure for each round. */
interface Samples {
  readonly name: string;
  readonly rates: number[];
  /** The CPU time of all members per operation, in µs. */
  readonly cpu: number[];
}

export async function keyedRows(): Promise<readonly BenchmarkRow[]> {
  const variables = new Variables(process.env, 'BENCH_KEYED_');
  const parts = variables.list('ROWS', ['put', 'get']) ?? ['put', 'get'];
  const mechanisms = variables.list('MECHANISMS', KEYED) ?? KEYED;
  const plan = { rounds: variables.count('ROUNDS', 6), warmUpMs: 1000 * variables.count('WARM_UP_SECONDS', 30) };
  const installation = await installCheckout();
  const rows = parts.includes('put') ? await putRows(installation, mechanisms, plan) : [];
  if (parts.includes('get')) for (const id of mechanisms) rows.push(...(await getRows(installation, id, plan)));
  return rows;
}

async function putRows(installation: Installation, mechanisms: readonly string[], plan: Plan): Promise<BenchmarkRow[]> {
  await using running = new AsyncDisposableStack();
  const sides: Side[] = [];
  for (const name of ['raft', ...MERGING.filter((id) => mechanisms.includes(id))]) {
    const cluster = running.use(await RunningCluster.start(installation, name, 3));
    const client = running.use(new ClientProcess(cluster.store));
    const load = async (depth: number): Promise<Timed> =>
      client.measure({ action: 'put', depth, ms: ROUND_MS }, name === 'raft' ? await cluster.store.leader() : 0);
    sides.push({ name, cluster, load });
  }

  const rows: BenchmarkRow[] = [];
  for (const depth of [256, 1]) {
    const [raft, ...others] = await alternate(sides, depth, plan);
    for (const side of others)
      rows.push(...rowsOf(`${side.name}, puts of ${VALUE_BYTES} B, ${depth} in flight`, side, raft!, 1));
  }
  return rows;
}

async function getRows(installation: Installation, mechanism: string, plan: Plan): Promise<BenchmarkRow[]> {
  await using running = new AsyncDisposableStack();
  const sides: Side[] = [];
  for (const keys of [2000, 200_000]) {
    const cluster = running.use(await RunningCluster.start(installation, mechanism, 1));
    const { kv } = cluster.client();
    await pipeline(keys, 256, (i) => kv.put(keyAt(i), new Uint8Array(16)));
    const load = async (): Promise<Timed> => {
      const timer = new RoundTimer(ROUND_MS / 2);
      await timer.repeat(async () => {
        if ((await kv.get(keyAt(randomInt(keys)))) === undefined) throw new Error('A get missed a stored key.');
      });
      return timer.result();
    };
    sides.push({ name: `${keys.toLocaleString('en-US')} keys`, cluster, load });
  }

  const [few, many] = await alternate(sides, 1, plan);
  return rowsOf(`${mechanism}, gets at ${many!.name}`, many!, few!, 0.5);
}

/** Loads the sides in turn, and reverses their order in every round. */
async function alternate(
  sides: readonly Side[],
  depth: number,
  { rounds, warmUpMs }: Plan,
): Promise<readonly Samples[]> {
  const all = sides.map((side): Side & Samples => ({ ...side, rates: [], cpu: [] }));
  for (const { cluster, load } of sides) {
    let left = depth === 1 ? WARM_UP.serial : WARM_UP.concurrent;
    const deadline = performance.now() + warmUpMs;
    while (left > 0 && performance.now() < deadline) left -= (await load(depth)).latencies.length;
    await cluster.untilQuiet();
  }

  for (let round = 0; round < rounds; round++) {
    for (const { cluster, load, rates, cpu } of round % 2 === 0 ? all : all.toReversed()) {
      const before = serverCpu(cluster.store);
      const { rate, latencies } = await load(depth);
      await cluster.untilQuiet();
      rates.push(rate);
      cpu.push((serverCpu(cluster.store) - before) / latencies.length);
    }
  }
  return all;
}

function rowsOf(what: string, side: Samples, peer: Samples, leastRatio: number): BenchmarkRow[] {
  const figures = (field: 'rates' | 'cpu') => ({
    group: 'keyed',
    ours: median(side[field]),
    peer: { name: peer.name, value: median(peer[field]), ratio: pairedRatio(side[field], peer[field]) },
  });
  const rate = figures('rates');
  return [
    { ...rate, what, unit: '/s', budget: { words: `at least ${leastRatio}`, met: rate.peer.ratio >= leastRatio } },
    { ...figures('cpu'), what: `${what}, CPU`, unit: 'µs', budget: null },
  ];
}
