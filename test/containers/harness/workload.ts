import { checkHistory } from '../../chaos/check-history.ts';
import type { Load } from '../../chaos/load.ts';
import type { BackgroundProcess } from '../../harness/process.ts';
import type { Sandbox } from './sandbox.ts';

/** The nodes' client addresses, and the paths of the credential files, relative to the work folder. */
export type WorkloadOptions = { readonly addresses: readonly string[]; readonly ca: string } & (
  | { readonly certificate: string; readonly key: string }
  | { readonly token: string }
);

export type Operation = Load['lines'][number];

export interface WorkloadReport {
  /** The number of acknowledged writes. */
  readonly writes: number;
  readonly reads: number;
  /** The longest time between two acknowledged writes, including the client's own pause of 0.8 s. */
  readonly longestGapSeconds: number;
  /** The message of each call that failed, or had no answer within 10 s. */
  readonly failures: readonly string[];
}

/** Raft settings with which an idle member takes less CPU time. They are enough for this client. */
export const SLOW_RAFT = { heartbeatIntervalMs: 400, electionTimeoutMs: 2000 };

/** Returns the figures of a history. Throws unless it is linearizable. */
export function checkWorkload(lines: Operation[]): Omit<WorkloadReport, 'failures'> {
  checkHistory({ lines });
  const acknowledged = lines.filter(({ op }) => op === 'write').flatMap((write) => write.return ?? []);
  const gaps = acknowledged.slice(1).map((time, index) => time - acknowledged[index]!);
  return {
    writes: acknowledged.length,
    reads: lines.filter(({ op }) => op === 'read').length,
    longestGapSeconds: Math.round(Math.max(...gaps)) / 1000,
  };
}

/** A client in a sandbox that makes about one write and one linearizable read a second. */
export class Workload implements AsyncDisposable {
  readonly #client: BackgroundProcess;

  private constructor(client: BackgroundProcess) {
    this.#client = client;
  }

  /** Resolves when the first write has been acknowledged. */
  static async start(sandbox: Sandbox, options: WorkloadOptions): Promise<Workload> {
    const client = sandbox.spawnNode('test/containers/harness/workload-client.ts', [JSON.stringify(options)]);
    await client.firstLine();
    return new Workload(client);
  }

  /** Stops, and reads every key back. Rejects if an acknowledged write was lost or a read was stale. */
  async finish(): Promise<WorkloadReport> {
    this.#client.child.stdin?.end();
    const { code, signal } = await this.#client.closed;
    const errors = this.#client.output('stderr');
    if (code !== 0) throw new Error(`The workload ended with ${code ?? signal}:\n${errors}`);

    const lines = JSON.parse(this.#client.output('stdout').split('\n').at(-1)!) as Operation[];
    return { ...checkWorkload(lines), failures: errors.split('\n').filter((line) => line !== '') };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#client.stop();
  }
}
