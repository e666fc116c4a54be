/**
 * @file The messages between the main thread and a plugin worker. The worker's code comes from the opened generation,
 * which can be of another release (`hypersync replay --generation`), so these field names must stay compatible.
 */
import type { ChannelCall } from './shared-memory-channel.ts';
import type { LoadProblem } from './vm-context.ts';

/** The `workerData` of a plugin worker. */
export interface WorkerSetup {
  /** The source text of the prelude. */
  readonly prelude: string;
  /** Limit on off-heap (ArrayBuffer) memory that the worker may hold after a call, in bytes. */
  readonly externalBytes: number;
  /** The memory of the worker's `SharedMemoryChannel`. */
  readonly callChannel: SharedArrayBuffer;
  /** Whether the heap's limit is so high that the worker must start garbage collections itself. */
  readonly pacesCollection?: boolean;
  /** The memory limit of the process, in bytes. */
  readonly memoryLimit?: number;
}

/** A message from the main thread to the worker. `slot` identifies a realm. Byte arrays are transferred. */
export type WorkerRequest =
  | {
      readonly t: 'open';
      readonly id: number;
      readonly slot: number;
      readonly plugin: Uint8Array;
      readonly previous?: Uint8Array | undefined;
    }
  | ({ readonly t: 'call' } & ChannelCall)
  | { readonly t: 'close'; readonly id: number; readonly slot: number };

/** A message from the worker to the main thread. `id` is that of the request. */
export type WorkerReply =
  /** After an `open`, `heapLimit` is what V8 really gives the worker, in bytes. */
  | { readonly t: 'done'; readonly id: number; readonly heapLimit?: number }
  | { readonly t: 'bytes'; readonly id: number; readonly bytes: Uint8Array }
  /** The realm failed without producing an error reply. */
  | { readonly t: 'mute'; readonly id: number }
  | {
      readonly t: 'refused';
      readonly id: number;
      readonly problem: LoadProblem;
      readonly output: string;
      readonly place?: string;
    };

/** The exit codes with which a worker terminates itself. */
export const WORKER_EXIT = {
  /** An uncaught exception or unhandled rejection came out of a realm. */
  surfaced: 70,
  memory: 71,
} as const;
