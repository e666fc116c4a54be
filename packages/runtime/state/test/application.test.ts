import { hash } from 'node:crypto';
import { toUtf8 } from '@hypersync/base';
import { CHECKPOINT_REQUEST, encodePlainCommand, encodeWrite } from '@hypersync/kv-model';
import { describe, expect, it } from 'vitest';
import {
  Application,
  firstApplicationRecord,
  KeyValue,
  requireApplication,
  sharedApplicationRecord,
  type CommandContext,
  type StateMachine,
} from '../src/index.ts';
import { ResultDigests } from '../src/machine/result-digests.ts';

const AT = { epoch: 1, index: 7 };
const text = (bytes: Uint8Array | null | undefined) => Buffer.from(bytes ?? []).toString();

/** Returns the same buffer from every method. */
class Counter implements StateMachine {
  readonly buffer = Buffer.from('0');
  seen: { command: Uint8Array; context: CommandContext }[] = [];

  apply(command: Uint8Array, context: CommandContext) {
    this.seen.push({ command, context });
    this.buffer[0]!++;
    return this.buffer;
  }
  read = () => [this.buffer];
  snapshot = (): Uint8Array => this.buffer;
  restore = (snapshot: Uint8Array) => this.buffer.set(snapshot);
}

async function guard<Own extends StateMachine>(own: Own, rules: object = {}) {
  const application = new Application(own);
  await application.enter({ version: 2, streams: false, hasKeys: true, ...rules });
  return { own, application };
}
const counterWith = (methods: object) => Object.assign(new Counter(), methods);

describe('commands', () => {
  const keyed = encodeWrite({ key: 'k', value: toUtf8('v') });

  it('a keyed write arrives as its value, with its key and the version', async () => {
    const { own, application } = await guard(new Counter());
    application.apply(keyed, AT);
    expect(own.seen).toEqual([{ command: Buffer.from('v'), context: { ...AT, key: 'k', version: 2 } }]);
  });

  it.each([keyed, CHECKPOINT_REQUEST, encodePlainCommand(keyed), Uint8Array.of(0xfc), new Uint8Array()])(
    'any bytes arrive unchanged as a plain command',
    async (command) => {
      const { own, application } = await guard(new Counter());
      application.apply(encodePlainCommand(command), AT);
      expect(own.seen).toMatchObject([{ command: Buffer.from(command), context: { key: null } }]);
    },
  );

  it('the log of an earlier feature version replays as it was written', async () => {
    const { own, application } = await guard(new Counter(), { hasKeys: false });
    for (const value of [keyed, CHECKPOINT_REQUEST]) application.apply(value, AT);
    expect(own.seen.map(({ command }) => command)).toEqual([Buffer.from(keyed), Buffer.from(CHECKPOINT_REQUEST)]);
  });
});

describe('a buffer that is used again', () => {
  it('changes no earlier result, value or snapshot', async () => {
    const { application } = await guard(new Counter());
    const taken = [application.apply(toUtf8('a'), AT), application.read('')[0], application.snapshot()];
    application.apply(toUtf8('b'), AT);
    expect(taken.map(text)).toEqual(['1', '1', '1']);
  });

  it('changes no chunk that has not been read yet', async () => {
    const own: Counter = counterWith({ snapshotChunks: () => [own.buffer], restoreChunks: async () => {} });
    const { application } = await guard(own, { streams: true });
    const chunks = application.chunks();
    application.apply(toUtf8('a'), AT);
    expect((await Array.fromAsync(chunks)).map(text)).toEqual(['0']);
  });
});

