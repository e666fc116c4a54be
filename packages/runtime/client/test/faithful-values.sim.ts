import { inspect, isDeepStrictEqual } from 'node:util';
import { runInNewContext } from 'node:vm';
import * as fc from 'fast-check';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { SEED } from '../../../../test/seed.ts';
import { compare, errorCodes, mayHaveTakenEffect, op, Value, type Client } from '../src/index.ts';
import type { ServedCluster } from './served-cluster.ts';
import { simulateEachTest } from './simulated-cluster.ts';

const simulateCluster = simulateEachTest('raft');
let cluster: ServedCluster;
beforeEach(async () => {
  cluster = await simulateCluster('raft', 1);
  onTestFinished(() => cluster[Symbol.asyncDispose]());
});

/** Virtual time does not wait for a module that Vitest has yet to transform. */
const copy = await import(new URL('../src/value.ts?copy', import.meta.url).href);

class Point {
  x = 1;
  y = 2;
}
class Query {
  table = 'users';
  // oxlint-disable-next-line unicorn/no-thenable
  then(resolve: (rows: unknown) => void) {
    resolve(new Map());
  }
}
class Account {
  readonly #balance = 100;
  balance() {
    return this.#balance;
  }
}

function detached<T>(view: (buffer: ArrayBuffer) => T): T {
  const buffer = new ArrayBuffer(4);
  const made = view(buffer);
  buffer.transfer();
  return made;
}

/** Values that JSON would drop, replace or reject, at any depth. */
const UNREPRESENTABLE: Record<string, () => unknown> = {
  NaN: () => Number.NaN,
  infinity: () => -Infinity,
  bigint: () => 1n,
  symbol: () => Symbol('s'),
  function: () => () => 1,
  promise: () => Promise.resolve(1),
  thenable: () => new Query(),
  Map: () => new Map([['a', 1]]),
  'Map with a property': () => Object.assign(new Map([['a', 1]]), { name: 'm' }),
  Set: () => new Set([1]),
  WeakMap: () => new WeakMap(),
  Blob: () => new Blob(['a']),
  RegExp: () => /a/,
  Error: () => Object.assign(new Error('lost'), { code: 1 }),
  Response: () => new Response('a'),
  URLSearchParams: () => new URLSearchParams('a=1'),
  stream: () => new ReadableStream(),
  iterator: () => [1].values(),
  'boxed NaN': () => Object(Number.NaN),
  Float64Array: () => Float64Array.of(1),
  'invalid Date': () => new Date(Number.NaN),
  'private fields': () => new Account(),
  'symbol keys': () => ({ [Symbol('s')]: 1 }),
  'inherited fields': () => Object.create({ a: 1 }),
  'array with undefined': () => [1, undefined],
  'array with a hole': () => Object.assign([], { 1: 'a' }),
  'array with a property': () => Object.assign([1], { total: 1 }),
  'detached buffer': () => detached((buffer) => buffer),
  'detached view': () => detached((buffer) => new Uint8Array(buffer)),
  cycle: () => {
    const cycle: unknown[] = [];
    cycle.push(cycle);
    return cycle;
  },
};

/** Every call that stores a value under the key `k`. */
const WRITES: Record<string, (client: Client, value: never) => Promise<unknown>> = {
  'kv.put': (client, value) => client.kv.put('k', value),
  'kv.put with expected': (client, value) => client.kv.put('k', value, { expected: 'before' }),
  propose: (client, value) => client.propose('k', value),
  update: (client, value) => client.update('k', () => value),
  'asynchronous update': (client, value) => client.update('k', async () => value),
  'op.put': async (client, value) => client.kv.txn().success(op.put('k', value)).commit(),
};

/** Writes over an old value. Returns what is stored then, or undefined if the write was refused and changed nothing. */
async function store(client: Client, call: string, value: unknown): Promise<Value | undefined> {
  await client.kv.put('k', 'before');
  const error = await WRITES[call]!(client, value as never).then(
    () => null,
    (thrown: unknown) => thrown,
  );
  const stored = (await client.kv.get('k'))!.value;
  if (error === null) return stored;
  expect(error).toMatchObject({ code: errorCodes.invalidArgument });
  expect([stored.text(), mayHaveTakenEffect(error)]).toEqual(['before', false]);
  return undefined;
}

/** What a reader gets back: the documented conversions applied, and everything else as it was. */
function expectedJson(value: unknown): unknown {
  if (Object.is(value, -0)) return 0;
  if (value instanceof Date && !Number.isNaN(value.getTime())) return value.toISOString();
  if (Array.isArray(value)) return value.map(expectedJson);
  if (typeof value !== 'object' || value === null || ![Object.prototype, null].includes(Object.getPrototypeOf(value)))
    return value;
  const defined = Object.entries(value).filter(([, item]) => item !== undefined);
  return Object.fromEntries(defined.map(([name, item]) => [name, expectedJson(item)]));
}

const calls = fc.constantFrom(...Object.keys(WRITES));
const runs = (numRuns: number) => ({ numRuns, seed: SEED });

