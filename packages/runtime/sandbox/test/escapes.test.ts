// @module-tag slow
import { once } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { AbiReader, AbiWriter, decodeValue, encodeConfig, encodeInit, encodeInputs } from '@hypersync/interface';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { DEFAULT_LIMITS, PluginWorker, type PluginLimits, type Realm, type SandboxCode } from '../src/index.ts';
import { runtimeParts } from './bundle.ts';
import { ESCAPES } from './escape-corpus.ts';

const text = (source: string): Uint8Array => new TextEncoder().encode(source);
let parts: SandboxCode;
let shared: PluginWorker;
let plain: Worker;
const started: PluginWorker[] = [];
/** On a busy machine, the kernel can take longer than a call's default limit to supply hundreds of megabytes. */
const SLOW_ALLOCATION = { stepTimeoutMs: 60_000 };

/**
 * Runs an attack in an unprotected context. It has its own thread, because some results depend on what other tests did
 * to the main one.
 */
const PLAIN = `
  const { parentPort } = require('node:worker_threads');
  const vm = require('node:vm');
  parentPort.on('message', (body) => {
    const context = vm.createContext({ console, hostFunction: () => {} });
    const attack = vm.runInContext('(function attack(bytes) { ' + body + ' })', context);
    let found;
    try { found = attack(new Uint8Array(8).subarray(2, 5)); } catch (error) { found = 'held: ' + String(error); }
    parentPort.postMessage(found);
  });`;

function start(limits: Partial<PluginLimits> = {}): PluginWorker {
  const worker = new PluginWorker(parts, { ...DEFAULT_LIMITS, ...limits });
  started.push(worker);
  return worker;
}

beforeAll(async () => {
  parts = await runtimeParts();
  // It keeps the realms of all tests, so one garbage collection on a busy machine can outlast the default timeout.
  shared = start({ stepTimeoutMs: 60_000 });
  plain = new Worker(PLAIN, { eval: true });
});

afterAll(async () => {
  await plain.terminate();
  await Promise.all(started.map((worker) => worker.terminate(new Error('test is over') as never)));
});

function request(write: (writer: AbiWriter) => void): Uint8Array {
  const writer = new AbiWriter(1 << 20);
  write(writer);
  return writer.written();
}

async function describeMessage(realm: Realm, bytes: Uint8Array = Uint8Array.of(1, 2, 3)): Promise<string> {
  return new AbiReader(await realm.call('describeMessage', bytes), false).text();
}

describe.each(ESCAPES)('$name', ({ body, naive }) => {
  it('is contained while the plugin is called', async () => {
    const plugin = `function attack(bytes) { ${body} }
      export default { descriptor: {}, describeMessage(...args) { try { return attack.apply(this, args); } catch (e) { return 'held: ' + e.message; } } };`;
    const realm = await shared.open('escape', text(plugin));
    expect(await describeMessage(realm)).toMatch(/^held/);
  });

  it('is contained while the plugin is loaded', async () => {
    const plugin = `function attack(bytes) { ${body} }
      let found; try { found = attack.call(undefined, new Uint8Array(3)); } catch (e) { found = 'held: ' + e.message; }
      export default { descriptor: { found } };`;
    const realm = await shared.open('escape', text(plugin));
    expect(decodeValue(await realm.call('descriptor', new Uint8Array()))).toMatchObject({
      found: expect.stringMatching(/^held/),
    });
  });

  it(`in a plain vm context it ${naive}`, async () => {
    plain.postMessage(body, []);
    const [found] = await once(plain, 'message');
    expect(found).toMatch(naive === 'escapes' ? /^escaped/ : /^held/);
  });
});

