// `npm run life` takes a cluster with every feature in use through every life event, once for each seed.
import { parseArgs } from 'node:util';
import { COMPILE_CACHE } from '../../runner/compile-cache.ts';
import { setup } from '../harness/shared.ts';
import { EVENTS } from './events/index.ts';
import type { LifeEvent } from './life.ts';
import { publishReleases, type Releases } from './releases.ts';
import { runLife } from './run.ts';

const USAGE = `usage: npm run life -- [options]

  --seeds LIST   numbers and ranges, such as 1-20 or 3,7 (default: 1)
  --parallel N   the number of clusters that run at once (default: 1)
  --events LIST  only these events, and those that must come before them (default: all)
  --keep         leave the files of a failed seed for examination
  --verbose      print the events of the seeds that pass too

Events: ${EVENTS.map(({ name }) => name).join(', ')}.
`;
const MAX_SEEDS = 10_000;

interface Options {
  readonly seeds: readonly number[];
  readonly parallel: number;
  readonly events: readonly LifeEvent[];
  readonly keepsFiles: boolean;
  readonly isVerbose: boolean;
}

function parseSeeds(part: string): number[] {
  const [, first, last = first] = /^(\d{1,9})(?:-(\d{1,9}))?$/.exec(part) ?? [];
  const length = Number(last) - Number(first) + 1;
  if (!(length >= 1 && length <= MAX_SEEDS))
    throw new Error(`--seeds: "${part}" is neither a number nor a range of at most ${MAX_SEEDS} numbers.`);
  return Array.from({ length }, (_, i) => Number(first) + i);
}

function findEvent(name: string): LifeEvent {
  const event = EVENTS.find((one) => one.name === name);
  if (event === undefined) throw new Error(`--events: there is no event "${name}". --help lists them.`);
  return event;
}

function parse(args: string[]): Options | 'help' {
  const { values } = parseArgs({
    args,
    options: {
      seeds: { type: 'string', default: '1' },
      parallel: { type: 'string', default: '1' },
      events: { type: 'string' },
      keep: { type: 'boolean', default: false },
      verbose: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help) return 'help';
  if (!/^[1-9]\d?$/.test(values.parallel)) throw new Error('--parallel must be a whole number from 1 to 99.');
  return {
    seeds: values.seeds.split(',').flatMap(parseSeeds),
    parallel: Number(values.parallel),
    events: values.events?.split(',').map(findEvent) ?? EVENTS,
    keepsFiles: values.keep,
    isVerbose: values.verbose,
  };
}

/** Runs the seeds, and returns how many of them passed. */
async function runSeeds(releases: Releases, options: Options, signal: AbortSignal): Promise<number> {
  const { events, keepsFiles, isVerbose } = options;
  const waiting = options.seeds.values();
  let passed = 0;
  const lane = async (): Promise<void> => {
    for (const seed of waiting) {
      if (signal.aborted) return;
      const began = performance.now();
      const duration = (): string => `${Math.round((performance.now() - began) / 1000)} s`;
      try {
        const notes = await runLife(releases, { seed, events, keepsFiles, signal });
        if (isVerbose) console.error(notes.join('\n'));
        console.log(`seed ${seed}: passed in ${duration()}`);
        passed++;
      } catch (thrown) {
        console.error((thrown as Error).message);
        console.log(`seed ${seed}: FAILED after ${duration()}`);
      }
    }
  };
  await Promise.all(Array.from({ length: options.parallel }, lane));
  return passed;
}

async function main(options: Options): Promise<number> {
  process.env['NODE_COMPILE_CACHE'] ??= COMPILE_CACHE;
  const interrupted = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => interrupted.abort());
  const removeShared = setup();
  try {
    const releases = await publishReleases();
    const passed = await runSeeds(releases, options, interrupted.signal);
    await releases.vendor.close();
    console.log(`${passed} of ${options.seeds.length} seeds passed.`);
    return passed === options.seeds.length ? 0 : 1;
  } finally {
    removeShared();
  }
}

try {
  const options = parse(process.argv.slice(2));
  if (options === 'help') process.stdout.write(USAGE);
  else process.exitCode = await main(options);
} catch (error) {
  console.error(`life: ${(error as Error).message}`);
  process.exitCode = 1;
}
// The event that a failed seed was in may still be waiting for its hosts.
process.exit();
