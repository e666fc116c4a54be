/** @file A thread that fills a state in each shape, and measures it. Its heap is small, and so is quick to collect. */
import { parentPort, workerData } from 'node:worker_threads';
import { collectGarbage } from '../../../sdk/testkit/src/collect-garbage.ts';
import plugin from '../src/index.ts';
import { SHAPES } from './shapes.ts';

export interface MemoryUse {
  readonly heldBytes: number;
  readonly stateBytes: unknown;
}

function liveBytes(): number {
  // The second collection waits until the buffers that the first one found have been freed.
  collectGarbage();
  collectGarbage();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

function measure(shape: string, maxStateBytes: number): MemoryUse {
  const write = SHAPES[shape]!;
  const before = liveBytes();
  const members = [{ id: 'a', weight: 1 }];
  const node = plugin.create(
    { self: 'a', members, epoch: 1, seed: 1, now: 0, config: { maxStateBytes }, applied: 0, featureVersion: 4 },
    new Map(),
  );
  for (let ticket = 1; ; ticket++) {
    const [batch] = node.step(0, [{ t: 'propose', ticket, op: write(ticket), session: 0, sequence: 0 }]).persist;
    if (batch === undefined) break;
    node.step(0, [{ t: 'durable', token: batch.token }]);
  }
  return { heldBytes: liveBytes() - before, stateBytes: node.status().detail['stateBytes'] };
}

parentPort!.on('message', (shape: string) => parentPort!.postMessage(measure(shape, workerData as number), []));