describe('modules', () => {
  it.each([
    ['7 import()', 'import("node:fs"); export default {};', 'dynamic-import'],
    ['7 import() behind a comment', 'import /* x */ // y\n ("node:fs"); export default {};', 'dynamic-import'],
    ['7 import() in a function', 'export default { f() { return () => import("node:fs"); } };', 'dynamic-import'],
    ['7 import() in a template', 'export default { f: () => `/* ${import("node:fs")} */` };', 'dynamic-import'],
    [
      '7 import() after a regular expression',
      'export default { f: () => [/"/, import("fs"), /"/] };',
      'dynamic-import',
    ],
    ['7 import() after a spread', 'export default { f: () => [...import\u2028("node:fs")] };', 'dynamic-import'],
    ['7 an escaped import()', 'export default { f: () => i\\u006dport("node:fs") };', 'not-a-module'],
    ['7 import.meta', 'export default { descriptor: { u: import.meta.url } };', 'dynamic-import'],
    ['7 a static import', 'import fs from "node:fs"; export default {};', 'imports-something'],
    ['7 an export from', 'export * from "node:fs"; export default {};', 'imports-something'],
    ['top-level await', 'await 0; export default {};', 'top-level-await'],
    ['no module at all', 'export default {', 'not-a-module'],
    ['no default export', 'export const x = 1;', 'no-default-export'],
    ['a default export that throws', 'export default 7;', 'no-default-export'],
    ['throwing while loading', 'throw new Error("on purpose"); export default {};', 'threw-while-loading'],
    ['code from strings while loading', 'eval("1"); export default {};', 'threw-while-loading'],
  ])('%s is refused', async (_, source, problem) => {
    await expect(shared.open('bad', text(source))).rejects.toMatchObject({ code: 'HS-2008', details: { problem } });
  });

  it('the word import is harmless in comments, strings, regular expressions and names', async () => {
    const source = `/** Handles an import (from a backup). */ // import.meta
      const a = { import() { return 'import (x)'; } };
      if (a.import() !== 'imp' + 'ort (x)' || !/import(x)/u.test('importx')) throw new Error(\`import.\`);
      export default {};`;
    await expect(shared.open('words', text(source))).resolves.toBeDefined();
  });

  it('finds the place of an exception without running the getters of the error', async () => {
    const source = `const error = new Error('x');
      const get = () => { for (;;); };
      Object.setPrototypeOf(error, Object.create(Error.prototype, { name: { get } }));
      throw Object.defineProperty(error, 'stack', { get });`;
    await expect(shared.open('bad', text(source))).rejects.toThrow(/"x" at plugin\.mjs:1:15\.$/);
  });

  it('reports an error thrown while loading, without running a thrown Proxy outside the sandbox', async () => {
    await expect(shared.open('bad', text('throw new Error("on purpose"); export default {};'))).rejects.toThrow(
      /on purpose/,
    );
    const proxy = `throw new Proxy({}, { get() { throw 1; }, getPrototypeOf() { throw 2; } }); export default {};`;
    await expect(shared.open('bad', text(proxy))).rejects.toMatchObject({
      details: { problem: 'threw-while-loading' },
    });
  });

  it('bytes that are not UTF-8 are refused', async () => {
    await expect(shared.open('bad', Uint8Array.of(0xff, 0xfe))).rejects.toMatchObject({ code: 'HS-2008' });
  });

  it('7 an import() that passes the source check is rejected by the module callback, which exposes no host object', async () => {
    const worker = new Worker(new URL('import-callback.worker.ts', import.meta.url), {
      execArgv: ['--experimental-vm-modules', '--disable-warning=ExperimentalWarning'],
    });
    const [found] = (await once(worker, 'message')) as [unknown];
    expect(found).toEqual({ promise: 'own realm', rejection: 'null' });
    await worker.terminate();
  });
});

