import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { runToCompletion } from '../harness/process.ts';
import { SEED } from '../seed.ts';
import { liveAtRandom } from './draw.ts';
import type { LifeParts } from './judge/verdict.ts';
import { live, replay } from './life.ts';
import { formatScript, parseScript } from './script.ts';
import { shrink } from './shrink.ts';

const MAIN = fileURLToPath(new URL('main.ts', import.meta.url));
const scriptOf = (mechanism: string, size: number, ...events: string[]) =>
  parseScript([`mechanism ${mechanism}`, `size ${size}`, 'feature-version 4', ...events].join('\n'), 'test');

it('a seed gives the same trace in another process and from its list of events; another seed does not', async () => {
  const only = { mechanisms: ['raft', 'paxos'], episodes: ['crash', 'migrate'] } as const;
  const flags = ['--between=raft,paxos', '--episodes=crash,migrate', `--seed=${SEED}`];
  const [first, other] = await Promise.all([liveAtRandom(SEED, only), liveAtRandom(SEED + 1, only)]);
  expect(first.trace).toMatch(/^[0-9a-f]{64}$/);
  expect(other.trace).not.toBe(first.trace);
  expect((await replay(parseScript(formatScript(first.script), 'test'))).trace).toBe(first.trace);
  const { stdout } = await runToCompletion(process.execPath, [MAIN, ...flags]);
  expect(stdout).toContain(`0 failed, ${first.trace.slice(0, 16)} trace`);
});

it('a failure shrinks to the events that it needs', async () => {
  const script = scriptOf(
    'raft',
    1,
    '+0 await-ready a',
    '+5 copy 1',
    '+5 crash a',
    '+5 start a',
    '+5 heal',
    '+5 backup a',
  );
  // The stand-in for a fault is any life in which a host has started again.
  const isSame = ({ story }: { story: readonly string[] }) => story.some((line) => line.endsWith('start a'));
  const shrunk = await shrink(await replay(script), isSame);
  expect(shrunk.script.events.map(({ verb }) => verb)).toEqual(['start']);
});

it('a second lost disk is skipped until the first member is ready again', async () => {
  const events = ['await-ready a b c', 'lose-disk a', 'lose-disk b', 'start a', 'await-ready a', 'lose-disk b'];
  const { outcomes, violation } = await replay(scriptOf('raft', 3, ...events.map((event) => `+100 ${event}`)));
  expect([outcomes[1], outcomes[2], outcomes[5], violation]).toEqual([
    'done',
    'skipped: beyond the fault model',
    'done',
    null,
  ]);
});

describe('the oracles', () => {
  /** Runs a quiet life in which `tamper` acts behind the back of the oracles, and returns the broken promise. */
  async function brokenBy(mechanism: string, tamper: (parts: LifeParts) => unknown) {
    const { setup, events } = scriptOf(mechanism, 3, '+0 await-ready a b c', '+300 write a 8', '+300 heal');
    const life = await live(setup, function* (parts) {
      yield* events;
      tamper(parts);
      yield* events.slice(-1);
    });
    return life.violation?.promise;
  }

  it.each(['raft', 'quorum', 'crdt'])('notice an acknowledged write that is gone under %s', async (mechanism) => {
    const erase = ({ site }: LifeParts) => site.nodeOf('a')!.propose({ key: 'events', value: 'other' });
    expect(await brokenBy(mechanism, erase)).toBe('durability');
  });

  it('notice a value that no client has written to the register', async () => {
    const overwrite = ({ judge: { register } }: LifeParts) =>
      register.finish(register.begin('a', 'read'), 'ok', ['invented']);
    expect(await brokenBy('raft', overwrite)).toBe('guarantee');
  });

  it('notice a write that takes effect twice', async () => {
    const repeat = ({ site, judge }: LifeParts) =>
      site.nodeOf('a')!.propose({ key: 'again', value: judge.ledger.writes[3]!.value });
    expect(await brokenBy('raft', repeat)).toBe('guarantee');
  });

  it('notice a write that takes effect although it was refused', async () => {
    const refuse = ({ judge: { ledger } }: LifeParts) =>
      ledger.expect(
        ledger.writes.find(({ key }) => key === 'events')!,
        'refused',
      );
    expect(await brokenBy('raft', refuse)).toBe('true-result');
  });
});

it.each([
  ['size 3\nfeature-version 4\n+5 explode a', 'test:3: there is no event "explode".'],
  ['size 3\nfeature-version 4\n+5 drop a', 'test:3: "drop" takes 2 arguments.'],
  ['size 3\nfeature-version 4\n+soon heal', 'test:3: "+soon" is not a delay in ms'],
  ['size 3\nfeature-version 4\nheal', 'test:3: "heal" is neither an event nor a setting'],
  ['feature-version 4', 'test: "size" needs an integer from 1 to 7.'],
  ['size 3\nfeature-version 9', 'test: "feature-version" needs an integer from 1 to'],
  ['size 3\nfeature-version 4\nmechanism zab', 'test: "mechanism" must be one of'],
])('a file with a mistake is refused: %j', (text, message) => {
  expect(() => parseScript(text, 'test')).toThrow(message);
});
