// The command behind `npm run migrations`; see README.md.
import { parseArgs } from 'node:util';
import { wipes } from '../identity/wipes.ts';
import { crashAt, scenarios, SCENARIOS, type CrashScenario } from './crash-points.ts';
import { allPairs, tryPair, type PairResult } from './pairs.ts';
import { runRounds, type Rounds } from './rounds.ts';
import { STATES, type StateConditions as Conditions, type StateKind } from '../../../../../test/world/states.ts';
import { storm } from './storms.ts';

const USAGE = `usage: npm run migrations -- [--pairs | --crashes | --storms N | --wipes N | --rounds N] [options]

  --pairs        migrate between every ordered pair of mechanisms, each in a new cluster
  --crashes      crash a member at every step of a migration, each in a new cluster (takes minutes)
  --storms N     run N seeds, starting at --seed, of migrations under random crashes and partitions
  --wipes N      run N seeds in which members lose their data during changes of epoch
  --rounds N     migrate back and forth N times under load (the default, with N = 200)
  --between A,B  use only these mechanisms (repeatable; storms accept more than two;
                 the default for rounds is raft,paxos and raft,pbft)
  --at WHO,STEP  run only this crash point, as named in a failure
  --state KIND   the state in crashes, storms and rounds: ${Object.keys(STATES).join(', ')}
                 (default inline, which is feature version 1)
  --seed N       the random seed; the same seed gives the same run (default 1)
  --story        print the execution trace

Exits with 0 if no write was lost or duplicated and all members agreed. A failure prints the command to reproduce it.
`;

const say = (line: string): void => void process.stdout.write(`${line}\n`);

function failed(what: string, again: string, seed: number): void {
  say(`${what}\n  reproduce: npm run migrations -- ${again} --state ${values.state} --seed ${seed} --story`);
  process.exitCode = 1;
}

function printReport(lines: readonly string[]): void {
  if (process.exitCode === undefined) say(`\n${lines.join('\n')}`);
}

async function pairs(conditions: Conditions, between: readonly string[] | undefined): Promise<void> {
  const some = between?.map((pair) => tryPair(...(pair.split(',') as [string, string]), conditions));
  const moves: PairResult[] = [];
  for await (const move of some ?? allPairs(conditions)) moves.push(move);
  const broken = moves.filter(({ problem }) => problem !== null && problem !== 'refused');
  for (const { from, to, problem } of broken)
    failed(`${from} to ${to}: ${problem}`, `--pairs --between ${from},${to}`, conditions.seed);
  const refused = moves.filter(({ problem }) => problem === 'refused').length;
  const sum = `${moves.length - refused - broken.length} migrated, ${refused} refused as expected, ${broken.length} failed`;
  say(sum);
  const ids = [...new Set(moves.map(({ from }) => from))];
  const cell = (from: string, to: string): string => {
    const move = moves.find((one) => one.from === from && one.to === to);
    return move === undefined ? '' : (move.problem ?? 'ok');
  };
  printReport([
    '# Migrations between every pair of mechanisms',
    '',
    `Seed ${conditions.seed}: ${sum}.\n\nAfter each migration, the data written before it was present on every member, and new writes succeeded.`,
    '',
    `| from \\ to | ${ids.join(' | ')} |`,
    `|---|${ids.map(() => '---|').join('')}`,
    ...ids.map((from) => `| **${from}** | ${ids.map((to) => cell(from, to)).join(' | ')} |`),
  ]);
}

async function crashes(conditions: Conditions, between: readonly string[] | undefined): Promise<void> {
  const [, who, step] = /^(\w+),(.*)$/.exec(values.at ?? '') ?? [];
  const isWanted = ({ victim }: CrashScenario): boolean => (who ?? victim) === victim;
  const scenariosOf = (pair: string): CrashScenario[] =>
    scenarios(...(pair.split(',') as [string, string]), 'leader', 'follower', 'asked');
  const rows: string[] = [];
  for (const scenario of (between?.flatMap(scenariosOf) ?? SCENARIOS).filter(isWanted)) {
    const name = `${scenario.from} to ${scenario.to}`;
    const points = step === undefined ? (await crashAt(scenario, null, conditions)).points : [step];
    const times: number[] = [];
    for (const point of points)
      try {
        times.push((await crashAt(scenario, point, conditions)).tookMs);
      } catch (thrown) {
        const again = `--crashes --between ${scenario.from},${scenario.to} --at '${scenario.victim},${point}'`;
        failed(`${name}: ${(thrown as Error).message}`, again, conditions.seed);
      }
    rows.push(`| ${[name, scenario.victim, points.length, times.length, Math.ceil(Math.max(...times))].join(' | ')} |`);
    say(rows.at(-1)!);
  }
  printReport([
    '# A crash at every step of a migration',
    '',
    `Seed ${conditions.seed}. The [steps](README.md#crash-points) of one member were counted in a migration without faults. The member was`,
    'then crashed and restarted at each step, in a new cluster each time. In every run, all members started the next epoch\nfrom the same state, and no acknowledged write was lost or applied twice.',
    '',
    '| migration | crashed member | steps | runs passed | longest migration, simulated ms |',
    '|---|---|---|---|---|',
    ...rows,
  ]);
}