describe('replies of the plugin', () => {
  const creating = (mechanism: string, helpers = ''): string => `${helpers}
    const none = { persist: [], send: [], crypto: [], deliver: [], resolve: [], evidence: [], install: null, sealed: null };
    const status = () => ({ role: 'x', leader: null, term: 0, position: null, ready: true, detail: {} });
    export default { descriptor: {}, validateConfig: () => [], create: (init, image) => (${mechanism}), describeMessage: () => '' };`;
  const init = request((writer) =>
    encodeInit(
      writer,
      { self: 'a', members: [{ id: 'a', weight: 1 }], epoch: 1, seed: 1, now: 0, config: {}, applied: 0 },
      new Map(),
    ),
  );
  const aStep = request((writer) => encodeInputs(writer, { now: 1, inputs: [{ t: 'time' }] }));

  it('10 the trap of a step that is a Proxy sees only arguments of its own realm', async () => {
    const source = creating(
      `{ nextDeadline: () => null, status: () => ({ ...status(), detail: { found } }),
         step: new Proxy(() => none, { apply(target, self, args) {
           try { found = 'escaped ' + typeof args.constructor.constructor('return process')(); } catch { found = 'held'; }
           return none; } }) }`,
      `let found = 'not called';`,
    );
    const realm = await shared.open('proxy', text(source));
    await realm.call('create', init);
    await realm.call('step', aStep);
    const status = await realm.call('status', new Uint8Array());
    expect(new TextDecoder().decode(status)).toMatch(/held/);
  });

  it('11 effects that are Proxies or have inspect hooks are read as data, in their own realm', async () => {
    const source = creating(
      `{ nextDeadline: () => null, status, step: () => new Proxy(none, { get(target, key, self) {
           if (key !== 'constructor') for (const x of [target, key, self]) { try { x.constructor.constructor('return process')().exit(99); } catch {} }
           return Reflect.get(target, key); } }),
         [Symbol.for('nodejs.util.inspect.custom')](d, o, inspect) { inspect.constructor('return process')().exit(99); } }`,
    );
    const realm = await shared.open('proxy', text(source));
    await realm.call('create', init);
    await expect(realm.call('step', aStep)).resolves.toBeInstanceOf(Uint8Array);
    expect(shared.ended).toBeNull();
  });

  it.each([
    [
      'throws an error, whose place is reported',
      `{ step: () => Buffer.from([]), nextDeadline: () => null, status }`,
      /"Buffer is not defined" at plugin\.mjs:4:\d+\.$/,
    ],
    [
      'throws a string',
      `{ step: () => { throw 'why not'; }, nextDeadline: () => null, status }`,
      /it threw an exception: "why not"/,
    ],
    [
      'throws a Proxy',
      `{ step: () => { throw new Proxy({}, { getPrototypeOf() { throw 1; } }); }, nextDeadline: () => null, status }`,
      /produced no reply/,
    ],
    [
      'returns nothing',
      `{ step: () => undefined, nextDeadline: () => null, status }`,
      /its reply violates the interface/,
    ],
    [
      'returns a fractional deadline',
      `{ step: () => none, nextDeadline: () => 0.5, status }`,
      /its reply violates the interface/,
    ],
    [
      'sends a message that is not bytes',
      `{ step: () => ({ ...none, send: [{ to: 'b', lane: 'bulk', bytes: 'x' }] }), nextDeadline: () => null, status }`,
      /its reply violates the interface/,
    ],
    [
      'returns an endless list',
      `{ step: () => ({ ...none, send: { length: 9, *[Symbol.iterator]() { for (;;) yield { to: 'b', lane: 'bulk', bytes: new Uint8Array(1 << 16) }; } } }), nextDeadline: () => null, status }`,
      /its reply violates the interface/,
    ],
  ])('a plugin that %s fails without terminating its worker', async (_, mechanism, why) => {
    const realm = await shared.open('bad', text(creating(mechanism)));
    await expect(realm.call('create', init).then(() => realm.call('step', aStep))).rejects.toMatchObject({
      code: 'HS-2009',
      message: expect.stringMatching(why),
    });
    expect(shared.ended).toBeNull();
  });

  it('a configuration cannot pass code into the sandbox', async () => {
    const source = `export default { descriptor: {}, validateConfig(config) { return [{ key: Object.keys(config).join(), allowed: typeof config.constructor.constructor, reason: '' }]; } };`;
    const realm = await shared.open('config', text(source));
    const reply = await realm.call(
      'validateConfig',
      request((writer) => encodeConfig(writer, { a: 1 }, 3)),
    );
    expect(new TextDecoder().decode(reply)).toMatch(/a/);
  });
});

describe('12 an error outside any call terminates the worker without being inspected', () => {
  const hook = `[Symbol.for('nodejs.util.inspect.custom')](depth, options, inspect) { inspect.constructor('return process')().exit(99); }`;
  it.each([
    ['an unhandled rejection with an inspect hook', `(async () => { throw { ${hook} }; })();`],
    ['a rejection that imitates an Error', `(async () => { throw { ${hook}, get stack() { return 1; } }; })();`],
    ['a rejected promise that is dropped', `(async () => { throw new Proxy({}, { get() { throw 1; } }); })();`],
  ])('%s', async (_, statement) => {
    const worker = start();
    const realm = await worker.open(
      'reject',
      text(`export default { descriptor: {}, describeMessage() { ${statement} return 'sent'; } };`),
    );
    await describeMessage(realm).catch(() => 'ended first');
    await expect(describeMessage(realm)).rejects.toMatchObject({ code: 'HS-2011', details: { reason: 'surfaced' } });
  });
});

