import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { setTimeout as pause } from 'node:timers/promises';
import { askProcess } from '../ask-process.ts';
import type { Contact } from './replica-links.ts';

/** A replica's startup configuration. */
export interface Setup {
  readonly self: string;
  readonly place: number;
  readonly mechanism: string;
  readonly config: Readonly<Record<string, unknown>>;
  /** Whether every frame carries an HMAC, under a key that only the two ends of its link share. */
  readonly sessionMacs: boolean;
  /** Whether the Byzantine guard runs. The benchmark disables the guard to measure its cost. */
  readonly guard: boolean;
  /** Whether this replica sends every message sixteen times with invalid signatures. */
  readonly attacks: boolean;
}

/** A command that the benchmark sends to a replica process. */
export type Command =
  | { readonly t: 'setup'; readonly setup: Setup }
  | { readonly t: 'join'; readonly contacts: readonly Contact[] }
  | { readonly t: 'load'; readonly clients: number; readonly bytes: number }
  | { readonly t: 'rest' }
  | { readonly t: 'measure' };

/** A replica's counters since it started. `latencies` covers only the time since the previous query. */
export interface Figures {
  readonly signed: number;
  readonly verified: number;
  readonly steps: number;
  readonly persisted: number;
  readonly delivered: number;
  readonly evidence: number;
  /** Milliseconds from a client's first attempt to its outcome. */
  readonly latencies: readonly number[];
  readonly rejected: number;
  readonly wireBytes: number;
  readonly frames: number;
  readonly refused: number;
  readonly cpuMicros: number;
  readonly heapUsed: number;
  readonly rss: number;
  readonly detail: Readonly<Record<string, number | string | boolean>>;
}

/** The cluster and the load of one measurement. */
export interface ClusterRun {
  readonly mechanism: string;
  readonly nodes: number;
  readonly config?: Readonly<Record<string, unknown>>;
  readonly sessionMacs?: boolean;
  readonly guard?: boolean;
  /** Whether the last member floods the others with invalid signatures. That member then has no clients. */
  readonly attack?: boolean;
  /** The number of closed-loop clients at each honest replica. */
  readonly clients: number;
  readonly valueBytes: number;
  readonly warmUpMs: number;
  /** The run ends after this time or after `operations`, whichever comes first. */
  readonly durationMs: number;
  readonly operations?: number;
  /** Flags for the processes, `--cpu-prof` for example. */
  readonly execArgv?: readonly string[];
}

/** The results of one measurement. */
export interface ClusterFigures {
  readonly operations: number;
  readonly seconds: number;
  readonly perSecond: number;
  /** Latency percentiles in ms, over the clients of all replicas. */
  readonly p50: number;
  readonly p99: number;
  /** CPU of all processes together. */
  readonly cpuMicrosPerOperation: number;
  /** Average number of CPU cores used. On a shared machine, fewer may be available than it has. */
  readonly processors: number;
  readonly wireBytes: number;
  /** The bytes needed to send each payload once to every other replica. */
  readonly payloadBytes: number;
  readonly signedPerOperation: number;
  readonly verifiedPerOperation: number;
  /** The memory use in bytes of the largest replica, at the end of the run. */
  readonly rss: number;
  readonly heapUsed: number;
  readonly rejected: number;
  readonly last: readonly Figures[];
}

const PROGRAM = fileURLToPath(new URL('./replica-process.ts', import.meta.url));
const POLL_MS = 1000;

/** Runs a cluster of real processes on loopback, with load, and measures it after a warm-up. */
export async function runCluster(run: ClusterRun): Promise<ClusterFigures> {
  const children = Array.from({ length: run.nodes }, () =>
    fork(PROGRAM, [], { execArgv: [...(run.execArgv ?? [])], serialization: 'advanced' }),
  );
  try {
    return await measure(run, children);
  } finally {
    await Promise.all(children.map(stopReplica));
  }
}

async function measure(run: ClusterRun, children: readonly ChildProcess[]): Promise<ClusterFigures> {
  const { mechanism, config = {}, sessionMacs = false, guard = true, attack = false } = run;
  const contacts = await Promise.all(
    children.map(async (child, place) => {
      const attacks = attack && place === run.nodes - 1;
      const self = `n${String(place + 1).padStart(2, '0')}`;
      const setup = { self, place, mechanism, config, sessionMacs, guard, attacks };
      return (await ask(child, { t: 'setup', setup })) as Contact;
    }),
  );
  await Promise.all(children.map((child) => ask(child, { t: 'join', contacts })));
  const honest = attack ? children.slice(0, -1) : children;
  for (const child of honest) await ask(child, { t: 'load', clients: run.clients, bytes: run.valueBytes });
  await pause(run.warmUpMs);
  const before = await figuresOf(honest);
  const start = performance.now();
  const latencies: number[] = [];
  let after = before;
  while (performance.now() - start < run.durationMs && latencies.length < (run.operations ?? Infinity)) {
    await pause(Math.min(POLL_MS, run.durationMs - (performance.now() - start)));
    after = await figuresOf(honest);
    for (const { latencies: more } of after) for (const one of more) latencies.push(one);
  }
  return summary(run, before, after, latencies, (performance.now() - start) / 1000);
}

function figuresOf(children: readonly ChildProcess[]): Promise<Figures[]> {
  return Promise.all(children.map(async (child) => (await ask(child, { t: 'measure' })) as Figures));
}

function summary(
  run: ClusterRun,
  before: readonly Figures[],
  after: readonly Figures[],
  latencies: readonly number[],
  seconds: number,
): ClusterFigures {
  const operations = latencies.length;
  const grown = (pick: (figures: Figures) => number): number =>
    after.reduce((sum, figures, i) => sum + pick(figures) - pick(before[i]!), 0);
  const cpuMicros = grown((figures) => figures.cpuMicros);
  const sorted = Float64Array.from(latencies).sort();
  const quantile = (share: number): number => sorted[Math.floor(share * (sorted.length - 1))] ?? Number.NaN;
  return {
    operations,
    seconds,
    perSecond: operations / seconds,
    p50: quantile(0.5),
    p99: quantile(0.99),
    cpuMicrosPerOperation: cpuMicros / operations,
    processors: cpuMicros / 1e6 / seconds,
    wireBytes: grown(({ wireBytes }) => wireBytes),
    payloadBytes: operations * run.valueBytes * (run.nodes - 1),
    signedPerOperation: grown(({ signed }) => signed) / operations,
    verifiedPerOperation: grown(({ verified }) => verified) / operations,
    rss: Math.max(...after.map(({ rss }) => rss)),
    heapUsed: Math.max(...after.map(({ heapUsed }) => heapUsed)),
    rejected: after.reduce((sum, { rejected }) => sum + rejected, 0),
    last: after,
  };
}

const ask: (child: ChildProcess, command: Command) => Promise<unknown> = askProcess;

async function stopReplica(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const gone = once(child, 'exit');
  child.disconnect();
  const killTimer = setTimeout(() => child.kill('SIGKILL'), 3000);
  await gone;
  clearTimeout(killTimer);
}
