import { describe, expect, it } from 'vitest';
import { replayScript } from '../src/golden/golden.ts';
import { toySynod } from './fixtures/toy-synod.ts';

const options = { plugin: toySynod() };
const replay = (...lines: string[]): string => replayScript(`${lines.join('\n')}\n`, 'toy.txt', options);
/** What stands below the last command. */
const last = (...lines: string[]): string =>
  replay('cluster n1 n2 n3', ...lines)
    .trimEnd()
    .split('----\n')
    .at(-1)!;

describe('a golden script', () => {
  const script = replay(
    '# Three nodes agree.',
    '',
    'cluster n1 n2 n3 seed=4',
    '',
    'propose n1 "a b"',
    '',
    '# It takes a while.',
    'run 100ms',
    '',
    'status n2',
  );

  it('has the full output below each command, and keeps its comments', () => {
    expect(script).toContain('# Three nodes agree.\n\ncluster n1 n2 n3 seed=4\n----\nn1 starts\n');
    expect(script).toContain('\n\npropose n1 "a b"\n----\nn1 is asked #1: a b\n');
    expect(script).toContain('\n\n# It takes a while.\nrun 100ms\n----\n');
    expect(script).toMatch(/ {2}n1 -> all: Prepare\(slot 1, ballot \d+\)|n1 -> n2: Prepare/);
    expect(script).toMatch(/ {2}n2 writes s1/);
    expect(script).toMatch(/ {2}n3 delivers 1 "a b"/);
    expect(script).toMatch(/ {2}n1 answers #1: committed at 1/);
    expect(script).toMatch(/\nn2: [^\n]+\n$/);
  });

  it('is unchanged by a rerun, and accepts new commands without output', () => {
    expect(replayScript(script, 'toy.txt', options)).toBe(script);
    const longer = replayScript(`${script}\npending\n`, 'toy.txt', options);
    expect(longer.startsWith(script.trimEnd())).toBe(true);
    expect(replayScript(longer, 'toy.txt', options)).toBe(longer);
  });

  it('changes when the behaviour of the mechanism changes', () => {
    expect(replayScript(script, 'toy.txt', { plugin: toySynod('acknowledges-early') })).not.toBe(script);
  });

  it.each([
    ['fly n1', 'toy.txt:3: There is no command "fly". The commands are cluster, propose'],
    ['propose n9 "a"', 'toy.txt:3: There is no node "n9". The nodes are n1, n2, n3'],
    ['deliver n1-n2', '"n1-n2" is not a link. Use the form n1->n2'],
    ['advance 3', '"3" is not a duration. Use a form such as 150ms'],
    ['propose n1 "a', 'toy.txt:3: A quotation mark is not closed'],
    ['show some', 'show command takes "all" or "outcomes"'],
    ['cluster n1 n2 n3 colour=red', 'has no nodes or an invalid configuration'],
  ])('reports the location of an error: %s', (command, message) => {
    expect(() => replay('cluster n1 n2 n3', '', command)).toThrow(message);
  });

  it('must begin with a cluster command', () => {
    expect(() => replay('propose n1 "a"')).toThrow('must begin with a cluster command');
  });
});

describe('commands', () => {
  const asked = ['propose n1 "a"', 'advance 20ms'];

  it('deliver one or all messages, drop messages and list those in flight', () => {
    const waiting = last(...asked, 'pending')
      .trimEnd()
      .split('\n');
    expect(waiting.filter((line) => /^n\d -> n\d: /.test(line))).toEqual(waiting);
    const link = waiting[0]!.slice(0, 8).replaceAll(' ', '');
    expect(last(...asked, `deliver ${link}`)).toContain(`gets from ${link.slice(0, 2)}`);
    expect(last(...asked, `drop ${link}`, 'pending')).not.toContain(waiting[0]!);
    expect(last(...asked, 'deliver-all', 'pending')).toBe('ok\n'.trim());
    expect(last('deliver n1->n2')).toBe('nothing is under way there');
  });

  it('partition and heal the network, losing messages in flight across the partition', () => {
    const [from] = last(...asked, 'pending').split(' ');
    const others = ['n1', 'n2', 'n3'].filter((id) => id !== from);
    expect(last(...asked, `partition ${from} | ${others.join(' ')}`, 'pending')).not.toContain(`${from} ->`);
    expect(last(`partition n1`, ...asked, 'run 100ms')).toMatch(/\(cut: /);
    expect(last(`partition n1`, 'heal', 'propose n1 "a"', 'run 100ms')).not.toMatch(/\(cut: /);
  });

  it('cut and heal a single link', () => {
    const cut = last('cut n1 n3', ...asked, 'run 100ms');
    expect(cut).toMatch(/n1 -> (all|n3): .*\(cut: n3\)/);
    expect(cut).not.toMatch(/\(cut: [^)]*n2/);
    expect(last('cut n1 n3', 'heal', ...asked, 'run 100ms')).not.toContain('(cut:');
  });

  it('crash a node, restart it from flushed state and stall a disk', () => {
    expect(last('crash n1', 'status n1')).toBe('n1: down');
    expect(last('propose n1 "a"', 'run 100ms', 'crash n1', 'restart n1')).toMatch(
      /^n1 starts from \d+ records, applied 1/,
    );
    const held = last('hold-disk n1', 'propose n2 "a"', 'run 60ms');
    expect(held).toMatch(/holds back until its disk has flushed: to /);
    expect(last('hold-disk n1', 'propose n2 "a"', 'run 60ms', 'sync n1')).toMatch(/n1 -> n2: Promise/);
  });

  it('can restrict the output to what the application and clients see', () => {
    const outcomes = last('show outcomes', 'propose n2 "a"', 'run 100ms');
    expect(outcomes).toContain('n3 delivers 1 "a"');
    expect(outcomes).not.toMatch(/->|writes|gets from/);
  });

  it('send read, suspect and stop as separate inputs', () => {
    expect(last('read n1')).toMatch(/^n1 is asked #1: read linearizable/);
    expect(last('suspect n1 n2')).toBe('n1 suspects n2: phi 12');
    expect(last('stop n1')).toMatch(/^n1 is asked #1: end the epoch/);
  });

  it('a script that does not terminate is an error', () => {
    expect(() => replay('cluster n1 n2 n3', 'run 1000s')).toThrow('more than 2000 events');
  });
});
