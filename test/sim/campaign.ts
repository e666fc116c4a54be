import { fork, type ChildProcess } from 'node:child_process';
import { createHash } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { addTotals, type CampaignTotals } from '@hypersync/testkit/consensus';

const WORKER = fileURLToPath(new URL('worker.ts', import.meta.url));
/** Seeds per chunk: enough to make the IPC overhead negligible, and few enough to balance the workers. */
const MAX_SEEDS_AT_ONCE = 100;

/** A range of seeds that one worker process simulates. */
export interface Range {
  readonly mechanism: string;
  readonly from: number;
  readonly seeds: number;
}

/** A pool of worker processes. They are reused because starting one takes as long as simulating several seeds. */
export class Simulators implements Disposable {
  readonly size: number;
  readonly #idle: ChildProcess[] = [];

  constructor(size: number) {
    this.size = size;
  }

  async run(range: Range): Promise<CampaignTotals> {
    const child =
      this.#idle.pop() ??
      fork(WORKER, [], {
        execArgv: ['--disable-warning=ExperimentalWarning', '--no-turbo-fast-api-calls'],
        stdio: 'inherit',
      });
    const { promise, resolve, reject } = Promise.withResolvers<CampaignTotals>();
    const { mechanism, from, seeds } = range;
    const ended = (why: unknown): void =>
      reject(
        new Error(
          `The worker for mechanism "${mechanism}", seeds ${from} to ${from + seeds - 1}, exited with ${String(why)}.`,
        ),
      );
    child.once('error', ended).once('exit', ended);
    child.once('message', (totals) => resolve(totals as CampaignTotals));
    child.send(range);
    const totals = await promise;
    child.off('error', ended).off('exit', ended);
    this.#idle.push(child);
    return totals;
  }

  [Symbol.dispose](): void {
    for (const child of this.#idle) child.disconnect();
  }
}

export interface CampaignOptions extends Range {
  readonly onProgress?: (done: number) => void;
}

/** Distributes the seeds over the pool, and stops early on a violation. The totals do not depend on the pool size. */
export async function campaign(simulators: Simulators, options: CampaignOptions): Promise<CampaignTotals> {
  const { mechanism, from, seeds } = options;
  const chunk = Math.min(MAX_SEEDS_AT_ONCE, Math.ceil(seeds / simulators.size));
  const starts = Array.from({ length: Math.ceil(seeds / chunk) }, (_, i) => i * chunk);
  const parts: CampaignTotals[] = [];
  let next = 0;
  let done = 0;
  const lane = async (): Promise<void> => {
    for (let i = next++; i < starts.length; i = next++) {
      const start = starts[i]!;
      const part = await simulators.run({ mechanism, from: from + start, seeds: Math.min(chunk, seeds - start) });
      parts[i] = part;
      done += part.seeds;
      options.onProgress?.(done);
      if (part.broken !== null) next = starts.length;
    }
  };
  await Promise.all(Array.from({ length: Math.min(simulators.size, starts.length) }, lane));
  // Chunks after one with a violation may be missing.
  return parts.filter((part) => part !== undefined).reduce((sum, part) => addTotals(sum, part));
}

/** Hashes the trace hashes of all seeds, in order. */
export function hashOf(totals: Pick<CampaignTotals, 'hashes'>): string {
  return createHash('sha256').update(totals.hashes.join('\n')).digest('hex');
}
