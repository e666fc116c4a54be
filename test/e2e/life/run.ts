/** @file Takes one cluster through events in the order that a seed gives. */
import { inspect } from 'node:util';
import { Prng } from '@hypersync/consensus-kit';
import { FEATURES } from './features/index.ts';
import { Life, type LifeEvent } from './life.ts';
import type { Releases } from './releases.ts';

const LOG_LINES = 12;
const LOG_LINE_LENGTH = 300;

/** Returns the events, and those that they need, in a random order that respects their constraints. */
export function orderEvents(wanted: readonly LifeEvent[], seed: number): LifeEvent[] {
  const random = new Prng(seed);
  const events = new Set(wanted);
  for (const { after } of events) if (after !== undefined) events.add(after);
  const isAllowed = (event: LifeEvent, index: number, order: readonly LifeEvent[]): boolean =>
    (event.after === undefined || order.indexOf(event.after) < index) &&
    (event.beginsWithFiles !== true || index <= order.length / 3);
  for (;;) {
    const order = random.shuffle([...events]);
    if (order.every(isAllowed)) return order;
  }
}

export interface RunOptions {
  readonly seed: number;
  readonly events: readonly LifeEvent[];
  /** Whether a failed run leaves the hosts' files for examination. */
  readonly keepsFiles?: boolean;
  /** Stops the hosts. */
  readonly signal?: AbortSignal;
}

/**
 * Runs one seed, and returns its notes.
 * @throws An error with the seed, the events so far and the end of each member's log.
 */
export async function runLife(releases: Releases, options: RunOptions): Promise<readonly string[]> {
  const { seed, keepsFiles = false, signal } = options;
  const events = orderEvents(options.events, seed);
  const life = new Life(releases, seed, FEATURES);
  const aborted = new Promise<never>((_, reject) => signal?.addEventListener('abort', () => reject(signal.reason)));
  try {
    await Promise.race([live(life, events), aborted]);
  } catch (thrown) {
    const report = describeFailure(life, seed, thrown);
    await life.close({ keepsFiles });
    throw new Error(keepsFiles ? `${report}\nThe hosts' files are in ${life.folder}` : report, {
      cause: thrown,
    });
  }
  await life.close();
  return life.notes;
}

async function live(life: Life, events: readonly LifeEvent[]): Promise<void> {
  life.note('the cluster forms');
  await life.begin({ withFiles: events.some(({ beginsWithFiles }) => beginsWithFiles === true) });
  await life.check();
  for (const event of events) {
    life.note(`${event.name} (${life.cluster.mechanism})`);
    life.workload.mayBeInterrupted = event.interrupts ?? false;
    life.workload.resume();
    await event.happen(life);
    life.note('  the features are checked');
    await life.check();
  }
  await life.stopApplications();
}

function describeFailure(life: Life, seed: number, thrown: unknown): string {
  const logs = life.cluster.hosts.map(({ id, host }) => {
    const lines = [host.nodeLog, host.updaterLog].flatMap((log) => log.split('\n').filter(Boolean).slice(-LOG_LINES));
    return [`The log of "${id}" ends:`, ...lines.map((line) => `  ${line.slice(0, LOG_LINE_LENGTH)}`)].join('\n');
  });
  const notes = life.notes.map((note) => `  ${note}`);
  return [`Seed ${seed} failed: ${inspect(thrown, { depth: 4 })}`, 'The events so far:', ...notes, ...logs].join('\n');
}
