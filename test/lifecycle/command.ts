/** @file The command line of the simulator. */
import { readFileSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { MECHANISMS } from '../world/mechanisms.ts';
import { ROLES, type Variant } from './directed.ts';
import { EPISODES, type Restrictions } from './draw.ts';
import { knownFaultOf } from './known-faults.ts';
import { describeMisses, replay, type Life } from './life.ts';
import { BYZANTINE_VERBS, formatScript, integerOf, oneOf, parseScript, STATE_KINDS, VERBS } from './script.ts';
import {
  allPairs,
  APPLICATIONS,
  crashPoints,
  randomLives,
  rounds,
  STORMS,
  TRAITORS,
  WIPES,
  type Search,
} from './searches.ts';
import { shrink } from './shrink.ts';
import { checkStep, STEP_HELP } from './steps.ts';
import { Tally } from './tally.ts';

const kebab = (name: string): string => name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
const EPISODE_NAMES = EPISODES.map(kebab);

const USAGE = `usage: npm run lifecycle -- [FILE.life ...] [options]

Simulates the lives of clusters, and checks what the manual promises.

  --seed N         the first seed (default 1); a seed always gives the same life
  --seeds N        run N seeds (default 1)
  --between A,B    use only these mechanisms (repeatable)
  --episodes A,B   use only these kinds of episode:
                   ${EPISODE_NAMES.join(', ')}
  --state KIND     ${STATE_KINDS.join(', ')}
  --story          print the story of every life, and not only of a failure
  --trace          print every message and every step of a node
  --save FILE      write the life of one seed to a .life file
  --shrink         also shrink and print the lives that end in a known fault
  --no-shrink      print a failure as it was found

Narrower searches:
  --storms N       N lives with rival migrations, crashes, partitions and bad disks
  --wipes N        N lives in which members lose their data during changes of epoch
  --apps N         N lives with an application that throws, differs and changes its version
  --byzantine N    N lives with a Byzantine member, governance, receipts and default clients
  --rounds N       migrate back and forth N times while members crash
  --pairs          migrate between every ordered pair of mechanisms
  --crashes        crash a member at every step of a migration
  --at WHO,STEP    with --crashes, only this step of the ${ROLES.join(', ')}

${STEP_HELP}

Exits with 1 if a life breaks a promise in a way that known-faults.ts does not list, or does not break the one that its
file names. Exits with 64 for wrong arguments or a mistake in a file. test/lifecycle/README.md is the manual.`;

type Say = (line: string) => void;

function parse(args: readonly string[]) {
  const [text, flag] = [{ type: 'string' }, { type: 'boolean' }] as const;
  const numbers = { seed: text, seeds: text, storms: text, wipes: text, apps: text, byzantine: text, rounds: text };
  const texts = { between: { ...text, multiple: true } as const, episodes: text, state: text, at: text, save: text };
  const flags = { story: flag, trace: flag, shrink: flag, pairs: flag, crashes: flag, help: flag };
  const options = { ...numbers, ...texts, ...flags };
  try {
    return parseArgs({ args: [...args], options, allowPositionals: true, allowNegative: true });
  } catch (cause) {
    throw new Error(`${(cause as Error).message.split(/\.\s/)[0]}. --help lists the options.`, { cause });
  }
}

type Flags = ReturnType<typeof parse>['values'];

const countOf = (name: string, text = '1'): number => integerOf(`--${name}`, text);

const isDirected = ({ pairs, crashes, rounds: times }: Flags): boolean =>
  pairs === true || crashes === true || times !== undefined;

/** Throws if a flag would have no effect. */
function checkCombination(flags: Flags, files: readonly string[]): void {
  const searches = (['seeds', 'storms', 'wipes', 'apps', 'byzantine', 'rounds', 'pairs', 'crashes'] as const).filter(
    (name) => flags[name],
  );
  const drawing = Object.keys(flags).find((name) => !['story', 'trace', 'shrink'].includes(name));
  if (flags.at !== undefined && flags.crashes !== true) throw new Error('--at needs --crashes.');
  if (files.length > 0 && drawing !== undefined) throw new Error(`--${drawing} does not apply to a file.`);
  if (searches.length > 1) throw new Error(`--${searches[0]} and --${searches[1]} are different searches. Choose one.`);
  if (isDirected(flags) && flags.episodes !== undefined) throw new Error(`--${searches[0]} draws no episodes.`);
  if (flags.save !== undefined && (isDirected(flags) || searches.some((name) => flags[name] !== '1')))
    throw new Error('--save needs the life of a single seed.');
}

/** Returns the search, and the flags that a single one of its lives needs besides its own. */
function searchFor(
  flags: Flags,
  files: readonly string[],
  say: Say,
): { readonly search: Search; readonly shared: string } {
  const seed = countOf('seed', flags.seed);
  const onTrace = flags.trace === true ? say : undefined;
  const between = (flags.between ?? []).map((list) => list.split(',').map((id) => oneOf('mechanism', MECHANISMS, id)));
  const state = flags.state === undefined ? undefined : oneOf('state', STATE_KINDS, flags.state);
  const given = (...names: readonly ('state' | 'episodes')[]): string =>
    names.map((name) => (flags[name] === undefined ? '' : ` --${name} ${flags[name]}`)).join('');

  if (files.length > 0) {
    const scripts = files.map((file) => [file, parseScript(readFileSync(file, 'utf8'), file)] as const);
    const replayAll = async function* (): Search {
      for (const [file, written] of scripts) yield { life: await replay(written, onTrace), flags: file, written };
    };
    return { search: replayAll(), shared: '' };
  }
  if (isDirected(flags)) {
    if (between.some(({ length }) => length < 2)) throw new Error('This search needs two mechanisms in --between.');
    const variant: Variant = { seed, state: state ?? 'store', onTrace };
    const [who = '', ...step] = flags.at?.split(',') ?? [];
    const at = flags.at === undefined ? null : { victim: oneOf('role', ROLES, who), step: step.join() };
    if (at !== null) checkStep(at.step);
    const shared = ` --seed ${seed}${given('state')}`;
    if (flags.pairs === true) return { search: allPairs(between, variant), shared };
    if (flags.crashes === true) return { search: crashPoints(between, at, variant), shared };
    return { search: rounds(between, countOf('rounds', flags.rounds), variant), shared };
  }
  const name = (['storms', 'wipes', 'apps', 'byzantine'] as const).find((one) => flags[one] !== undefined) ?? 'seeds';
  const episodes = flags.episodes
    ?.split(',')
    .map((one) => EPISODES[EPISODE_NAMES.indexOf(oneOf('kind of episode', EPISODE_NAMES, kebab(one)))]!);
  const only: Restrictions = {
    ...{ storms: STORMS, wipes: WIPES, apps: APPLICATIONS, byzantine: TRAITORS, seeds: {} }[name],
    ...(between.length > 0 && { mechanisms: between.flat() }),
    ...(episodes !== undefined && { episodes }),
    ...(state !== undefined && { state }),
  };
  const narrowed = `${name === 'seeds' ? '' : ` --${name} 1`}${between.length > 0 ? ` --between ${between.flat().join()}` : ''}`;
  return {
    search: randomLives(seed, countOf(name, flags[name]), only, onTrace),
    shared: narrowed + given('state', 'episodes'),
  };
}

function tellStory({ script: { setup }, story, violation }: Life, say: Say): void {
  const { seed, mechanism, size, state, weight, latencyMs, traitor } = setup;
  const cluster = `mechanism ${mechanism}, size ${size}, state ${state}${traitor ? `, traitor ${traitor}` : ''}`;
  say(`The story of seed ${seed}, ${cluster}, weight ${weight}, latency ${latencyMs}:\n${story.join('\n')}\n`);
  if (violation !== null) say(`It breaks the promise "${violation.promise}": ${violation.message}\n`);
}

const fileOf = ({ script, violation }: Life): string =>
  formatScript({ ...script, ...(violation !== null && { breaks: violation.promise }) });

async function explain(life: Life, shrinks: boolean, say: Say): Promise<void> {
  const isSame = (other: Life): boolean =>
    other.violation?.promise === life.violation!.promise && knownFaultOf(other) === knownFaultOf(life);
  const short = shrinks ? await shrink(life, isSame) : life;
  say(
    `\nSave these ${short.script.events.length} of its ${life.script.events.length} events as a .life file to run them again:\n`,
  );
  say(fileOf(short));
  tellStory(short, say);
}

/** Resolves to the exit code. */
async function run(flags: Flags, search: Search, shared: string, say: Say): Promise<number> {
  const tally = new Tally();
  const firstFinds = new Map<string, string>();
  const misses: string[] = [];
  let [lives, trace, isDrawn] = [0, '', !isDirected(flags)];
  for await (const { life, flags: own, written } of search) {
    lives++;
    trace = life.trace;
    const { violation } = life;
    const again = `npm run lifecycle -- ${own}${shared}`;
    const isUnmet = written?.breaks !== undefined && written.breaks !== violation?.promise;
    const known = isUnmet ? null : knownFaultOf(life);
    tally.add(life.tally);
    for (const mechanism of new Set(life.mechanisms)) tally.count('mechanism', mechanism);
    tally.count('state', life.script.setup.state);
    tally.count('life', violation === null && !isUnmet ? 'passed' : (known ?? 'FAILED'));
    if (written !== undefined) {
      isDrawn = false;
      misses.push(...describeMisses(life, own));
    }
    if (flags.save !== undefined) writeFileSync(flags.save, fileOf(life));
    if (isUnmet) {
      const found = violation === null ? 'keeps every promise' : `breaks ${violation.promise}`;
      say(`${again}\n  FAILED: the file says "breaks ${written.breaks}", but the life ${found}`);
    }
    const isNews = !isUnmet && violation !== null && (known === null || !firstFinds.has(known));
    if (isNews)
      say(`${again}\n  ${known === null ? 'FAILED' : `known fault ${known}`}: ${violation.message.split('\n')[0]}`);
    if (known !== null && isNews) firstFinds.set(known, `${known.padEnd(40)} first in life ${lives}: ${own}`);
    if (isNews && (known === null || flags.shrink === true)) await explain(life, flags.shrink !== false, say);
    else if (flags.story === true || isUnmet) {
      if (written !== undefined && !isNews && !isUnmet) say(own);
      tellStory(life, say);
    }
  }

  const all = `${lives} ${lives === 1 ? 'life' : 'lives'}`;
  const undrawn = ['wait', ...(flags.byzantine === undefined ? BYZANTINE_VERBS : [])];
  const drawable = isDrawn && lives > 1 ? VERBS.filter((verb) => !undrawn.includes(verb)) : [];
  say(`\nCounts for ${all}, before any shrinking (see test/lifecycle/README.md):`);
  say([...tally.lines(drawable.map((verb) => `event ${verb}`)), '', ...firstFinds.values(), ...misses].join('\n'));
  const { user, system } = process.cpuUsage();
  const [passed, failed] = [tally.get('life', 'passed'), tally.get('life', 'FAILED')];
  const ends = [
    `${passed} passed, ${lives - passed - failed} ended in a known fault, ${failed} failed`,
    ...(misses.length > 0 ? [`${misses.length} ${misses.length === 1 ? 'warning' : 'warnings'} above`] : []),
    ...(lives === 1 && trace !== '' ? [`trace digest ${trace.slice(0, 16)}`] : []),
  ];
  say(`${all} in ${Math.ceil((user + system) / 1e6)} s of CPU time: ${ends.join('; ')}`);
  return failed > 0 ? 1 : 0;
}

/** Runs the command, and resolves to its exit code. */
export async function command(
  args: readonly string[],
  { stdout, stderr }: Record<'stdout' | 'stderr', { write(text: string): unknown }>,
): Promise<number> {
  const say = (line: string): void => void stdout.write(`${line}\n`);
  try {
    const { values: flags, positionals: files } = parse(args);
    if (flags.help === true) {
      say(USAGE);
      return 0;
    }
    checkCombination(flags, files);
    const { search, shared } = searchFor(flags, files, say);
    // This is not awaited, because an error of the run is no mistake in the arguments.
    return run(flags, search, shared, say);
  } catch (thrown) {
    stderr.write(`${(thrown as Error).message}\n`);
    return 64;
  }
}
