// Usage: `node worker.ts JOB`, where JOB is JSON. Prints the findings as one line of JSON. Each bug needs its own
// process, because a module cannot be unloaded. The bug is applied as the file is loaded and is never written to disk.
import { disableAssertions, plantOnLoad } from './load-hook.ts';
import type { PlantedBug } from './plant.ts';
import type { Finding, Search } from './search.ts';

/** A worker's job: plant `bug` (null for the unmodified code) and run the searches in order. */
export interface Job {
  readonly mechanism: string;
  readonly bug: PlantedBug | null;
  readonly searches: readonly Search[];
  /** Whether the production assertions stay enabled with the bug. The unmodified code always runs with them. */
  readonly keepsAssertions?: boolean;
}

const job = JSON.parse(process.argv[2] ?? 'null') as Job;
const isPlanted = job.bug === null ? () => true : plantOnLoad(job.bug);
if (job.bug !== null && job.keepsAssertions !== true) disableAssertions();

// Import these after registering the hook, so that it applies to the mechanism and its libraries.
const { search } = await import('./search.ts');
const { DIRECTED_TEST, runDirectedTest } = await import('./directed-test.ts');
const { mechanismPath, simulationOfMechanism } = await import('../sim/simulations.ts');
const simulation = await simulationOfMechanism(job.mechanism);
if (!isPlanted())
  throw new Error(`The simulation of mechanism "${job.mechanism}" does not load ${job.bug?.file ?? ''}.`);
const findings: Finding[] = job.searches.map((one) => {
  const { test } = one.run;
  if (test === undefined || one.ignore?.includes(DIRECTED_TEST) === true) return search(simulation, one);
  return runDirectedTest({ ...test, file: mechanismPath(job.mechanism, test.file) }, job.bug);
});
process.stdout.write(`${JSON.stringify(findings)}\n`);
