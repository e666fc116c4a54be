import { codes, formatSize, HyperSyncError } from '@hypersync/base';
import { budgetOf, type MemoryBudget } from '@hypersync/base/memory-budget';
import type { MemoryPlan } from '@hypersync/base/memory-plan';
import { ConnectionMemory } from './connection-memory.ts';
import { MemoryPool } from './pool.ts';
import { SendQueues } from './send-queues.ts';

/** The size of the largest small message, and the part of a share that is set aside for those. */
const SMALL_BYTES = 64 * 1024;
const SMALL_PART = 1 / 6;
/** HTTP/2's default window, and also what a paused stream of Node.js reads ahead. */
const STREAM_BUFFER_BYTES = 64 * 1024;
/** The HTTP/2 window is sized so that this many windows fit into the memory for connections. */
const WINDOWS = 256;
const MAX_WINDOW_BYTES = 4 * 1024 * 1024;

/** A share of memory that is split into two pools, so that a small message never waits behind a large message. */
export class Lanes {
  readonly small: MemoryPool;
  readonly large: MemoryPool;

  constructor(limit: number, poolOf: (limit: number) => MemoryPool) {
    this.small = poolOf(Math.floor(limit * SMALL_PART));
    this.large = poolOf(limit - this.small.limit);
  }

  for(messageBytes: number): MemoryPool {
    return messageBytes <= SMALL_BYTES ? this.small : this.large;
  }
}

/** Creates a pool for requests. A request that is larger than the pool runs alone. */
function requestPool(limit: number): MemoryPool {
  return new MemoryPool({ limit, clientLimit: 0.8 * limit, slack: 0 });
}

/**
 * Creates a pool for responses. A client that does not read can hold half of it, which still lets another client get a
 * response of any size.
 */
export function responsePool(limit: number): MemoryPool {
  return new MemoryPool({ limit, clientLimit: limit / 2, slack: limit / 2 });
}

/** The memory that clients may use, on all listeners of a node together. */
export class ClientMemory {
  readonly plan: MemoryPlan;
  /** The limit and the size of each share, as the metrics report them. */
  readonly budget: MemoryBudget;
  readonly requests: Lanes;
  readonly responses: Lanes;
  readonly connections: ConnectionMemory;
  readonly sendQueues: SendQueues;
  /** The HTTP/2 window of an authenticated client's streams. Node.js cannot set it for each stream. */
  readonly window: number;
  /** What a client can send on a stream that is not being read. */
  readonly backlogBytes: number;
  /** The most that one request may need beyond its size. Any frame of the client port is within it. */
  readonly maxOverhead: number;

  constructor(plan: MemoryPlan) {
    this.plan = plan;
    this.budget = budgetOf(plan);
    this.requests = new Lanes(plan.requestBytes, requestPool);
    this.responses = new Lanes(plan.responseBytes, responsePool);
    this.connections = new ConnectionMemory(plan.connectionBytes);
    this.sendQueues = new SendQueues(this.responses.large);
    this.window = Math.min(MAX_WINDOW_BYTES, Math.max(STREAM_BUFFER_BYTES, Math.floor(plan.connectionBytes / WINDOWS)));
    this.backlogBytes = this.window + STREAM_BUFFER_BYTES;
    this.maxOverhead = plan.requestOverheadBytes;
  }
}

/** Returns the refusal for something that has had no effect, and that the client may try again. */
export function noMemoryFor(what: string): HyperSyncError {
  return new HyperSyncError(codes.inFlightLimitReached, `The node has no memory for ${what} of this client now.`, {
    hint: 'Retry after a pause, keep fewer connections, calls and watches open, or give the node more memory.',
  });
}

/** Returns the refusal for a request that would not fit even if it ran alone. */
export function tooManyItems({ limit }: MemoryBudget): HyperSyncError {
  return new HyperSyncError(
    codes.limitExceeded,
    `The request has more operations or JSON items than the node's memory limit of ${formatSize(limit)} allows.`,
    { hint: 'Split the request, send a JSON value as a string, or give the node more memory.' },
  );
}
