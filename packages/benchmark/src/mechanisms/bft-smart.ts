import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout } from 'node:timers/promises';
import { median } from '../result.ts';

const REPLICAS = [0, 1, 2, 3];
/** The JVM's JIT compiler takes longer to warm up than V8's. */
const WARM_UP_MS = 45_000;
const MEASURED_MS = 8000;
/** The first replica prints its throughput at this interval, in operations. */
const OPERATIONS_PER_SAMPLE = 1000;
/** Operations per client: more than a run completes, but few enough for the client to record. */
const ENOUGH = 5000;

/**
 * Measures the operations per second of four BFT-SMaRt replicas without signatures, using its own closed-loop
 * benchmark.
 * @param home Directory with the default `config` (four replicas on loopback), and the library and its dependencies in
 * `jars`.
 */
export async function bftSmartRate(
  home: string,
  { clients, valueBytes }: { readonly clients: number; readonly valueBytes: number },
): Promise<number> {
  rmSync(join(home, 'config/currentView'), { force: true });
  const java = (program: string, ...args: readonly (string | number)[]): ChildProcess => {
    const options = ['java.security.properties=config/java.security', 'logback.configurationFile=config/logback.xml'];
    const flags = [...options.map((option) => `-D${option}`), '-cp', 'jars/*'];
    const main = `bftsmart.demo.microbenchmarks.ThroughputLatency${program}`;
    return spawn('java', [...flags, main, ...args.map(String)], { cwd: home, stdio: ['ignore', 'pipe', 'ignore'] });
  };
  const servers = REPLICAS.map((id) => java('Server', id, OPERATIONS_PER_SAMPLE, 0, 0, 'false', 'nosig'));
  const samples: { readonly at: number; readonly rate: number }[] = [];
  createInterface({ input: servers[0]!.stdout! }).on('line', (line) => {
    const rate = /^Throughput = ([\d.]+)/.exec(line)?.[1];
    if (rate !== undefined) samples.push({ at: performance.now(), rate: Number(rate) });
  });
  await setTimeout(5000);
  const load = java('Client', 1001, clients, ENOUGH, valueBytes, 0, 'false', 'false', 'nosig');
  load.stdout!.resume();
  await setTimeout(WARM_UP_MS);
  const from = performance.now();
  await setTimeout(MEASURED_MS);
  await Promise.all(
    [load, ...servers].map(async (child) => {
      const ended = once(child, 'exit');
      child.kill('SIGKILL');
      await ended;
    }),
  );
  return median(samples.filter(({ at }) => at > from).map(({ rate }) => rate));
}
