// The command behind `npm run lifecycle` and `npm run migrations`; see README.md.
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { MECHANISMS } from '../world/mechanisms.ts';
import { ROLES, type Variant } from './directed.ts';
import { EPISODES, type Restrictions } from './draw.ts';
import { knownFaultOf } from './known-faults.ts';
import { replay, type Life } from './life.ts';
import { formatScript, parseScript, STATE_KINDS, VERBS } from './script.ts';
import { allPairs, crashPoints, randomLives, rounds, STORMS, WIPES, type Search } from './searches.ts';
import { shrink } from './shrink.ts';
import { Tally } from './tally.ts';

const STATES = [...STATE_KINDS, 'raised-store', 'raised-streamed'] as const;

const USAGE = `usage: npm run lifecycle -- [FILE.life ... | options]

Simulates the lives of clusters, and checks what the manual promises.

  --seed N         the first seed (default 1); a seed always gives the same life
  --seeds N        run N seeds (default 1)
  --between A,B    use only these mechanisms (repeatable)
  --episodes A,B   use only these kinds of episode:
                   ${EPISODES.join(', ')}
  --state KIND     ${STATES.join(', ')};
                   a raised state starts at feature version 1
  --story          print the story of every life, and not only of a failure
  --trace          print every message and every step of a node
  --shrink         also shrink and print the lives that end in a known fault
  --no-shrink      print a failure as it was found

Narrower searches:
  --storms N       N lives with rival migrations, crashes, partitions and bad disks
  --wipes N        N lives in which members lose their data during changes of epoch
  --rounds N       migrate back and forth N times while members crash
  --pairs          migrate between every ordered pair of mechanisms
  --crashes        crash a member at every step of a migration
  --at WHO,STEP    with --crashes, only this step of the ${ROLES.join(', ')}

Exits with 1 if a life breaks a promise in a way that known-faults.ts does not list, and with 64 for wrong arguments.
`;

const say = (line: string): void => void process.stdout.write(`${line}\n`);

function parse() {
  const [text, flag] = [{ type: 'string' }, { type: 'boolean' }] as const;
  const numbers = { seed: text, seeds: text, storms: text, wipes: text, rounds: text };
  const texts = { between: { ...text, multiple: true } as const, episodes: text, state: text, at: text };
  const flags = { story: flag, trace: flag, shrink: flag, pairs: flag, crashes: flag, help: flag };
  return parseArgs({ options: { ...numbers, ...texts, ...flags }, allowPositionals: true, allowNegative: true });
}

type Flags = ReturnType<typeof parse>['values'];

function countOf(name: string, text = '1'): number {
  if (!/^[1-9]\d{0,9}$/.test(text)) throw new Error(`--${name} needs a positive integer, not "${text}".`);
  return Number(text);
}

function oneOf<T extends string>(what: string, allowed: readonly T[], text: string): T {
  const found = allowed.find((one) => one === text);
  if (found === undefined) throw new Error(`There is no ${what} "${text}". Use one of ${allowed.join(', ')}.`);
  return found;
}

