import { randomUUID } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { checkStateMachine } from '../../src/library/testing.ts';
import { text, Totals, totalsWith } from './machines.ts';

const COMMANDS = ['1', { key: 'a', value: '2' }, 'bonus', Buffer.from('4'), 'bonus', { key: 'b', value: '6' }];
const check = (changes: (machine: Totals) => object): Promise<void> =>
  checkStateMachine(totalsWith(changes), COMMANDS, { queries: ['sum'] });

/** Changes what the command `bonus` adds. */
const bonus = (amount: (version: number) => number): object => ({
  amountOf: (command: string, version: number) => (command === 'bonus' ? amount(version) : Number(command)),
});

const streams = (machine: Totals): object => ({
  snapshotChunks: () => [machine.snapshot()],
  restoreChunks: async (chunks: AsyncIterable<Uint8Array>) => machine.restore(await buffer(chunks)),
});

it.each<[string, (machine: Totals) => object]>([
  ['whole snapshots', () => ({})],
  ['streamed snapshots', streams],
  [
    'a buffer that is used again, which a node copies',
    () => {
      const state = new Uint8Array(1);
      return {
        apply: () => (state[0]!++, state),
        snapshot: () => state,
        restore: (bytes: Uint8Array) => state.set(bytes),
      };
    },
  ],
  ['rules that depend on the version', () => ({ ruleVersions: [1, 2], ...bonus((version) => version) })],
  ['a clock that does not reach the state', () => bonus(() => (new Date() instanceof Date ? 1 : Date.now()))],
])('a correct state machine passes: %s', async (_, changes) => {
  const { random } = Math;
  const RealDate = Date;
  await expect(check(changes)).resolves.toBeUndefined();
  expect([Math.random, Date]).toEqual([random, RealDate]);
});

let shared = 0;
const NEW_YEAR = Date.UTC(2020, 0);

it.each<[string, (machine: Totals) => object, number, string]>([
  [
    'a rare use of Math.random',
    () => bonus(() => (Math.random() < 1e-9 ? 1 : 0)),
    3,
    'a second member has another result',
  ],
  ['a deadline', () => bonus(() => (Date.now() > NEW_YEAR ? 1 : 0)), 3, 'a second member'],
  ['the year', () => bonus(() => new Date().getFullYear()), 3, 'a second member'],
  ['a random ID', () => bonus(() => Number.parseInt(randomUUID().slice(-12), 16)), 3, 'a second member'],
  ['a variable of the module', () => bonus(() => ++shared), 3, 'a second member'],
  [
    'a clock in one version',
    () => ({ ruleVersions: [1, 2], ...bonus((version) => (version === 2 ? Date.now() : 0)) }),
    3,
    'under version 2',
  ],
  ['a clock in read', () => ({ read: () => [Buffer.from(Date())] }), 0, 'another answer to "sum"'],
  [
    'state outside the snapshot',
    () => {
      let count = 0;
      return bonus(() => ++count);
    },
    5,
    'a new object that restored the snapshot of command 3',
  ],
  [
    'a restore that merges',
    (machine) => ({
      restore(snapshot: Uint8Array) {
        for (const [key, total] of JSON.parse(text(snapshot)) as [string, number][]) machine.totals.set(key, total);
      },
    }),
    0,
    'a used object',
  ],
  [
    'a read that writes',
    (machine) => ({ read: () => (machine.totals.has('a') && machine.totals.set('seen', 1), []) }),
    3,
    'answered no queries',
  ],
  [
    'a borrowed command that is kept',
    () => {
      let last: Uint8Array = new Uint8Array();
      return { borrows: true, apply: (command: Uint8Array) => ((last = command), null), snapshot: () => last.slice() };
    },
    1,
    'a second member has another snapshot',
  ],
  ['a promise', () => ({ apply: () => Promise.reject(new Error('late')) }), 1, 'it returned a promise'],
  ['a string', () => ({ apply: () => 'done' }), 1, 'it returned a string'],
  [
    'an exception',
    () => bonus(() => JSON.parse('bonus') as number),
    3,
    'apply() failed on command 3 of epoch 1: SyntaxError',
  ],
  [
    'chunks that are made when they are read',
    (machine) => ({
      ...streams(machine),
      snapshotChunks: () => [machine].values().map((late) => late.snapshot()),
    }),
    1,
    'before it read the chunks',
  ],
  [
    'an empty chunk',
    (machine) => ({ ...streams(machine), snapshotChunks: () => [Buffer.of()] }),
    0,
    'chunk has 0 bytes',
  ],
  [
    'chunks that are not restored',
    (machine) => ({ ...streams(machine), restoreChunks: async () => {} }),
    0,
    'has not restored a snapshot',
  ],
  [
    'a version that cannot read the snapshot of the one before',
    (machine) => ({
      ruleVersions: [1, 2],
      snapshot({ version }: { version: number }) {
        if (version === 2 && machine.totals.has('old')) throw new RangeError('unknown format');
        return Buffer.from(
          JSON.stringify(
            [...new Map([...machine.totals, ...(version === 1 ? [['old', 0] as const] : [])])].sort(([a], [b]) =>
              a.localeCompare(b),
            ),
          ),
        );
      },
    }),
    0,
    'under version 2: snapshot() failed: RangeError',
  ],
])('the check names the first command that shows %s', async (_, changes, command, message) => {
  await expect(check(changes)).rejects.toMatchObject({
    code: 'HS-2450',
    message: expect.stringContaining(message),
    details: { command },
  });
});

const one = new Totals();

it.each<[string, () => Promise<void>]>([
  ['a new state machine on every call', () => checkStateMachine(() => one, ['1'])],
  ['a new state machine on every call', () => checkStateMachine(one as never, ['1'])],
  ['at least one command', () => checkStateMachine(() => new Totals(), [])],
  ['as command 2', () => checkStateMachine(() => new Totals(), ['1', { amount: 5 } as never])],
  ['Did you mean "queries"?', () => checkStateMachine(() => new Totals(), ['1'], { querys: [] } as never)],
  ['has no method apply', () => checkStateMachine(() => ({}) as never, ['1'])],
])('the check refuses what it cannot use: %s', async (message, call) => {
  await expect(call()).rejects.toThrow(message);
});
