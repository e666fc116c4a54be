// Usage: `node worker.ts JOBS`, where JOBS is a JSON list. Prints the findings as one line of JSON. Only bugs in
// different mechanisms can share a process, because a module cannot be unloaded. A bug is applied as its file is loaded
// and is never written to disk.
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

const jobs = (JSON.parse(process.argv[2] ?? '[]') as readonly Job[]).map((job) => ({
  ...job,
  isPlanted: job.bug === null ? () => true : plantOnLoad(job.bug),
}));
if (jobs.some(({ bug, keepsAssertions }) => bug !== null && keepsAssertions !== true)) disableAssertions();

// Import these after registering the hook, so that it applies to the mechanism and its libraries.
const { search } = await import('./search.ts');
const { DIRECTED_TEST, runDirectedTest } = await import('./directed-test.ts');
const { mechanismPath, simulationOfMechanism } = await import('../sim/simulations.ts');
const findings: Finding[] = [];
for (const { mechanism, bug, searches, isPlanted } of jobs) {
  const simulation = await simulationOfMechanism(mechanism);
  if (!isPlanted()) throw new Error(`The simulation of mechanism "${mechanism}" does not load ${bug?.file ?? ''}.`);
  for (const one of searches) {
    const { test } = one.run;
    if (test === undefined || one.ignore?.includes(DIRECTED_TEST) === true) findings.push(search(simulation, one));
    else findings.push(runDirectedTest({ ...test, file: mechanismPath(mechanism, test.file) }, bug));
  }
}
process.stdout.write(`${JSON.stringify(findings)}\n`);