/** Returns the search, and the flags that a single one of its lives needs besides its own. */
function searchFor(flags: Flags, files: readonly string[]): { readonly search: Search; readonly shared: string } {
  const seed = countOf('seed', flags.seed);
  const onTrace = flags.trace === true ? say : undefined;
  const between = (flags.between ?? []).map((list) => list.split(',').map((id) => oneOf('mechanism', MECHANISMS, id)));
  const kind = flags.state === undefined ? undefined : oneOf('state', STATES, flags.state);
  const state = STATE_KINDS.find((one) => kind?.endsWith(one));
  const isRaised = kind !== state;
  const given = (...names: readonly ('state' | 'episodes')[]): string =>
    names.map((name) => (flags[name] === undefined ? '' : ` --${name} ${flags[name]}`)).join('');

  if (files.length > 0) {
    const scripts = files.map((file) => [file, parseScript(readFileSync(file, 'utf8'), file)] as const);
    const replayAll = async function* (): Search {
      for (const [file, script] of scripts) yield { life: await replay(script, onTrace), flags: file };
    };
    return { search: replayAll(), shared: '' };
  }
  if (flags.pairs === true || flags.crashes === true || flags.rounds !== undefined) {
    if (between.some(({ length }) => length < 2)) throw new Error('This search needs two mechanisms in --between.');
    const versions = isRaised ? { featureVersion: 1, raisesTo: 4 } : { featureVersion: 4 };
    const variant: Variant = { seed, state: state ?? 'store', ...versions, onTrace };
    const [who = '', ...step] = flags.at?.split(',') ?? [];
    const at = flags.at === undefined ? null : { victim: oneOf('role', ROLES, who), step: step.join() };
    const shared = ` --seed ${seed}${given('state')}`;
    if (flags.pairs === true) return { search: allPairs(between, variant), shared };
    if (flags.crashes === true) return { search: crashPoints(between, at, variant), shared };
    return { search: rounds(between, countOf('rounds', flags.rounds), variant), shared };
  }
  const name = (['storms', 'wipes'] as const).find((one) => flags[one] !== undefined) ?? 'seeds';
  const episodes = flags.episodes?.split(',').map((one) => oneOf('kind of episode', EPISODES, one));
  const only: Restrictions = {
    ...{ storms: STORMS, wipes: WIPES, seeds: {} }[name],
    ...(between.length > 0 && { mechanisms: between.flat() }),
    ...(episodes !== undefined && { episodes }),
    ...(state !== undefined && { state }),
    ...(isRaised && { featureVersion: 1 }),
  };
  const narrowed = `${name === 'seeds' ? '' : ` --${name} 1`}${between.length > 0 ? ` --between ${between.flat().join()}` : ''}`;
  return {
    search: randomLives(seed, countOf(name, flags[name]), only, onTrace),
    shared: narrowed + given('state', 'episodes'),
  };
}

function tellStory({ story, violation }: Life): void {
  say(`${story.join('\n')}\n`);
  if (violation !== null) say(`It breaks the promise "${violation.promise}": ${violation.message}\n`);
}

async function explain(life: Life, shrinks: boolean): Promise<void> {
  const { promise } = life.violation!;
  const isSame = (other: Life): boolean =>
    other.violation?.promise === promise && knownFaultOf(other) === knownFaultOf(life);
  const short = shrinks ? await shrink(life, isSame) : life;
  say(
    `\nSave these ${short.script.events.length} of its ${life.script.events.length} events as a .life file to run them again:\n`,
  );
  say(formatScript({ ...short.script, breaks: promise }));
  tellStory(short);
}

async function run(flags: Flags, search: Search, shared: string): Promise<void> {
  const tally = new Tally();
  const firstFinds = new Map<string, string>();
  let [lives, failures, trace] = [0, 0, ''];
  for await (const { life, flags: own } of search) {
    lives++;
    trace = life.trace;
    const known = knownFaultOf(life);
    const command = `npm run lifecycle -- ${own}${shared}`;
    tally.add(life.tally);
    for (const mechanism of new Set(life.mechanisms)) tally.count('mechanism', mechanism);
    tally.count('life', life.violation === null ? 'passed' : (known ?? 'FAILED'));
    const isNews = life.violation !== null && (known === null || !firstFinds.has(known));
    if (isNews)
      say(
        `${command}\n  ${known === null ? 'FAILED' : `known fault ${known}`}: ${life.violation.message.split('\n')[0]}`,
      );
    if (known !== null && isNews) firstFinds.set(known, `${known.padEnd(40)} first in life ${lives}: ${own}`);
    if (life.violation !== null && known === null) failures++;
    if (isNews && (known === null || flags.shrink === true)) await explain(life, flags.shrink !== false);
    else if (flags.story === true) tellStory(life);
  }
  const { user, system } = process.cpuUsage();
  say(
    ['', ...tally.lines(lives > 1 ? VERBS.map((verb) => `event ${verb}`) : []), '', ...firstFinds.values()].join('\n'),
  );
  const digest = lives === 1 && trace !== '' ? `, ${trace.slice(0, 16)} trace` : '';
  say(
    `${lives} ${lives === 1 ? 'life' : 'lives'} in ${Math.ceil((user + system) / 1e6)} s of CPU time, ${failures} failed${digest}`,
  );
  process.exitCode = failures > 0 ? 1 : 0;
}

function prepare(): (() => Promise<void>) | null {
  try {
    const { values, positionals } = parse();
    if (values.help === true) return async () => void process.stdout.write(USAGE);
    const { search, shared } = searchFor(values, positionals);
    return () => run(values, search, shared);
  } catch (thrown) {
    process.stderr.write(`${(thrown as Error).message}\n`);
    process.exitCode = 64;
    return null;
  }
}

await prepare()?.();
