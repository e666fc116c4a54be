// @module-tag slow
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { AbiWriter, decodeEffects, encodeInit, encodeInputs, noEffects, type Input } from '@hypersync/interface';
import { describe, expect, it, onTestFinished } from 'vitest';
import { SharedMemoryChannel } from '../src/shared-memory-channel.ts';
import { DEFAULT_LIMITS, PluginWorker, type PluginLimits } from '../src/index.ts';
import { runtimeParts } from './bundle.ts';

describe('the shared-memory channel', () => {
  /** Replies with the request's first byte repeated `slot` times. Operation 1 waits for the gate first. */
  const SERVER = `
    const { parentPort, workerData: { url, memory, gate } } = require('node:worker_threads');
    const answer = ({ slot, operation, bytes }) => {
      if (operation === 1) Atomics.wait(gate, 0, 0);
      return new Uint8Array(slot).fill(bytes[0]);
    };
    new (require(url).SharedMemoryChannel)(memory).serve(answer, (id, reply) => parentPort.postMessage([id, reply.length]), Infinity);`;
  const call = { id: 7, slot: 2, operation: 0, bytes: Uint8Array.of(9) };

  const open = async () => {
    const [channel, gate] = [new SharedMemoryChannel(), new Int32Array(new SharedArrayBuffer(4))];
    const workerData = {
      url: `${import.meta.dirname}/../src/shared-memory-channel.ts`,
      memory: channel.memory,
      gate,
    };
    const worker = new Worker(SERVER, { eval: true, execArgv: [], workerData });
    onTestFinished(async () => {
      await worker.terminate();
    });
    await expect.poll(() => channel.call(call, 20_000)).toEqual(Uint8Array.of(9, 9));
    return { channel, gate, worker };
  };

  it('falls back to messages for large requests and replies', async () => {
    const { channel, worker } = await open();
    expect(channel.call({ ...call, bytes: new Uint8Array(1 << 20) })).toBe('closed');
    expect(channel.call({ ...call, slot: 1 << 20 }, 20_000)).toBe('later');
    expect(await once(worker, 'message')).toEqual([[7, 1 << 20]]);
  });

  it('does not block the caller on a slow reply', async () => {
    const { channel, gate, worker } = await open();
    expect(channel.call({ ...call, operation: 1 })).toBe('later');
    Atomics.store(gate, 0, 1);
    Atomics.notify(gate, 0);
    expect(await once(worker, 'message')).toEqual([[7, 2]]);
  });

  it('releases the worker when a message is posted', async () => {
    const { channel, worker } = await open();
    channel.beforePost();
    expect(channel.call(call)).toBe('closed');
    await once(worker, 'exit');
  });
});

describe('steps in quick succession', () => {
  /** Loads a mechanism that runs `body` in each step, and whose deadline identifies the step. */
  const stepping = async (body: string, limits: Partial<PluginLimits> = {}) => {
    const worker = new PluginWorker(await runtimeParts(), { ...DEFAULT_LIMITS, ...limits });
    onTestFinished(() => worker.terminate(new Error('test is over') as never));
    const source = `let last = 0; const kept = []; export default { create: () => ({
      step(now) { last = now; ${body}; return ${JSON.stringify(noEffects())}; },
      nextDeadline: () => last,
      status: () => ({ role: 'follower', leader: null, term: 0, position: null, ready: true, detail: {} }) }) };`;
    const realm = await worker.open('steps', Buffer.from(source));
    const writer = new AbiWriter(1 << 20);
    encodeInit(writer, { self: 'a', members: [], epoch: 1, seed: 1, now: 0, config: {}, applied: 0 }, new Map());
    await realm.call('create', writer.take());
    return async (now: number, inputs: readonly Input[] = []): Promise<number | null> => {
      encodeInputs(writer, { now, inputs });
      return decodeEffects(await realm.call('step', writer.take())).deadline;
    };
  };

  it('get their own replies in order, by either path', async () => {
    const step = await stepping(`if (now !== kept.push(0)) throw new Error('out of order');
      if (now % 97 === 0) for (let i = 0; i < 3e5; i++) kept[0] = i`);
    for (let now = 1; now < 1000; now += 2) {
      expect(await Promise.all([step(now), step(now + 1)])).toEqual([now, now + 1]);
    }
  });

  it('do not overtake a step whose reply is in transit as a message', async () => {
    const step = await stepping('');
    for (let round = 0; round < 10; round++) {
      const answered: unknown[] = [];
      const large = step(1, [{ t: 'message', from: 'b', bytes: new Uint8Array(100_000) }]).then((now) =>
        answered.push(now),
      );
      for (const end = performance.now() + 20; performance.now() < end;);
      answered.push(await step(2));
      await large;
      expect(answered).toEqual([1, 2]);
    }
  });

  it.each([
    ['never returns', 'for (;;);', { stepTimeoutMs: 1000 }, { code: 'HS-2010' }],
    [
      'retains too much memory',
      'kept.push(new Uint8Array(99 << 20))',
      { buffersMb: 64 },
      { details: { reason: 'memory' } },
    ],
    ['leaves an unhandled rejection', '(async () => { throw 1; })()', {}, { details: { reason: 'surfaced' } }],
  ])('terminate the worker when one %s', async (_, fault, limits, error) => {
    const step = await stepping(`if (now === 200) ${fault}`, limits);
    const goOn = async (): Promise<void> => {
      for (let now = 1; now < 200_000; now++) await step(now);
    };
    await expect(goOn()).rejects.toMatchObject(error);
  });
});
