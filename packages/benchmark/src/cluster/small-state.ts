import { join } from 'node:path';
import { ClientProcess } from './client-process.ts';
import { ours, type Contestant } from './contestants.ts';
import { installCheckout, type Installation } from './installation.ts';
import { mustRun, withReleasedLab, type ReleasedLab } from '../lab.ts';
import { pairedRatio } from '../paired.ts';
import { median, type BenchmarkRow } from '../result.ts';

const ROUNDS = 7;
const ROUND_MS = 1000;
const WARM_UP_MS = 4000;

/** Compares the write rate with that of the first release, which kept the state in memory. */
export async function smallStateRows(): Promise<readonly BenchmarkRow[]> {
  const installation = await installCheckout();
  return withReleasedLab((released) => measure(installation, released));
}

async function measure(
  { root: current, folder }: Installation,
  released: ReleasedLab,
): Promise<readonly BenchmarkRow[]> {
  const earlier = join(folder, 'released-host');
  const source = ['--license', released.license, '--registry', released.registry];
  mustRun([process.execPath, released.installer, ...source, '--tier', 'PRO', '--root', earlier]);
  await using running = new AsyncDisposableStack();
  const sides: { cluster: Contestant; client: ClientProcess }[] = [];
  for (const [i, root] of [current, earlier].entries()) {
    const cluster = await ours(root, join(folder, `cluster-${i}`));
    running.defer(() => cluster.processes.forEach((one) => one.kill('SIGKILL')));
    cluster.processes.push(...(await Promise.all([0, 1, 2].map((place) => cluster.start(place)))));
    const client = running.use(new ClientProcess(cluster));
    for (const depth of [64, 1]) await client.order({ action: 'write', depth, ms: WARM_UP_MS }, [0, 1, 2]);
    sides.push({ cluster, client });
  }
  const rows: BenchmarkRow[] = [];
  for (const depth of [1, 16, 256]) {
    const [now, before] = [[], []] as [number[], number[]];
    for (let round = 0; round < ROUNDS; round++)
      for (const [i, rates] of [now, before].entries()) {
        const { cluster, client } = sides[i]!;
        rates.push((await client.measure({ action: 'write', depth, ms: ROUND_MS }, await cluster.leader())).rate);
      }
    const peer = { name: `release ${released.version}`, value: median(before), ratio: pairedRatio(now, before) };
    const budget = { words: 'no loss; required 0.6', met: peer.ratio >= 1 };
    rows.push({
      group: 'small-state',
      what: `writes of 256 B, ${depth} in flight`,
      unit: '/s',
      ours: median(now),
      peer,
      budget,
    });
  }
  return rows;
}