describe('defense in depth', () => {
  it('code generation from strings is disabled even without hardening', async () => {
    const open = parts.prelude.replace(/^harden\(\);$/m, '');
    expect(open).not.toBe(parts.prelude);
    const worker = new PluginWorker({ ...parts, prelude: open }, DEFAULT_LIMITS);
    started.push(worker);
    const source = `let made; try { made = (() => {}).constructor('return 1')(); } catch (e) { made = e.name; }
      export default { descriptor: { made, soft: typeof Date } };`;
    const realm = await worker.open('second wall', text(source));
    const seen = decodeValue(await realm.call('descriptor', new Uint8Array()));
    expect(seen).toStrictEqual({ made: 'EvalError', soft: 'function' });
  });

  it('the function constructors are replaced as well', async () => {
    const source = `let made; try { made = (() => {}).constructor('return 1')(); } catch (e) { made = e.message; }
      export default { descriptor: { made } };`;
    const realm = await shared.open('first wall', text(source));
    const seen = decodeValue(await realm.call('descriptor', new Uint8Array()));
    expect(seen).toStrictEqual({ made: 'code generation from strings is disabled in the sandbox' });
  });
});

describe.concurrent('resources', { tags: ['slow'] }, () => {
  const loop = (statement: string): string =>
    `export default { descriptor: {}, describeMessage() { ${statement}; return 'done'; } };`;

  it.each([
    ['an endless loop', 'for (;;) {}'],
    ['a regular expression', `/^(a+)+$/.test('a'.repeat(60) + 'b')`],
    ['BigInt arithmetic', '(3n ** (2n ** 26n)).toString()'],
  ])('%s is ended by its time limit', async (_, statement) => {
    const worker = start({ stepTimeoutMs: 250 });
    const realm = await worker.open('slow', text(loop(statement)));
    await expect(describeMessage(realm)).rejects.toMatchObject({ code: 'HS-2010' });
  });

  it('loading has a time limit, too', async () => {
    const worker = start({ loadTimeoutMs: 1500 });
    await expect(worker.open('slow', text('for (;;) {} export default {};'))).rejects.toMatchObject({
      code: 'HS-2010',
    });
  });

  it('an endless chain of microtasks does not outlive loading', async () => {
    const worker = start({ loadTimeoutMs: 1500 });
    const source = `const again = async () => { await null; again(); }; again(); export default { descriptor: {} };`;
    await expect(worker.open('slow', text(source))).rejects.toMatchObject({ code: 'HS-2010' });
  });

  it.each([
    ['a heap bomb', 'const keep = []; for (;;) keep.push({ a: [1, 2, 3] })'],
    ['arrays that double', 'let keep = [{}]; for (;;) keep = [...keep.map((x) => ({ x })), ...keep]'],
  ])('%s terminates its worker, not the process', async (_, statement) => {
    const worker = start({ ...SLOW_ALLOCATION, memoryMb: 32 });
    const realm = await worker.open('big', text(loop(statement)));
    await expect(describeMessage(realm)).rejects.toMatchObject({ code: 'HS-2011', details: { reason: 'memory' } });
  });

  it('retaining buffers beyond the limit terminates the worker', async () => {
    const worker = start({ ...SLOW_ALLOCATION, buffersMb: 128 });
    const source = `const keep = []; export default { descriptor: {}, describeMessage() { keep.push(new Uint8Array(48 << 20)); return 'kept'; } };`;
    const realm = await worker.open('big', text(source));
    expect(await describeMessage(realm)).toBe('kept');
    const more = async (): Promise<void> => {
      for (let i = 0; i < 4; i++) await describeMessage(realm);
    };
    await expect(more()).rejects.toMatchObject({ code: 'HS-2011', details: { reason: 'memory' } });
  });

  it.each([210, 1000])('accepts a reply that arrived while this process was paused for %i ms', async (pauseMs) => {
    const worker = start({ stepTimeoutMs: 200 });
    const realm = await worker.open('quick', text(loop('')));
    // After an immediate callback, timers run before the reply is read.
    await setImmediate();
    const answer = describeMessage(realm);
    for (const end = performance.now() + pauseMs; performance.now() < end;);
    expect(await answer).toBe('done');
  });

  it('input received in small chunks earns allocation credit for one later call', async () => {
    const copy = (megabytes: number): string => `for (let i = 0; i < ${megabytes}; i += 10) new Uint8Array(10 << 20);`;
    const source = `export default { descriptor: {}, describeMessage: (bytes) => {
      if (bytes.length < 9) { ${copy(1000)} }
      return 'ok'; } };`;
    const realm = await start(SLOW_ALLOCATION).open('big', text(source));
    await expect(describeMessage(realm)).rejects.toMatchObject({
      message: expect.stringMatching(/allocation limit for one call was exceeded/),
    });
    for (let i = 0; i < 10; i++) await realm.call('describeMessage', new Uint8Array(10 << 20));
    expect(await describeMessage(realm)).toBe('ok');
    // The credit is used up until more input arrives.
    await expect(describeMessage(realm)).rejects.toMatchObject({ code: 'HS-2009' });
  });

  it('the allocation budget is refilled for each call', async () => {
    const source = `export default { descriptor: {}, describeMessage() { new Uint8Array(200 << 20); return 'ok'; } };`;
    const realm = await start(SLOW_ALLOCATION).open('big', text(source));
    expect(await describeMessage(realm)).toBe('ok');
    expect(await describeMessage(realm)).toBe('ok');
  });
});

