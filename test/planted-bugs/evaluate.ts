import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { COMPILE_CACHE } from '../runner/compile-cache.ts';
import { anchorProblem, type PlantedBug } from './plant.ts';
import type { Finding, SearchLimits } from './search.ts';
import type { Job } from './worker.ts';

const WORKER = fileURLToPath(new URL('worker.ts', import.meta.url));

const NO_TIME_LIMIT = Number.MAX_SAFE_INTEGER;
/** To show that a state check or directed test is needed, its bug must go undetected in this many ordinary runs. */
const SEEDS_WITHOUT_CHECK = 20;
const NEW_SEEDS_PER_SCENARIO = 5;

type Caught = Finding['caught'];

/** The results for one planted bug. */
export interface Verdict {
  readonly bug: PlantedBug;
  readonly finding: Finding;
  /** The violation that the unmodified code shows on the same seeds. It must be null. */
  readonly clean: Caught;
  /** The violation found on the same seeds when the check that caught the bug is disabled. Null if there is none. */
  readonly without: Caught;
}

export interface EvaluationOptions {
  readonly mechanism: string;
  readonly limits: SearchLimits;
  readonly jobs: number;
  /** If false, skips the second search, in which the check that caught the bug is disabled. */
  readonly switchingOff?: boolean;
  readonly onFinding?: (bug: PlantedBug, finding: Finding) => void;
}

/**
 * Plants each bug in a separate process and searches for it. Then repeats the search without the check that caught it,
 * and finally runs the unmodified code with the same seeds and options, which must pass.
 */
export async function evaluateBugs(
  bugs: readonly PlantedBug[],
  options: EvaluationOptions,
): Promise<readonly Verdict[]> {
  const problems = bugs.map(anchorProblem).filter((problem) => problem !== null);
  if (problems.length > 0) throw new Error(problems.join('\n'));
  const { mechanism, limits, jobs } = options;
  const found = await inParallel(bugs, jobs, async (bug) => {
    const [finding] = await work({ mechanism, bug, searches: [{ run: bug.run, limits }] });
    options.onFinding?.(bug, finding!);
    return { bug, finding: finding! };
  });
  const without = await inParallel(found, jobs, async ({ bug, finding: { caught, seeds } }) => {
    if (caught === null || options.switchingOff === false) return null;
    const isSeeded = bug.run.check === undefined && bug.run.test === undefined;
    const same = { seeds: isSeeded ? seeds : SEEDS_WITHOUT_CHECK, cpuSeconds: NO_TIME_LIMIT };
    const [again] = await work({ mechanism, bug, searches: [{ run: bug.run, limits: same, ignore: [caught.check] }] });
    return again!.caught;
  });
  const clean = await cleanRuns(found, options);
  return found.map((one, i) => ({ ...one, without: without[i]!, clean: clean[i]! }));
}

/** Runs the unmodified code. Bugs with the same options share one search, which covers the seeds of all of them. */
async function cleanRuns(
  found: readonly Pick<Verdict, 'bug' | 'finding'>[],
  { mechanism, jobs }: EvaluationOptions,
): Promise<readonly Caught[]> {
  const groups = [...Map.groupBy(found, ({ bug }) => JSON.stringify(bug.run)).values()];
  const results = new Map<PlantedBug, Caught>();
  await inParallel(groups, jobs, async (group) => {
    const seeds = Math.max(...group.map(({ finding }) => finding.seeds));
    const { run } = group[0]!.bug;
    const [clean] = await work({
      mechanism,
      bug: null,
      searches: [{ run, limits: { seeds, cpuSeconds: NO_TIME_LIMIT } }],
    });
    const { caught } = clean!;
    for (const { bug, finding } of group)
      results.set(bug, caught !== null && caught.seed <= finding.seeds ? caught : null);
  });
  return found.map(({ bug }) => results.get(bug) ?? null);
}

/**
 * Runs the unmodified code on new seeds in the scenarios that were written for the bugs, and returns the violations.
 * Liveness is not checked, because a scenario's time limits are tuned to the seeds that catch its bug.
 */
export async function searchScenarios(
  mechanism: string,
  bugs: readonly PlantedBug[],
  from: number,
): Promise<readonly { readonly bug: PlantedBug; readonly caught: NonNullable<Caught> }[]> {
  const seeded = bugs.filter(({ run }) => (run.explorer ?? run.check ?? run.test) === undefined);
  const distinct = [...new Map(seeded.map((bug) => [JSON.stringify(bug.run), bug])).values()];
  const limits = { seeds: NEW_SEEDS_PER_SCENARIO, cpuSeconds: NO_TIME_LIMIT };
  const searches = distinct.map(({ run }) => ({ run, limits, from, ignore: ['liveness'] }));
  const findings = await work({ mechanism, bug: null, searches });
  return findings.flatMap(({ caught }, i) => (caught === null ? [] : [{ bug: distinct[i]!, caught }]));
}

/**
 * Runs jobs in one worker process, and returns the findings of all their searches. No job's simulation may load the
 * file of another job's bug.
 * @throws An error with the worker's stderr if it fails.
 */
export async function work(...jobs: readonly Job[]): Promise<readonly Finding[]> {
  const name = jobs.map(({ bug }) => bug?.id ?? 'unmodified code').join(', ');
  const child = spawn(process.execPath, ['--disable-warning=ExperimentalWarning', WORKER, JSON.stringify(jobs)], {
    stdio: ['ignore', 'pipe', 'pipe'],
    // Loading takes longer than most searches. The cache is checked against the source that has the bug.
    env: { NODE_COMPILE_CACHE: COMPILE_CACHE, ...process.env },
  });
  let output = '';
  let complaint = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => (output += text));
  child.stderr.setEncoding('utf8').on('data', (text: string) => (complaint += text));
  // A bug can make a step loop forever, in which case the worker never checks its own time limit.
  const most = jobs
    .flatMap(({ searches }) => searches)
    .reduce((sum, { limits }) => sum + Math.min(limits.cpuSeconds, 600), 30);
  const timer = setTimeout(() => child.kill('SIGKILL'), 8 * most * 1000);
  const { promise, resolve, reject } = Promise.withResolvers<number | string>();
  child.on('error', reject).on('close', (code, signal) => resolve(code ?? String(signal)));
  const status = await promise;
  clearTimeout(timer);
  if (status === 0) return JSON.parse(output) as readonly Finding[];
  if (status === 'SIGKILL')
    throw new Error(`${name}: The search was killed after ${8 * most} s. A step may be in an infinite loop.`);
  throw new Error(`${name}: The search exited with status ${status}.\n${complaint.trim()}`);
}

/** Maps over a list with at most `jobs` concurrent calls, preserving its order. */
async function inParallel<T, R>(list: readonly T[], jobs: number, one: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  let next = 0;
  const lane = async (): Promise<void> => {
    for (let i = next++; i < list.length; i = next++) results[i] = await one(list[i]!);
  };
  await Promise.all(Array.from({ length: Math.min(jobs, list.length) }, lane));
  return results;
}
