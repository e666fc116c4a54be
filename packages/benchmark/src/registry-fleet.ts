import { globSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { cpuSeconds, withLab, withProgram, type Lab } from './lab.ts';
import { median, type BenchmarkRow } from './result.ts';
import { oneHost } from './server.ts';

const HOSTS = 1000;
const HOSTS_AT_ONCE = 50;
const ROUNDS = 5;
const REQUESTS = 2000;
const REQUESTS_AT_ONCE = 32;

/** What `test/e2e/fleet.ts` prints: the proxy's address, and the servers behind it. */
interface Fleet {
  readonly address: string;
  readonly pids: readonly number[];
}

/** Measures two servers that share a tree in SeaweedFS, behind a caching nginx. */
export function fleetRows(): Promise<readonly BenchmarkRow[]> {
  return withLab((lab) =>
    withProgram(['test/e2e/fleet.ts', lab.tree], async (line) => {
      const fleet = JSON.parse(line) as Fleet;
      return [...(await hostRows(lab, fleet)), ...(await sizeRows(lab, fleet))];
    }),
  );
}

async function hostRows(lab: Lab, fleet: Fleet): Promise<readonly BenchmarkRow[]> {
  const failures: unknown[] = [];
  const start = performance.now();
  const cpu = await cpuOf(fleet, HOSTS, HOSTS_AT_ONCE, () =>
    oneHost(lab, fleet.address).catch((error: unknown) => void failures.push(error)),
  );
  for (const error of failures.slice(0, 3)) console.error('bench: a host failed:', error);
  return [
    {
      ...row(`${HOSTS} hosts: failures`, 'hosts', failures.length),
      budget: { words: 'none', met: failures.length === 0 },
    },
    row(`${HOSTS} hosts: time, all clients in one process`, 'ms', performance.now() - start),
    row('server CPU per installation', 'ms', 1000 * cpu),
  ];
}

/** Compares the cost of redirecting to a small and to a large tarball. */
async function sizeRows(lab: Lab, fleet: Fleet): Promise<readonly BenchmarkRow[]> {
  const headers = { authorization: `Bearer ${readFileSync(lab.licenses.PRO, 'utf8').trim()}` };
  const paths = globSync('packages/*/{runtime,mechanism-gossip}/-/*.tgz', { cwd: lab.tree });
  const costs = paths.map((): number[] => []);
  for (let round = 0; round < ROUNDS; round++) {
    for (const [i, path] of paths.entries()) {
      const request = async (): Promise<void> => {
        const { status } = await fetch(fleet.address + path.slice('packages'.length), { headers, redirect: 'manual' });
        if (status !== 307) throw new Error(`${status} for ${path}`);
      };
      costs[i]!.push(1e6 * (await cpuOf(fleet, REQUESTS, REQUESTS_AT_ONCE, request)));
    }
  }
  const kilobytes = (path: string): number => Math.round(statSync(join(lab.tree, path)).size / 1000);
  return paths.map((path, i) => row(`server CPU per download of ${kilobytes(path)} kB`, 'us', median(costs[i]!)));
}

/** Runs an action many times, and returns the servers' CPU seconds for each. */
async function cpuOf({ pids }: Fleet, times: number, atOnce: number, action: () => Promise<void>): Promise<number> {
  const used = (): number => pids.reduce((sum, pid) => sum + cpuSeconds(pid), 0);
  const before = used();
  let started = 0;
  const work = async (): Promise<void> => {
    while (started++ < times) await action();
  };
  await Promise.all(Array.from({ length: atOnce }, work));
  return (used() - before) / times;
}

function row(what: string, unit: string, ours: number): BenchmarkRow {
  return { group: 'fleet', what, unit, ours, peer: null, budget: null };
}