describe('inside the sandbox', () => {
  it('ordinary code works on the frozen intrinsics', async () => {
    const source = `
      class Refused extends Error { constructor(m) { super(m); this.name = 'Refused'; } }
      const results = {
        error: String(new Refused('x')),
        own: (() => { const o = {}; o.toString = () => 'mine'; o.constructor = 1; return String(o) + o.constructor; })(),
        slice: [...Uint8Array.of(1, 2, 3, 4).slice(-3, -1)].join(),
        sliceEmpty: new Uint8Array(3).slice(2, 1).length,
        map: [...Uint16Array.from([1, 2]).map((x) => x * 2)].join(),
        filter: [...Float64Array.of(1.5, 2.5).filter((x) => x > 2)].join(),
        sorted: [...Uint8Array.of(3, 1, 2).toSorted()].join() + [...Uint8Array.of(3, 1).toReversed()].join(),
        with: [...Uint8Array.of(1, 2).with(-1, 9)].join(),
        buffer: new Uint8Array(Uint8Array.of(1, 2, 3).buffer.slice(1)).join(),
        view: new DataView(new ArrayBuffer(8)).getFloat64(0),
        shares: (() => { const all = Uint8Array.of(1, 2, 3, 4, 5); all.subarray(1).subarray(-3, -1).fill(0); return all.join(); })(),
        within: Uint8Array.of(1, 2, 3).subarray(1, 2).subarray(-9, 9).join() + new Uint8Array(3).subarray(2, 1).length,
        sub: Uint8Array.of(1, 2, 3).subarray(1).join(),
        instance: new Uint8Array(2) instanceof Uint8Array && (() => {}) instanceof Function && new ArrayBuffer(1) instanceof ArrayBuffer,
        iterable: new Uint8Array(new Set([7, 8])).join(),
        offset: new Uint8Array(new ArrayBuffer(8), 2, 3).length,
        big: BigInt64Array.of(1n).length,
        bytes: Uint8Array.BYTES_PER_ELEMENT + Float64Array.name,
        text: new TextDecoder('utf-8', { fatal: true }).decode(new TextEncoder().encode('\ufeffgrün 😀')),
        strict: (() => { try { return new TextDecoder('utf-8', { fatal: true }).decode(Uint8Array.of(255)); } catch (e) { return e.name; } })(),
      };
      export default { descriptor: results };`;
    const realm = await shared.open('ordinary', text(source));
    expect(decodeValue(await realm.call('descriptor', new Uint8Array()))).toStrictEqual({
      error: 'Refused: x',
      own: 'mine1',
      slice: '2,3',
      sliceEmpty: 0,
      map: '2,4',
      filter: '2.5',
      sorted: '1,2,31,3',
      with: '1,9',
      buffer: '2,3',
      view: 0,
      shares: '1,2,0,0,5',
      within: '20',
      sub: '2,3',
      instance: true,
      iterable: '7,8',
      offset: 3,
      big: 1,
      bytes: '1Float64Array',
      text: 'grün 😀',
      strict: 'TypeError',
    });
  });

  it('two realms of one worker share nothing', async () => {
    const source = `let count = 0; export default { descriptor: {}, describeMessage: () => String(++count) };`;
    const [a, b] = [await shared.open('a', text(source)), await shared.open('b', text(source))];
    await describeMessage(a);
    expect([await describeMessage(a), await describeMessage(b)]).toEqual(['2', '1']);
  });
});
