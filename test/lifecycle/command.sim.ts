import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it, vi } from 'vitest';
import { SealAgreement } from '../../packages/runtime/host/src/continuation/seal-agreement.ts';
import { command } from './command.ts';
import { parseScript } from './script.ts';

const FOLDER = mkdtempSync(join(tmpdir(), 'lives-'));
const FILE = join(FOLDER, 'test.life');
const HEAD = 'size 3\nseed 1\n';
const KEPT = join(import.meta.dirname, 'lives');

afterAll(() => rmSync(FOLDER, { recursive: true }));

async function run(...args: string[]) {
  const result = { stdout: '', stderr: '' };
  const stream = (name: keyof typeof result) => ({ write: (text: string) => (result[name] += text) });
  const code = await command(args, { stdout: stream('stdout'), stderr: stream('stderr') });
  return { code, ...result };
}

function runFile(text: string, ...args: string[]) {
  writeFileSync(FILE, text);
  return run(FILE, ...args);
}

describe('a mistake', () => {
  it.each([
    ['+5 explode a', 'There is no event "explode". Use one of crash, '],
    ['+5 stop a b', 'The usage is "stop HOST".'],
    ['+5 migrate a', 'The usage is "migrate VIA MECHANISM".'],
    ['+soon heal', 'The delay after "+" needs an integer from 0 to 600000, not "soon".'],
    ['heal', 'An event starts with a delay, as in "+0 heal".'],
    ['+5 crash a z', 'There is no host "z". Use one of a, b, c, leader.'],
    ['+5 drop a d\n+5 add a d', 'There is no host "d".'],
    ['+5 remove a q', 'There is no host "q".'],
    ['+5 add a D', 'The name of a host is a letter from a to z, not "D".'],
    ['+5 old-disk a monday', 'There is no earlier copy with the label "monday".'],
    ['+5 crash b # the follower', 'A comment needs a line of its own.'],
    ['+5 crash b @ change #1 # early', 'A comment needs a line of its own.'],
    ['+5 crash b @ chnage #1', 'There is no step "chnage #1". A step is one of these'],
    ['+5 crash b @ before it tells (redy) #1', 'There is no step'],
    ['+5 crash b @ change', 'There is no step "change".'],
    ['+5 heal @ before it stores its vote #1', '"heal" names no host'],
    ['+5 write a many', 'COUNT needs an integer from 1 to 10000, not "many".'],
    ['+5 slow a b fast', 'MS needs an integer from 0 to 60000, not "fast".'],
    ['+5 migrate a rfat', 'There is no mechanism "rfat". Use one of '],
    ['mechanism zab', 'There is no mechanism "zab". Use one of '],
    ['latency 5000', '"latency" needs an integer from 0 to 1000, not "5000".'],
    ['size 4', '"size" is set twice.'],
    ['sede 4', 'There is no setting "sede".'],
  ])('in the line %j is refused with its place', async (line, message) => {
    const stderr = expect.stringContaining(`${FILE}:3: ${message}`);
    expect(await runFile(HEAD + line)).toEqual({ code: 64, stdout: '', stderr });
  });

  it.each([
    ['\n', ': The file is empty.'],
    ['seed 4', ': The line "size N" is missing, with N from 1 to 7.'],
    ['size 3\nfeature-version 99', ':2: "feature-version" needs an integer from 5 to'],
  ])('in the file %j is refused', async (text, message) => {
    expect(await runFile(text)).toEqual({ code: 64, stdout: '', stderr: expect.stringContaining(FILE + message) });
  });

  it.each([
    [['--sede', '7'], "Unknown option '--sede'. --help lists the options."],
    [['--at', 'leader,change #1'], '--at needs --crashes.'],
    [['--crashes', '--at', 'leader,chnage #1'], 'There is no step "chnage #1".'],
    [['--episodes', 'powercut'], 'Use one of crash, power-cut, network, bad-disk'],
    [['some.life', '--seed', '7'], '--seed does not apply to a file.'],
    [['--seeds', '2', '--pairs'], '--seeds and --pairs are different searches.'],
    [['--pairs', '--episodes', 'crash'], '--pairs draws no episodes.'],
    [['--seeds', '2', '--save', FILE], '--save needs the life of a single seed.'],
  ])('in the arguments %j is refused', async (args, message) => {
    expect(await run(...args)).toEqual({ code: 64, stdout: '', stderr: expect.stringContaining(message) });
  });
});

