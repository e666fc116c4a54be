import type { MessagePort } from 'node:worker_threads';
import { freeBuffer } from '@hypersync/base/buffer-memory';
import { SharedMemoryChannel, type ChannelCall } from './shared-memory-channel.ts';
import type { WorkerReply, WorkerRequest } from './worker-protocol.ts';

/** How a worker answers each kind of request. */
export interface WorkerHandlers {
  /**
   * Runs a call without retaining the request. Returns a view that is valid until the next call, or null if not even an
   * error reply was written.
   */
  readonly call: (call: ChannelCall) => Uint8Array<ArrayBuffer> | null;
  readonly manage: (request: Exclude<WorkerRequest, { t: 'call' }>) => WorkerReply;
}

/**
 * A reply of this size, typically a whole state, is transferred instead of copied. The prelude then allocates a new
 * buffer.
 */
const LARGE_REPLY = 4 * 1024 * 1024;

/**
 * The worker side of a `PluginWorker`. It answers requests in order, whether they arrive as messages or through shared
 * memory.
 */
export function serveCalls(port: MessagePort, memory: SharedArrayBuffer, { call, manage }: WorkerHandlers): void {
  const channel = new SharedMemoryChannel(memory);
  let isOpening = false;

  const post = (id: number, reply: Uint8Array<ArrayBuffer> | null): void => {
    if (reply === null) return port.postMessage({ t: 'mute', id } satisfies WorkerReply);
    const bytes = reply.length < LARGE_REPLY ? reply.slice() : reply;
    port.postMessage({ t: 'bytes', id, bytes } satisfies WorkerReply, [bytes.buffer]);
  };

  port.on('message', (request: WorkerRequest) => {
    channel.messageReceived();
    if (request.t === 'call') {
      post(request.id, call(request));
      freeBuffer(request.bytes);
    } else port.postMessage(manage(request));
    if (isOpening) return;
    isOpening = true;
    setImmediate(() => {
      isOpening = false;
      channel.serve(call, post);
    });
  });
}
