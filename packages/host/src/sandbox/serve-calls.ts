import type { MessagePort } from 'node:worker_threads';
import { giveBack } from '../primitives/buffer-memory.ts';
import { Hatch, type HatchCall } from './shared-memory-channel.ts';
import type { WorkerReply, WorkerRequest } from './worker-protocol.ts';

export interface WorkerDuties {
  /** Keeps nothing of the request. A view that holds until the next call; null when there is not even a refusal. */
  readonly call: (call: HatchCall) => Uint8Array<ArrayBuffer> | null;
  readonly manage: (request: Exclude<WorkerRequest, { t: 'call' }>) => WorkerReply;
}

/** A whole state: its memory moves to the main thread, and whoever wrote it takes new memory for the next reply. */
const LARGE_REPLY = 4 * 1024 * 1024;

/** The worker's side of a `PluginWorker`: answers in order, whichever way a request has come. */
export function serveCalls(port: MessagePort, memory: SharedArrayBuffer, { call, manage }: WorkerDuties): void {
  const hatch = new Hatch(memory);
  let isOpening = false;

  const post = (id: number, reply: Uint8Array<ArrayBuffer> | null): void => {
    if (reply === null) return port.postMessage({ t: 'mute', id } satisfies WorkerReply);
    const bytes = reply.length < LARGE_REPLY ? reply.slice() : reply;
    port.postMessage({ t: 'bytes', id, bytes } satisfies WorkerReply, [bytes.buffer]);
  };

  port.on('message', (request: WorkerRequest) => {
    hatch.heard();
    if (request.t === 'call') {
      post(request.id, call(request));
      giveBack(request.bytes);
    } else port.postMessage(manage(request));
    if (isOpening) return;
    isOpening = true;
    setImmediate(() => {
      isOpening = false;
      hatch.serve(call, post);
    });
  });
}
