// Usage: `node worker.ts JOB`, where JOB is JSON. Prints the findings as one line of JSON. Each bug needs its own
// process, because a module cannot be unloaded. The bug is applied as the file is loaded and is never written to disk.
import { registerHooks } from 'node:module';
import { fileUrl, plant, type PlantedBug } from './plant.ts';
import type { Finding, Search } from './search.ts';

/** A worker's job: plant `bug` (null for the unmodified code) and run the searches in order. */
export interface Job {
  readonly mechanism: string;
  readonly bug: PlantedBug | null;
  readonly searches: readonly Search[];
}

const job = JSON.parse(process.argv[2] ?? 'null') as Job;
let planted = job.bug === null;
if (job.bug !== null) {
  const { bug } = job;
  const target = fileUrl(bug);
  registerHooks({
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context);
      if (url !== target || loaded.source == null) return loaded;
      planted = true;
      return { ...loaded, source: plant(bug, textOf(loaded.source)) };
    },
  });
}

// Import these after registering the hook, so that it applies to the mechanism and its libraries.
const { search } = await import('./search.ts');
const { simulationOfMechanism } = await import('../sim/simulations.ts');
const simulation = await simulationOfMechanism(job.mechanism);
if (!planted) throw new Error(`The simulation of mechanism "${job.mechanism}" does not load ${job.bug?.file ?? ''}.`);
const findings: Finding[] = job.searches.map((one) => search(simulation, one));
process.stdout.write(`${JSON.stringify(findings)}\n`);

function textOf(source: string | ArrayBuffer | NodeJS.TypedArray): string {
  if (typeof source === 'string') return source;
  return source instanceof ArrayBuffer
    ? Buffer.from(source).toString()
    : Buffer.from(source.buffer, source.byteOffset, source.byteLength).toString();
}