describe('mistakes', () => {
  const rejecting = (): Promise<never> => Promise.reject(new Error('later'));
  it.each([
    ['apply', rejecting, 'returned a promise'],
    ['apply', (): string => 'text', 'instead of a Uint8Array'],
    ['read', rejecting, 'returned a promise'],
    ['read', () => Buffer.from('x'), 'instead of an array'],
    ['snapshot', (): string => '{}', 'instead of a Uint8Array'],
    ['restore', rejecting, 'returned a promise'],
  ] as const)('a wrong result of %s is the fault of the application', async (method, replacement, reason) => {
    const { own, application } = await guard(new Counter());
    Object.assign(own, { [method]: replacement });
    const message = expect.stringMatching(new RegExp(`application's ${method}\\(\\).*${reason}`));
    expect(() => application[method](toUtf8('0') as never, AT as never)).toThrow(
      expect.objectContaining({ code: 'HS-2064', message }),
    );
  });

  it('after an exception in apply, nothing is read until the state is restored', async () => {
    const cause = new TypeError('halfway');
    const own: Counter = counterWith({
      apply: () => {
        own.buffer[0]!++;
        throw cause;
      },
    });
    const { application } = await guard(own);
    expect(() => application.apply(toUtf8('a'), AT)).toThrow(expect.objectContaining({ code: 'HS-2064', cause }));
    expect(() => application.read('')).toThrow(expect.objectContaining({ code: 'HS-2020' }));
    await application.reset();
    expect(application.read('').map(text)).toEqual(['0']);
  });

  it('an object that another node has used returns to its first state', async () => {
    const { own, application } = await guard(new Counter());
    application.apply(toUtf8('a'), AT);
    await (await guard(own)).application.reset();
    expect(text(own.buffer)).toBe('0');
  });

  it('a restore fails if its chunks cannot be read, although the application has caught the error', async () => {
    const restoreChunks = (chunks: AsyncIterable<Uint8Array>) => Array.fromAsync(chunks).catch(() => {});
    const { application } = await guard(counterWith({ snapshotChunks: () => [], restoreChunks }), { streams: true });
    const damage = new Error('damaged');
    const unreadable = { [Symbol.asyncIterator]: () => ({ next: () => Promise.reject(damage) }) };
    await expect(application.open(unreadable)).rejects.toBe(damage);
    expect(() => application.read('')).toThrow(expect.objectContaining({ code: 'HS-2020' }));
  });
});

describe("the cluster's record of its application", () => {
  class Later extends Counter {
    ruleVersions = [1, 2];
  }
  const record = firstApplicationRecord(new Counter())!;

  it('names the base class, so that a subclass and a declared name fit', () => {
    expect(firstApplicationRecord(new Later())).toEqual({ name: 'Counter', version: 2 });
    for (const machine of [new Later(), counterWith({ applicationName: 'counter' })])
      expect(() => requireApplication(record, machine)).not.toThrow();
  });

  it.each([
    [record, new KeyValue(), 'this node has none'],
    [null, new Counter(), 'uses the built-in store'],
    [{ ...record, name: 'Ledger' }, new Counter(), 'belongs to the application "Ledger"'],
    [{ ...record, version: 3 }, new Later(), 'is too old and has only 1, 2'],
    [record, counterWith({ ruleVersions: [2] }), 'code has only 2'],
    [{ ...record, streams: true }, new Counter(), 'lacks snapshotChunks'],
  ] as const)('refuses code that does not fit', (wanted, machine, reason) => {
    expect(() => requireApplication(wanted, machine)).toThrow(
      expect.objectContaining({ code: 'HS-2065', message: expect.stringContaining(reason) }),
    );
  });

  it('moves only to what every member has', () => {
    const newest = { name: 'counter', versions: [1, 2, 3], streams: true } as const;
    expect(sharedApplicationRecord(record, [newest, { versions: [1, 2] }])).toEqual({ ...record, version: 2 });
    expect(sharedApplicationRecord(record, [newest, newest])).toEqual({ name: 'counter', version: 3, streams: true });
  });
});

it('members that started from different checkpoints have the same digest of the same results', () => {
  const [early, late, other] = [new ResultDigests(0), new ResultDigests(2), new ResultDigests(2)];
  for (const value of ['a', 'b']) early.add(toUtf8(value), null);
  for (const digests of [early, late, other]) digests.add(toUtf8('c'), digests === other ? new Uint8Array() : null);
  expect([early.of(2, 3), late.of(1, 3)]).toEqual([late.of(2, 3), null]);
  expect(other.of(2, 3)).not.toBe(late.of(2, 3));
});

it.each([200_000, 20_000_000])('an insertion into a snapshot of %d bytes changes few of its chunks', async (length) => {
  let state = hash('shake256', 'state', { outputLength: length, outputEncoding: 'buffer' });
  const { application } = await guard(Object.assign(new Counter(), { snapshot: () => state }));
  const chunks = async () => {
    const all = await Array.fromAsync(application.chunks());
    expect(Buffer.concat(all).equals(state)).toBe(true);
    return new Set(all.map((chunk) => hash('sha256', chunk)));
  };
  const before = await chunks();
  state = Buffer.concat([Buffer.from('new'), state]);
  expect([...(await chunks())].filter((chunk) => !before.has(chunk)).length).toBeLessThan(before.size / 8);
});