it('a file may name the hosts that its earlier lines create', () => {
  const events = [
    'add a d',
    'copy 1',
    'clone d 1',
    'crash d d2 @ after a flush (epoch 2) #3',
    'follow-steps',
    'stop e',
  ];
  expect(parseScript(HEAD + events.map((event) => `+0 ${event}\n`).join(''), 'test').events).toHaveLength(6);
});

it('the events of a file that are skipped or miss their step are listed with their lines', async () => {
  const text = 'size 1\nseed 1\n+0 await-ready a\n+0 lose-disk a\n+9 heal @ change #99';
  writeFileSync(FILE, text);
  const { code, stdout } = await run(FILE, FILE);
  expect(code).toBe(0);
  expect(stdout).toContain(`${FILE}:4: +0 lose-disk a: skipped: beyond the fault model\n`);
  expect(stdout).toContain(`${FILE}:5: +9 heal @ change #99: the step was not reached\n`);
  expect(stdout).toMatch(/2 passed, 0 ended in a known fault, 0 failed; 4 warnings above\n$/);
  expect(stdout).not.toContain('never reached');
});

it('a file fails if it does not break the promise that it names', async () => {
  const { code, stdout } = await runFile('size 1\nseed 1\nbreaks durability');
  expect(code).toBe(1);
  expect(stdout).toContain('FAILED: the file says "breaks durability", but the life keeps every promise');
});

it('a saved seed has the same trace digest, under either spelling of its episodes', async () => {
  const digestOf = ({ stdout }: { stdout: string }) => /trace digest (\w+)/.exec(stdout)![1];
  const flags = ['--seed', '3', '--between', 'raft', '--episodes'];
  const digest = digestOf(await run(...flags, 'power-cut', '--save', FILE));
  expect(readFileSync(FILE, 'utf8')).toContain(' power-cut ');
  expect([digestOf(await run(FILE)), digestOf(await run(...flags, 'powerCut'))]).toEqual([digest, digest]);
});

it('the story of a pass has its setup, the outcome of each event, the leaders and the last checks', async () => {
  const events = '+0 await-ready a b c\n+0 write a 8\n+0 crash leader\n+0 probe\n+0 rebuild-cluster';
  const { stdout } = await runFile(HEAD + events, '--story');
  const [first, second] = [...stdout.matchAll(/(\w) leads in term/g)].map(([, name]) => name);
  expect(second).not.toBe(first);
  for (const line of [
    'The story of seed 1, mechanism raft, size 3, state store, weight 1, latency 0:',
    'a has acknowledged 8 of 8 writes',
    `s  crash ${first}\n`,
    `${first} was not ready all along: It is not running.`,
    'checked true-status: a write succeeds at each ready member (a b c)',
    'erasures that came after the backup.\n',
    'checked recovery: all members (a b c) are ready in epoch 1',
    'checked durability: ',
    'of the acknowledged writes are lost, because the cluster was rebuilt',
  ])
    expect(stdout).toContain(line);
});

it('an event without an effect gives a warning with the reason', async () => {
  const { stdout } = await runFile(`${HEAD}+0 await-ready a b c\n+0 mend-disk a\n+0 lose-disk b\n+0 remove a c\n`);
  expect(stdout).toContain('mend-disk a: skipped: the disk has no fault');
  expect(stdout).toContain('remove a c: skipped: beyond the fault model, because the operator must first wait for b');
});

it('the story of a fork has its time, both records and their holders', async () => {
  using _ = vi.spyOn(SealAgreement.prototype, 'settle').mockImplementation((_member, end, conclude) => conclude(end));
  const { code, stdout } = await run(join(KEPT, 'quorum-two-changes-fork-the-cluster.life'), '--story', '--no-shrink');
  expect(code).toBe(1);
  expect(stdout).toMatch(/\d\.\d{3} s {2}the promise "one-record" is broken\n/);
  expect(stdout).toMatch(/the stop sign of epoch 1 at [a-d ]+: .*members \["a","b","c","d","e"\]/);
  expect(stdout).toMatch(/the stop sign of epoch 1 at [a-d ]+: .*members \["a","b","c","d"\]/);
  expect(stdout).toMatch(/0 passed, 0 ended in a known fault, 1 failed\n$/);
});
