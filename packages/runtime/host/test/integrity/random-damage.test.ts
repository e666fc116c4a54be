// @module-tag slow
import { Prng } from '@hypersync/consensus-kit';
import { expect, it } from 'vitest';
import { IS_LONG, IS_STRICT } from '../../../../../test/strict.ts';
import { mechanismsAt, type Installed } from '../../../../../test/world/mechanisms.ts';
import { FILE_DAMAGES } from '../../../state/test/file-damage.ts';
import { SEED } from '../../../../../test/seed.ts';
import { DamageTrial, type Outcome, type Plan, type Result } from './damage-trial.ts';
import { FILE_KINDS, type FileKind } from './data-files.ts';
import { DiskCluster } from './disk-cluster.ts';

const DAMAGES = Object.keys(FILE_DAMAGES);
/** For each kind of repair, a kind of file whose damage calls for it. */
const REPAIRED_FILES: Readonly<Record<string, FileKind>> = { segment: 'segment', index: 'index.sqlite', file: 'used' };
const REPAIRS = Object.keys(REPAIRED_FILES);
/** A new cluster starts after this many damages, because the segments of a write-ahead log keep growing. */
const DAMAGES_PER_CLUSTER = 50;
const TIMEOUT_MS = IS_LONG ? 3_600_000 : 600_000;

/** A run mostly waits for timers and the disk, so the long test has several at a time. */
const SAMPLES = [
  { mechanism: 'raft', size: 3, runs: IS_LONG ? 6 : 1, damages: IS_LONG ? 150 : FILE_KINDS.length },
  { mechanism: 'pbft', size: 4, runs: IS_LONG ? 3 : 1, damages: IS_LONG ? 50 : FILE_KINDS.length },
].slice(0, IS_STRICT ? 2 : 1);

type Sample = (typeof SAMPLES)[number];
type Applied = Plan & Result;

/** Returns the items in random order, those that occur least often in `drawn` first. */
function rarestFirst<T>(random: Prng, items: readonly T[], drawn: readonly T[]): T[] {
  const occurrences = (item: T): number => drawn.filter((other) => other === item).length;
  return random.shuffle([...items]).sort((a, b) => occurrences(a) - occurrences(b));
}

interface Target {
  readonly kind: FileKind;
  readonly isStopped: boolean;
}

/**
 * Returns every kind of file, the rarest first, so that even a short run covers them all. The damages to one kind
 * alternate between running and stopped members. Runs of different `parity` start with opposite states.
 */
function targetsByRarity(random: Prng, applied: readonly Applied[], parity: number): Target[] {
  const kinds = applied.map(({ kind }) => kind);
  return rarestFirst(random, FILE_KINDS, kinds).map((kind) => {
    const earlier = kinds.filter((other) => other === kind).length;
    return { kind, isStopped: (FILE_KINDS.indexOf(kind) + earlier + parity) % 2 === 1 };
  });
}

/** Returns the targets that can lead to a missing log image or repair. Most other damages cannot. */
function targetsForGaps(applied: readonly Applied[], repaired: ReadonlySet<string>): Target[] {
  const kinds = REPAIRS.filter((repair) => !repaired.has(repair)).map((repair) => REPAIRED_FILES[repair]!);
  // A log gets its first image when a running member repairs it.
  if (!applied.some(({ kind }) => kind === 'log image')) kinds.push('log segment');
  return kinds.map((kind) => ({ kind, isStopped: false }));
}

/** Damages the first of the targets that exists. */
async function applyNext(
  trial: DamageTrial,
  random: Prng,
  applied: readonly Applied[],
  targets: readonly Target[],
): Promise<Applied> {
  const damages = applied.map(({ damage }) => damage);
  for (const { kind, isStopped } of targets) {
    const isCovered = DAMAGES.every((damage) => damages.includes(damage));
    const plan = { kind, isStopped, damages: rarestFirst(random, DAMAGES, isCovered ? [] : damages) };
    const result = await trial.run(plan);
    if (result !== null) return { ...plan, ...result };
  }
  throw new Error('no file can be damaged');
}

