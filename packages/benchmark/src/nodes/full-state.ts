/** @file Fills a node until it refuses, measures its memory, and checks that an operator can still work with it. */
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { codes, errorFrom } from '@hypersync/base';
import type { Client } from '@hypersync/client';
import { keyAt } from '../cluster/data/keys.ts';
import { installCheckout, type Installation } from '../cluster/installation.ts';
import { Variables } from '../cluster/variables.ts';
import type { BenchmarkRow } from '../result.ts';
import { KEYED } from './keyed.ts';
import { MIB, pipeline, RunningCluster } from './running-cluster.ts';

interface Shape {
  readonly mechanisms: readonly string[];
  readonly depth: number;
  readonly write: (client: Client, key: string) => Promise<unknown>;
}

const SAMPLES = Array.from({ length: 4096 }, () => '1234');
const SHAPES: Readonly<Record<string, Shape>> = {
  large: { mechanisms: KEYED, depth: 2, write: ({ kv }, key) => kv.put(key, Buffer.alloc(MIB / 2, key)) },
  lists: { mechanisms: ['crdt'], depth: 4, write: ({ crdt }, key) => crdt.insertValues(key, SAMPLES) },
  text: { mechanisms: ['crdt'], depth: 4, write: ({ crdt }, key) => crdt.insertText(key, key.repeat(4096)) },
  tiny: { mechanisms: KEYED, depth: 256, write: ({ kv }, key) => kv.put(key, 'x') },
};
const MAX_MEMORY_RATIO = 4;
const MIGRATION_LIMIT_MS = 180_000;

export async function fullStateRows(): Promise<readonly BenchmarkRow[]> {
  const variables = new Variables(process.env, 'BENCH_FULL_STATE_');
  const mechanisms = variables.list('MECHANISMS', KEYED) ?? KEYED;
  const shapes = variables.list('SHAPES', Object.keys(SHAPES)) ?? Object.keys(SHAPES);
  const installation = await installCheckout();
  const rows: BenchmarkRow[] = [];
  for (const shape of shapes)
    for (const mechanism of SHAPES[shape]!.mechanisms.filter((id) => mechanisms.includes(id)))
      rows.push(...(await measure(installation, mechanism, shape)));
  return rows;
}

async function measure(installation: Installation, mechanism: string, shape: string): Promise<BenchmarkRow[]> {
  const name = `${mechanism}, ${shape}`;
  await using cluster = await RunningCluster.start(installation, mechanism, 1);
  const empty = cluster.memory('VmRSS');
  const keys = await fill(cluster, SHAPES[shape]!);
  await cluster.untilQuiet();
  const added = (cluster.memory('VmRSS') - empty) / MIB;
  const size = (await cluster.stateBytes()) / MIB;
  console.error(`bench: ${name}: ${keys} keys of ${Math.round(size)} MiB add ${Math.round(added)} MiB`);

  const peak = await operate(cluster, keys).catch((thrown: unknown) => {
    console.error(`bench: ${name}: ${errorFrom(thrown).message}`, ...cluster.failures());
    return Number.NaN;
  });
  const common = { group: 'full-state', unit: 'MiB' };
  return [
    {
      ...common,
      what: `${name}: memory above an empty node`,
      ours: added,
      peer: { name: 'state', value: size, ratio: added / size },
      budget: { words: `at most ${MAX_MEMORY_RATIO}`, met: added <= MAX_MEMORY_RATIO * size },
    },
    {
      ...common,
      what: `${name}: peak in backup, restart and migration`,
      ours: peak / MIB,
      peer: null,
      budget: { words: 'all succeed', met: !Number.isNaN(peak) },
    },
  ];
}

/** Returns the number of keys that were accepted. */
async function fill(cluster: RunningCluster, { depth, write }: Shape): Promise<number> {
  let keys = 0;
  try {
    await pipeline(Infinity, depth, async (i) => {
      await withRepeats(() => write(cluster.client(), keyAt(i)));
      keys++;
    });
  } catch (thrown) {
    if (errorFrom(thrown).code !== codes.stateFull)
      throw new Error([`A write failed after ${keys} keys.`, ...cluster.failures()].join('\n'), { cause: thrown });
  }
  return (await cluster.client().kv.count({ prefix: 'key-' })).count;
}

/**
 * Repeats a write that has timed out. That can happen on an overloaded machine, and the client library does not repeat
 * writes under these mechanisms.
 */
async function withRepeats(write: () => Promise<unknown>, repeats = 3): Promise<unknown> {
  try {
    return await write();
  } catch (thrown) {
    const { code } = errorFrom(thrown);
    if (repeats === 0 || (code !== codes.writeOutcomeUnknown && code !== codes.requestTimeout)) throw thrown;
    return withRepeats(write, repeats - 1);
  }
}

/** Migrates to raft and waits for the end. The command stops waiting after 30 s, while the migration goes on. */
async function migrate(cluster: RunningCluster): Promise<void> {
  try {
    await cluster.command('migrate', 'start', '--to', 'raft', '--allow-weaker');
  } catch (thrown) {
    if (!String(thrown).includes(codes.requestTimeout)) throw thrown;
    console.error('bench:   the migration has outlasted its command');
  }
  const deadline = performance.now() + MIGRATION_LIMIT_MS;
  // A revision above zero shows that the migration is over, because only the built-in store has revisions. Any request
  // may fail during the migration, and the deadline ends the wait.
  const hasArrived = (): Promise<boolean> =>
    cluster
      .client()
      .kv.count({ prefix: keyAt(1) })
      .then(
        ({ revision }) => revision > 0,
        () => false,
      );
  while (!(await hasArrived())) {
    if (performance.now() > deadline) throw new Error('The migration has not finished.');
    await setTimeout(1000);
  }
}

/** Returns the node's peak memory, or throws if a step fails or loses a key. */
async function operate(cluster: RunningCluster, keys: number): Promise<number> {
  const { kv } = cluster.client();
  const steps = {
    delete: () => kv.delete(keyAt(0)),
    backup: () => cluster.command('snapshot', 'save', join(cluster.folder, 'backup')),
    restart: () => cluster.restart(),
    migration: () => migrate(cluster),
  };
  let peak = 0;
  for (const [name, step] of Object.entries(steps)) {
    const start = performance.now();
    await step();
    peak = Math.max(peak, cluster.memory('VmHWM'));
    console.error(`bench:   ${name} took ${Math.round(performance.now() - start)} ms`);
  }

  const { count } = await kv.count({ prefix: 'key-' });
  if (count !== keys - 1) throw new Error(`${count} of ${keys - 1} keys are left.`);
  if (cluster.failures().length > 0) throw new Error('The mechanism has failed.');
  return peak;
}
