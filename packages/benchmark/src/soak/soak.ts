/** @file Keeps three Raft nodes under a fixed, mixed load, and samples what they use. */
import { appendFileSync, copyFileSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Client } from '@hypersync/client';
import { installCheckout } from '../cluster/installation.ts';
import { serverCpu } from '../cluster/rounds.ts';
import { changeSecuritySettings } from '../cluster/security.ts';
import { Variables } from '../cluster/variables.ts';
import { pipeline, RunningCluster } from '../nodes/running-cluster.ts';
import { percentile } from '../result.ts';
import { compact, useConnection, useLease } from './activities.ts';
import { KEYS, Overwrites } from './overwrites.ts';
import { listFullSegments, readMetrics, readUsage, type Sample } from './samples.ts';
import { Schedule } from './schedule.ts';

const MEMBER_INDEXES = [0, 1, 2];
const WRITES_AT_ONCE = 25;
/** The interval of each activity. Samples are out of step with compactions and epochs, so they catch every phase. */
const INTERVALS_MS = { writes: 250, read: 1000, lease: 2000, connection: 1000, compaction: 45_000, sample: 7000 };

type Counted = 'writes' | 'leases' | 'connections' | 'compactions' | 'cleanings' | 'segments' | 'epochs';

/** The results of a long run. */
export interface Soak {
  readonly minutes: number;
  /** The CPU time of all nodes and the client, as a share of one core. */
  readonly cores: number;
  /** `cleanings` counts the intervals between compactions in which the first member has deleted full `segments`. */
  readonly counts: Readonly<Record<Counted, number>>;
  readonly samples: readonly Sample[];
}

export async function measureSoak(): Promise<Soak> {
  const variables = new Variables(process.env, 'BENCH_SOAK_');
  const minutes = variables.count('MINUTES', 60);
  const epochMs = 1000 * variables.count('EPOCH_SECONDS', 120);
  const file = variables.path('SAMPLES') ?? join(mkdtempSync(join(tmpdir(), 'bench-soak-')), 'samples.ndjson');
  writeFileSync(file, '');
  console.error(`bench: writing samples to ${file} for ${minutes} min`);
  const installation = await installCheckout();
  await using cluster = await RunningCluster.start(installation, 'raft', MEMBER_INDEXES.length, {
    servesEtcdApi: true,
  });
  try {
    return await new SoakRun(cluster, file).measure(minutes, epochMs);
  } finally {
    for (const memberIndex of MEMBER_INDEXES)
      copyFileSync(cluster.logFile(memberIndex), `${file}.n${memberIndex + 1}.log`);
  }
}

class SoakRun {
  readonly #cluster: RunningCluster;
  readonly #file: string;
  readonly #values = new Overwrites();
  readonly #counts = { writes: 0, leases: 0, connections: 0, compactions: 0, cleanings: 0, segments: 0 };
  readonly #samples: Sample[] = [];
  readonly #latencies: number[] = [];
  #segments: ReadonlySet<string> = new Set();
  #nextCompaction = 0;

  constructor(cluster: RunningCluster, file: string) {
    this.#cluster = cluster;
    this.#file = file;
  }

  async measure(minutes: number, epochMs: number): Promise<Soak> {
    await pipeline(KEYS, 32, (index) => this.#values.write(this.#client(0), index));
    this.#nextCompaction = this.#values.revision;

    const [began, used] = [performance.now(), this.#cpuMs()];
    await this.#load(new Schedule(60_000 * minutes), epochMs);
    const cores = (this.#cpuMs() - used) / (performance.now() - began);

    for (const memberIndex of MEMBER_INDEXES)
      await pipeline(KEYS, 32, (index) => this.#values.check(this.#client(memberIndex), index));
    if ((await this.#client(0).leases.list()).length > 0) throw new Error('A lease is left over.');
    const [failure] = this.#cluster.failures();
    if (failure !== undefined) throw new Error(`A mechanism has failed: ${failure}`);
    const metric = await readMetrics(this.#cluster, 0);
    return { minutes, cores, counts: { ...this.#counts, epochs: metric('epoch') - 1 }, samples: this.#samples };
  }

  #load(schedule: Schedule, epochMs: number): Promise<void> {
    const { store } = this.#cluster;
    schedule.every(INTERVALS_MS.writes, (turn, dueAt) =>
      Promise.all(Array.from({ length: WRITES_AT_ONCE }, () => this.#write(turn, dueAt))),
    );
    schedule.every(INTERVALS_MS.read, (turn) => this.#values.check(this.#client(turn)));
    schedule.every(INTERVALS_MS.lease, async (turn) => {
      await useLease(this.#client(turn), turn, turn % 2 === 0 ? 'revoke' : 'expire');
      this.#counts.leases++;
    });
    schedule.every(INTERVALS_MS.connection, async (turn) => {
      await useConnection(store, turn);
      this.#counts.connections++;
    });
    schedule.every(INTERVALS_MS.compaction, (turn) => this.#compact(turn));
    // Each change of these settings starts an epoch.
    schedule.every(epochMs, (turn) =>
      changeSecuritySettings(store.api(0), { audit: { retentionDays: 1 + (turn % 2) } }),
    );
    schedule.every(INTERVALS_MS.sample, (turn) => this.#sample((turn * INTERVALS_MS.sample) / 1000));
    return schedule.finish();
  }

  #client(turn: number): Client {
    return this.#cluster.client(turn % MEMBER_INDEXES.length);
  }

  async #write(turn: number, dueAt: number): Promise<void> {
    await this.#values.write(this.#client(turn));
    this.#latencies.push(performance.now() - dueAt);
    this.#counts.writes++;
  }

  /** Compacts the history up to the time of the previous compaction, as Kubernetes does. */
  async #compact(turn: number): Promise<void> {
    const segments = listFullSegments(this.#cluster.dataDirectory(0));
    const deleted = [...this.#segments].filter((name) => !segments.has(name)).length;
    this.#segments = segments;
    this.#counts.segments += deleted;
    if (deleted > 0) this.#counts.cleanings++;

    const revision = this.#nextCompaction;
    this.#nextCompaction = this.#values.revision;
    await compact(this.#client(turn), revision);
    this.#counts.compactions++;
  }

  async #sample(seconds: number): Promise<void> {
    // If no write has completed, the stall has lasted for the whole interval.
    const p99 = this.#latencies.length === 0 ? INTERVALS_MS.sample : percentile(this.#latencies.splice(0), 0.99);
    const members = await Promise.all(MEMBER_INDEXES.map((memberIndex) => readUsage(this.#cluster, memberIndex)));
    const sample = { seconds, p99, members };
    this.#samples.push(sample);
    appendFileSync(this.#file, `${JSON.stringify({ ...sample, counts: this.#counts })}\n`);
  }

  #cpuMs(): number {
    const { user, system } = process.cpuUsage();
    return (serverCpu(this.#cluster.store) + user + system) / 1000;
  }
}
