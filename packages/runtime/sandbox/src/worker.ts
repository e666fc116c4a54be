/**
 * @file The entry point of a plugin worker thread. It opens realms and forwards calls to them. It is trusted code and
 * imports only Node built-ins, `base` and this package.
 */
import { getHeapStatistics, queryObjects, type HeapInfo } from 'node:v8';
import { parentPort, workerData } from 'node:worker_threads';
import { CollectionPacer } from '@hypersync/base/collection-pacer';
import { limitFor } from './abi.ts';
import { serveCalls, type WorkerHandlers } from './serve-calls.ts';
import { Sandbox } from './vm-context.ts';
import { WORKER_EXIT, type WorkerReply, type WorkerSetup } from './worker-protocol.ts';

// Ignore the error value. It may come from the plugin, and inspecting it could run the plugin's getters or inspect
// hooks.
process.on('unhandledRejection', () => process.exit(WORKER_EXIT.surfaced));
process.on('uncaughtException', () => process.exit(WORKER_EXIT.surfaced));

const setup = workerData as WorkerSetup;
const realms = new Map<number, Sandbox>();
let maxExternalBytes = setup.externalBytes;
const pacer = new CollectionPacer({
  limit: setup.memoryLimit ?? Infinity,
  isProportional: setup.pacesCollection === true,
});
const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

serveCalls(parentPort!, setup.callChannel, {
  call({ slot, operation, bytes }) {
    maxExternalBytes = limitFor(maxExternalBytes, bytes.length);
    return withinMemory(realms.get(slot)?.call(operation, bytes) ?? null);
  },
  manage: (request) => withinMemory(manage(request)),
});

function withinMemory<T>(reply: T): T {
  const heap = getHeapStatistics();
  if (holdsTooMuch(heap)) process.exit(WORKER_EXIT.memory);
  pacer.observe(heap);
  return reply;
}

/**
 * Whether off-heap memory exceeds its limit even after garbage collection. Large snapshots leave several dead copies
 * behind.
 */
function holdsTooMuch(heap: HeapInfo): boolean {
  if (heap.external_memory <= maxExternalBytes) return false;
  // `queryObjects` forces a full garbage collection.
  queryObjects(Sandbox, { format: 'count' });
  return getHeapStatistics().external_memory > maxExternalBytes;
}

function manage(request: Parameters<WorkerHandlers['manage']>[0]): WorkerReply {
  const { id, slot } = request;
  switch (request.t) {
    case 'open': {
      const opened = open(request.plugin, request.previous);
      if (opened.problem !== null) return { t: 'refused', id, ...opened };
      realms.set(slot, opened.sandbox);
      return { t: 'done', id, heapLimit: getHeapStatistics().heap_size_limit };
    }
    case 'close':
      realms.delete(slot);
      return { t: 'done', id };
  }
}

function open(plugin: Uint8Array, previous?: Uint8Array): ReturnType<typeof Sandbox.open> {
  let texts: readonly [string, string | undefined];
  try {
    texts = [utf8.decode(plugin), previous === undefined ? undefined : utf8.decode(previous)];
  } catch {
    // The decoder throws only for bytes that are not UTF-8.
    return { problem: 'not-a-module', output: '' };
  }
  return Sandbox.open(setup.prelude, ...texts);
}