function tabulate(applied: readonly Applied[]): string {
  const outcomes: readonly Outcome[] = ['repaired', 'harmless', 'refused'];
  const rows = FILE_KINDS.map((kind) => {
    const countsFor = (isStopped: boolean): string => {
      const matching = applied.filter((one) => one.kind === kind && one.isStopped === isStopped);
      return outcomes.map((outcome) => matching.filter((one) => one.outcome === outcome).length).join('/');
    };
    return `${kind.padEnd(18)}${countsFor(false).padEnd(10)}${countsFor(true)}`;
  });
  return [`${''.padEnd(18)}running   stopped (${outcomes.join('/')})`, ...rows].join('\n');
}

interface Totals {
  readonly applied: Applied[];
  /** The kinds of finding that were repaired. */
  readonly repaired: Set<string>;
  answers: number;
  errors: number;
}

/**
 * Applies the damages of one run. Timing decides which files exist and which damage needs a repair, so it goes on until
 * it has seen every kind of file, damage and repair.
 */
async function run(installed: Installed, sample: Sample, stream: number, totals: Totals): Promise<void> {
  const random = new Prng(SEED, 100 * sample.size + stream);
  const applied: Applied[] = [];
  const isComplete = (): boolean =>
    FILE_KINDS.every((kind) => applied.some((one) => one.kind === kind)) &&
    DAMAGES.every((damage) => applied.some((one) => one.damage === damage)) &&
    REPAIRS.every((kind) => totals.repaired.has(kind));
  const goesOn = (): boolean => applied.length < sample.damages + (isComplete() ? 0 : 4 * DAMAGES_PER_CLUSTER);
  const nextTargets = (): Target[] => {
    const targets = targetsByRarity(random, applied, sample.size + stream);
    const untried = targets.filter(({ kind }) => !applied.some((one) => one.kind === kind));
    return [...untried, ...targetsForGaps(applied, totals.repaired), ...targets];
  };
  while (goesOn()) {
    await using cluster = new DiskCluster(installed, sample.mechanism, sample.size);
    const trial = new DamageTrial(cluster, random);
    try {
      await trial.start();
      for (let i = 0; i < DAMAGES_PER_CLUSTER && goesOn(); i++) {
        applied.push(await applyNext(trial, random, applied, nextTargets()));
        for (const { kind } of trial.repairs) totals.repaired.add(kind);
      }
      await trial.finish();
    } catch (cause) {
      const place = `Seed ${SEED}, run ${stream}, damage ${applied.length + 1}`;
      throw new Error(`${place}: ${trial.history.slice(0, 20).join('\n')}`, { cause });
    }
    for (const { answers, errors } of trial.clients) {
      totals.answers += answers;
      totals.errors += errors;
    }
  }
  totals.applied.push(...applied);
}

it.for(SAMPLES)(
  'random damage to the files of $mechanism members causes no wrong answer and no lost write, and they heal',
  { timeout: TIMEOUT_MS },
  async (sample) => {
    const installed = await mechanismsAt([sample.mechanism], { shortLogs: true });
    const totals: Totals = { applied: [], repaired: new Set(), answers: 0, errors: 0 };
    const runs = Array.from({ length: sample.runs }, (_, stream) => run(installed, sample, stream, totals));
    const failures = (await Promise.allSettled(runs)).filter((result) => result.status === 'rejected');
    if (failures[0] !== undefined) throw failures[0].reason;

    const { applied, repaired, answers, errors } = totals;
    const summary = `${applied.length} damages, ${answers} checked answers, ${errors} errors`;
    if (IS_LONG) console.log(`${sample.mechanism}, seed ${SEED}: ${summary}\n${tabulate(applied)}`);
    expect(new Set(applied.map(({ kind }) => kind))).toEqual(new Set(FILE_KINDS));
    expect(new Set(applied.map(({ damage }) => damage))).toEqual(new Set(DAMAGES));
    expect(repaired).toEqual(new Set(REPAIRS));
  },
);