describe('a value', () => {
  it('of any kind is either read back equal or refused', async () => {
    const client = cluster.client();
    const anything = fc.anything({
      maxDepth: 2,
      stringUnit: fc.oneof(fc.constantFrom('\uFEFF', '\uD800', '\0'), fc.string({ unit: 'binary', maxLength: 1 })),
      withBigInt: true,
      withBoxedValues: true,
      withDate: true,
      withMap: true,
      withSet: true,
      withNullPrototype: true,
      withSparseArray: true,
      withTypedArray: true,
    });
    const property = fc.property(calls, anything, async (call, value) => {
      const stored = await store(client, call, value);
      if (stored === undefined) return;
      if (typeof value === 'string') expect(stored.text()).toBe(value);
      else if (value instanceof Uint8Array) expect([...stored.bytes]).toEqual([...value]);
      else expect(isDeepStrictEqual(stored.json(), expectedJson(value)), stored.text()).toBe(true);
    });
    await fc.assert(property, runs(300));
  });

  it('that JSON represents is never refused', async () => {
    const client = cluster.client();
    const property = fc.property(calls, fc.jsonValue({ maxDepth: 3 }), async (call, value) => {
      expect((await store(client, call, [value]))?.json()).toEqual(expectedJson([value]));
    });
    await fc.assert(property, runs(60));
  });

  it.each(Object.entries(UNREPRESENTABLE))('with a %s in it is refused by every call', async (_name, make) => {
    const client = cluster.client();
    for (const call of Object.keys(WRITES)) expect(await store(client, call, { a: [make()] }), call).toBeUndefined();
    expect(await store(client, 'kv.put', make())).toBeUndefined();
    await expect(client.submit(make() as never)).rejects.toMatchObject({ code: errorCodes.invalidArgument });
    await expect(client.crdt.setRegister('k', make() as never)).rejects.toMatchObject({ code: 'HS-2406' });
    await expect(client.call('any', { value: make() })).rejects.toMatchObject({ code: errorCodes.invalidRequest });
    expect(() => compare.value('k', '=', make() as never)).toThrow('value');
  });

  it.each([
    ['an ArrayBuffer', Uint8Array.of(104, 105).buffer, 'hi'],
    ['a DataView', new DataView(Uint8Array.of(0, 104, 105, 0).buffer, 1, 2), 'hi'],
    ['bytes from another realm', runInNewContext('Uint8Array.of(104, 105)'), 'hi'],
    ['an empty object from another realm', runInNewContext('({})'), '{}'],
    ['no bytes', new Uint8Array(), ''],
    ['an instance with public fields', new Point(), '{"x":1,"y":2}'],
    ['a URL', new URL('https://example.com/'), '"https://example.com/"'],
    ['a Value inside an object', { was: new Value(Buffer.from('hi')) }, '{"was":"hi"}'],
  ])('can be %s', async (_name, value, text) => {
    expect((await store(cluster.client(), 'kv.put', value))?.text()).toBe(text);
  });

  it('from another copy of the library is stored as its bytes', async () => {
    expect(copy.Value).not.toBe(Value);
    expect((await store(cluster.client(), 'kv.put', new copy.Value(Buffer.from('hi'))))?.text()).toBe('hi');
  });

  it('prints as its text, and keeps a byte-order mark that only json() skips', () => {
    const [text, binary] = [new Value(Buffer.from('\uFEFF[1]')), new Value(Uint8Array.of(0xff))];
    expect([String(text), text.json<number[]>()[0]]).toEqual(['\uFEFF[1]', 1]);
    expect(JSON.stringify([new Value(Buffer.from('a')), binary])).toBe('["a",{"base64":"/w=="}]');
    expect(inspect({ value: new Value(Buffer.from('a')) })).toBe("{ value: Value('a') }");
  });
});

describe('update', () => {
  it('awaits its function, and loses no concurrent increment', async () => {
    const client = cluster.client();
    const increment = () => client.update('count', async ([old]) => Number(old?.text() ?? 0) + 1);
    const written = await Promise.all(Array.from({ length: 5 }, increment));
    expect(written.map(({ value }) => value).sort((a, b) => a - b)).toEqual([1, 2, 3, 4, 5]);
  });

  it("keeps the key's lease, also with concurrent updates", async () => {
    const client = cluster.client();
    await using lease = await client.leases.grant(60);
    await client.kv.put('leased', 0, { lease });
    await Promise.all([1, 2, 3].map(() => client.update('leased', ([old]) => old!.json<number>() + 1)));
    const entry = await client.kv.get('leased');
    expect([entry?.value.text(), entry?.lease]).toEqual(['3', lease.id]);
  });

  it('lets its function change the old bytes in place', async () => {
    const client = cluster.client();
    await client.kv.put('bytes', 'a');
    await client.update('bytes', ([old]) => old!.bytes.fill(98), { timeoutMs: 10_000 });
    expect((await client.kv.get('bytes'))?.value.text()).toBe('b');
  });

  it('refuses a function that returns nothing', async () => {
    expect(await store(cluster.client(), 'update', undefined)).toBeUndefined();
  });
});
