import { join } from 'node:path';
import { ClientProcess } from './client-process.ts';
import { ours, type Contestant } from './contestants.ts';
import { mustRun, withLab, withReleasedLab, type Lab, type ReleasedLab } from '../lab.ts';
import { pairedRatio } from '../paired.ts';
import { median, type BenchmarkRow } from '../result.ts';

const ROUNDS = 7;
const ROUND_MS = 1000;
const WARM_UP_MS = 4000;

/** Compares the write rate with that of the first release, which kept the state in memory. */
export function smallStateRows(): Promise<readonly BenchmarkRow[]> {
  return withLab((lab) => withReleasedLab((released) => measure(lab, released)));
}

async function measure({ folder, installer, licenses }: Lab, released: ReleasedLab): Promise<readonly BenchmarkRow[]> {
  const installations = [
    [installer, '--license', licenses.PRO],
    [released.installer, '--license', released.license, '--registry', released.registry],
  ];
  await using running = new AsyncDisposableStack();
  const sides: { cluster: Contestant; client: ClientProcess }[] = [];
  for (const [i, words] of installations.entries()) {
    const root = join(folder, `host-${i}`);
    mustRun([process.execPath, ...words, '--tier', 'PRO', '--root', root]);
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