async function storms(conditions: Conditions, between: readonly string[] | undefined, count: number): Promise<void> {
  for (const among of between ?? ['any']) {
    const moves = new Set<string>();
    let [migrations, longest] = [0, 0];
    for (let seed = conditions.seed; seed < conditions.seed + count; seed++)
      try {
        const { epochs, calmMs } = (
          await storm({ ...conditions, seed }, among === 'any' ? undefined : among.split(','))
        ).value;
        for (let i = 1; i < epochs.length; i++) moves.add(`${epochs[i - 1]} ${epochs[i]}`);
        [migrations, longest] = [migrations + epochs.length - 1, Math.max(longest, Math.ceil(calmMs))];
      } catch (thrown) {
        failed((thrown as Error).message, `--storms 1 --between ${among}`, seed);
      }
    say(
      `${among}: ${migrations} migrations between ${moves.size} ordered pairs, finished at most ${longest} simulated ms after the last fault`,
    );
  }
}

async function wipeMembers(
  conditions: Conditions,
  between: readonly string[] | undefined,
  count: number,
): Promise<void> {
  for (const among of between ?? ['any']) {
    let passed = 0;
    for (let seed = conditions.seed; seed < conditions.seed + count; seed++)
      try {
        await wipes({ ...conditions, seed }, among === 'any' ? undefined : among.split(','));
        passed++;
      } catch (thrown) {
        failed((thrown as Error).message, `--wipes 1 --between ${among}`, seed);
      }
    say(`${among}: every wiped member returned, and no write was lost, in ${passed} of ${count} runs`);
  }
}

async function rounds(conditions: Conditions, between: readonly string[], count: number): Promise<void> {
  const rows: string[] = [];
  for (const pair of between)
    try {
      const { value, trace } = await runRounds(pair.split(','), count, conditions);
      const words = [...summarize(value), `${trace.slice(0, 16)} trace`];
      say(`${pair}: ${words.join(', ')}`);
      rows.push(`| ${[pair.replace(',', ' and '), ...words.map((word) => word.split(' ')[0])].join(' | ')} |`);
    } catch (thrown) {
      failed(`${pair}: ${(thrown as Error).message}`, `--rounds ${count} --between ${pair}`, conditions.seed);
    }
  printReport([
    '# Repeated migrations under load',
    '',
    `Seed ${conditions.seed}. One cluster of four members migrated back and forth while members crashed. No acknowledged command was lost or`,
    'applied twice, no read went back in time, and all members started and ended every epoch alike.\n',
    'The gap is the longest time without an acknowledged command around one migration, with timeouts at a fifth of their\ndefaults. Time is simulated, so it shows what the protocols wait for, not the speed of a machine.',
    '',
    '| between | migrations | crashes | acknowledged | reads | outdated messages | median gap, ms | p90 | longest | trace |',
    '|---|---|---|---|---|---|---|---|---|---|',
    ...rows,
  ]);
}

function summarize({ migrations, crashes, acknowledged, reads, outdated, gaps }: Rounds): readonly string[] {
  const at = (share: number): number => Math.round(gaps[Math.floor(share * (gaps.length - 1))]!);
  return [
    `${migrations} migrations`,
    `${crashes} crashes`,
    `${acknowledged} acknowledged commands`,
    `${reads} reads`,
    `${outdated} outdated messages`,
    `${at(0.5)} ms median gap`,
    `${at(0.9)} ms p90`,
    `${at(1)} ms longest`,
  ];
}

const { values } = parseArgs({
  options: {
    pairs: { type: 'boolean', default: false },
    crashes: { type: 'boolean', default: false },
    rounds: { type: 'string', default: '200' },
    wipes: { type: 'string' },
    storms: { type: 'string' },
    between: { type: 'string', multiple: true },
    at: { type: 'string' },
    state: { type: 'string', default: 'inline' },
    seed: { type: 'string', default: '1' },
    story: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
});
if (!(values.state in STATES)) throw new Error(`There is no kind of state "${values.state}".`);
const conditions = {
  seed: Number(values.seed),
  state: values.state as StateKind,
  story: values.story ? say : undefined,
};
if (values.help) process.stdout.write(USAGE);
else if (values.pairs) await pairs(conditions, values.between);
else if (values.crashes) await crashes(conditions, values.between);
else if (values.storms !== undefined) await storms(conditions, values.between, Number(values.storms));
else if (values.wipes !== undefined) await wipeMembers(conditions, values.between, Number(values.wipes));
else await rounds(conditions, values.between ?? ['raft,paxos', 'raft,pbft'], Number(values.rounds));
