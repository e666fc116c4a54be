import { fileURLToPath } from 'node:url';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { Planner } from '../../packages/runtime/host/src/migration/planner.ts';
import { runToCompletion } from '../harness/process.ts';
import { SEED } from '../seed.ts';
import { liveAtRandom } from './draw.ts';
import type { LifeParts } from './judge/verdict.ts';
import { live, replay } from './life.ts';
import { formatScript, parseScript } from './script.ts';
import { shrink } from './shrink.ts';

const PLAN: Planner['plan'] = Reflect.get(Planner.prototype, 'plan');
const MAIN = fileURLToPath(new URL('main.ts', import.meta.url));
const scriptOf = (mechanism: string, size: number, ...events: string[]) =>
  parseScript([`mechanism ${mechanism}`, `size ${size}`, ...events].join('\n'), 'test');

it('a seed gives the same trace in another process and from its list of events; another seed does not', async () => {
  const only = { mechanisms: ['raft', 'paxos'], episodes: ['crash', 'migrate'] } as const;
  const flags = ['--between=raft,paxos', '--episodes=crash,migrate', `--seed=${SEED}`];
  const [first, other] = await Promise.all([liveAtRandom(SEED, only), liveAtRandom(SEED + 1, only)]);
  expect(first.trace).toMatch(/^[0-9a-f]{64}$/);
  expect(other.trace).not.toBe(first.trace);
  expect((await replay(parseScript(formatScript(first.script), 'test'))).trace).toBe(first.trace);
  const { stdout } = await runToCompletion(process.execPath, [MAIN, ...flags]);
  expect(stdout).toContain(`0 failed; trace digest ${first.trace.slice(0, 16)}`);
});

it('the random IDs of calls between nodes and of copies of a state do not change the trace', async () => {
  const script = scriptOf('crdt', 2, '+0 await-ready a b', '+0 write a 8', '+0 add a c', '+0 await-commands');
  const lines: string[] = [];
  const first = await replay(script, (line) => lines.push(line));
  expect(lines.some((line) => line.includes('(call)'))).toBe(true);
  expect((await replay(script)).trace).toBe(first.trace);
});

describe('a host that is created during a fault of the network', () => {
  /** Returns how long the command takes that adds a host, and its result. */
  async function addAfter(...faults: string[]) {
    const events = ['await-ready a', ...faults, 'add a b', 'await-commands'].map((event) => `+0 ${event}`);
    const { story } = await replay(scriptOf('raft', 1, ...events));
    const [begin = '', end = ''] = story.filter((line) => /add (a b|b at a)/.test(line));
    return { seconds: Number.parseFloat(end) - Number.parseFloat(begin), result: /ends: ([\w-]+)/.exec(end)?.[1] };
  }

  it('is cut off by a partition until that heals', async () => {
    expect((await addAfter('partition a')).result).toBe('HS-2053');
    expect((await addAfter('partition a', 'heal')).result).toBe('ok');
  });

  it('gets the messages of a throttled host late', async () => {
    expect((await addAfter('throttle a 400')).seconds).toBeGreaterThan((await addAfter()).seconds + 0.4);
  });

  it('cannot be a clone, which the fault model allows only in a whole network', async () => {
    const script = scriptOf('raft', 1, '+0 await-ready a', '+0 copy 1', '+0 partition a', '+1500 clone a 1');
    expect((await replay(script)).outcomes.at(-1)).toBe('skipped: beyond the fault model');
  });
});

it('an event with several hosts still happens to the others if one is retired', async () => {
  const events = ['await-ready a b c', 'remove a c', 'await-commands', 'retire c', 'crash b c', 'write b 1'];
  const { outcomes } = await replay(scriptOf('raft', 3, ...events.map((event) => `+0 ${event}`)));
  expect(outcomes.slice(-2)).toEqual(['partly skipped: there is no host c now', 'skipped: the node is not running']);
});

it('a shrunk life can be loaded, and has no event that is skipped or misses its step', async () => {
  const script = scriptOf('raft', 1, '+0 add a b', '+5 crash b @ change #99');
  // The stand-in for a fault needs only the time that the last event takes.
  const shrunk = await shrink(await replay(script), (life) => life.script.events.at(-1)?.afterMs === 5);
  expect(shrunk.misses).toEqual([]);
  expect(parseScript(formatScript(shrunk.script), 'test').events.at(-1)).toMatchObject({ afterMs: 5, verb: 'wait' });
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

it.for([['the key "value"', 'paxos', ['+0 write a 4', '+2000 migrate a gossip']]] as const)(
  'the loss of %s is excused only if the plan has listed it',
  async ([, mechanism, events]) => {
    const lines = [`mechanism ${mechanism}`, 'size 3', '+0 await-ready a b c', ...events];
    const script = parseScript(lines.join('\n'), 'test');
    expect((await replay(script)).violation).toBeNull();

    const plan = vi.spyOn(Planner.prototype, 'plan');
    onTestFinished(() => plan.mockRestore());
    plan.mockImplementation(async function (this: Planner, ...request) {
      return { ...(await PLAN.apply(this, request)), data: [] };
    });
    expect((await replay(script)).violation).toMatchObject({ promise: 'durability' });
  },
);
