/**
 * @file The table that divides a node's memory limit among everything that holds memory. `worstCaseOf` adds it up,
 * and its test fails if a change here makes the holders exceed the limit.
 */
import { LIMITS } from '../limits.ts';
import { memoryLimit, MIN_MEMORY_LIMIT } from './memory-limit.ts';

const KIB = 1024;
const MIB = 1024 * KIB;

/**
 * What each holder of memory may keep. The plan belongs to one member, and no decision depends on it, so members may
 * have different plans.
 */
export interface MemoryPlan {
  /** The memory limit that the plan divides. */
  readonly limit: number;

  /** The admitted requests of all clients on all listeners, by their size on the wire. */
  readonly requestBytes: number;
  /** Responses and watch events that are being prepared, or that clients have not read. */
  readonly responseBytes: number;
  /** The connections, open calls and watches of clients, including input that has not been admitted yet. */
  readonly connectionBytes: number;
  /** The largest write to a client's connection. TLS keeps a buffer of this size for each connection. */
  readonly writeSliceBytes: number;
  /** The text that the etcd API's JSON streams gather, in order to send each message as one HTTP chunk. */
  readonly gatheredJsonBytes: number;
  /** The undelivered changes of all key watches under a mechanism without total order. */
  readonly keyWatchBytes: number;

  /** The writes of all members that have no outcome yet. Every member holds them all. */
  readonly undecidedBytes: number;
  /** The messages that wait to be sent, to all peers together. */
  readonly sendQueueBytes: number;
  /** The sent messages that are kept to recognize their retransmission, for all peers together. */
  readonly duplicateFilterBytes: number;
  /** The latest large messages, whose chunks need not cross a slow link again. */
  readonly recentMessageBytes: number;
  /** The received messages that wait for the mechanism, on each of the two lanes. */
  readonly inboxBytes: number;
  /** The decisions that wait to be applied. */
  readonly deliveryBytes: number;
  /** The log that a mechanism keeps for a member that is behind. */
  readonly retainedLogBytes: number;
  /** The number of checkpoints that wait for the disk. */
  readonly unwrittenCheckpoints: number;
  /** The number of checkpoints that wait for a peer's confirmation. The mechanism keeps their log meanwhile. */
  readonly unconfirmedCheckpoints: number;
  /** The number of a checkpoint's blobs that are fetched at once over a fast link. */
  readonly parallelBlobs: number;

  /** The verified blocks of the key index. */
  readonly blockCacheBytes: number;
  /** SQLite's cache of the key index's file. */
  readonly pageCacheBytes: number;
  /** The index entries that are read ahead for the commands that wait to be applied. */
  readonly prefetchBytes: number;
  /** The index entries that are written to the file together. The next batch grows meanwhile. */
  readonly indexBatchBytes: number;
  /** The keys and values of a state that is kept in memory. Such a member has neither an index nor checkpoints. */
  readonly stateBytes: number;

  // The following holders are rare and brief, and borrow the memory that is otherwise left for garbage.

  /** The keys that one command deletes. */
  readonly deletionBytes: number;
  /** What one request may need beyond its size, for its operations or JSON items. */
  readonly requestOverheadBytes: number;
  /** The list of the keys of one response of the etcd API. */
  readonly responseKeyBytes: number;
  /** The entries that one snapshot of the etcd API sorts at a time. It holds them twice while it writes them. */
  readonly snapshotSortBytes: number;
  /** A backup that is being restored into a mechanism without total order. */
  readonly snapshotUploadBytes: number;
  /** A segment of the write-ahead log, which recovery reads whole. */
  readonly logSegmentBytes: number;

  /** The number of operations in all branches of a transaction. More would keep the node collecting garbage. */
  readonly transactionOperations: number;
}

/** The largest request is derived from the part of the limit above this. */
const BASE_BYTES = 160 * MIB;
/** A node with a limit below the minimum still serves a light load. */
const MIN_UNIT_BYTES = 3 * MIB;
/** What an operation takes while it is checked, applied and answered. */
const OPERATION_BYTES = 512;

const clamp = (lowest: number, value: number, highest: number): number =>
  Math.floor(Math.min(highest, Math.max(lowest, value)));

/**
 * Divides a memory limit.
 *
 * @param heapLimit What V8 gives the main thread: about half of the memory, and at most 4 GiB. It bounds the holders
 * that can become objects and strings there. The others are buffers, or belong to a plugin's own heap.
 */
export function planFor(limit: number, heapLimit: number = Infinity): MemoryPlan {
  // The sizes of the largest requests are multiples of these two units. Applications depend on them.
  const unit = Math.floor(Math.max(MIN_UNIT_BYTES, (limit - BASE_BYTES) / 16));
  const heapUnit = Math.min(unit, Math.floor(heapLimit / 16));
  // What clients hold over time grows half as fast, as it does in a container, where the heap is half of the limit.
  const minimumUnit = (MIN_MEMORY_LIMIT - BASE_BYTES) / 16;
  const aboveMinimum = Math.max(0, limit - MIN_MEMORY_LIMIT);
  const clientUnit = Math.min(heapUnit, minimumUnit + Math.floor(aboveMinimum / 32));
  const connectionBytes = 4 * clientUnit;
  const writeSliceBytes = clamp(32 * KIB, connectionBytes / LIMITS.etcdConnections, 64 * KIB);

  // Of the memory above the minimum limit, half is for the largest delete or for a state in memory. Clients hold their
  // requests twice, and up to eight units besides. The other holders divide the rest.
  const growthOf = (bytes: number): number => Math.max(0, bytes - minimumUnit);
  const spare = aboveMinimum / 2 - 2 * growthOf(heapUnit) - 8 * growthOf(clientUnit);
  /** Beyond `highestMib`, more memory would only lengthen a queue. */
  const grown = (lowestMib: number, percent: number, highestMib: number = Infinity): number =>
    clamp(lowestMib * MIB, lowestMib * MIB + (percent * spare) / 100, highestMib * MIB);
  const segments = (bytes: number): number => Math.floor(bytes / (4 * MIB));

  return {
    limit,

    requestBytes: heapUnit,
    responseBytes: 2 * clientUnit,
    connectionBytes,
    writeSliceBytes,
    gatheredJsonBytes: Math.min(64 * MIB, Math.floor((2 * clientUnit) / 3)),
    keyWatchBytes: Math.min(LIMITS.allKeyWatchBytes, clientUnit),

    undecidedBytes: grown(9, 28),
    sendQueueBytes: grown(10, 20),
    duplicateFilterBytes: grown(5, 5),
    recentMessageBytes: grown(2, 2, 8),
    inboxBytes: grown(6.5, 12, 64),
    deliveryBytes: grown(2, 8, 64),
    retainedLogBytes: grown(4, 10),
    unwrittenCheckpoints: segments(grown(4, 4, 16)),
    unconfirmedCheckpoints: segments(grown(8, 10, 64)),
    parallelBlobs: segments(grown(4, 8, 16)),

    blockCacheBytes: grown(2, 3, 10),
    pageCacheBytes: grown(2, 2, 6),
    prefetchBytes: grown(0.75, 1, 4),
    indexBatchBytes: grown(2, 3, 16),
    stateBytes: 2 * unit,

    deletionBytes: 8 * heapUnit,
    // Any frame of the client port is within the overhead that the minimum limit allows.
    requestOverheadBytes: 2 * Math.max(heapUnit, minimumUnit),
    responseKeyBytes: 4 * heapUnit,
    snapshotSortBytes: Math.min(8 * MIB, Math.floor(heapUnit / 4)),
    snapshotUploadBytes: Math.min(LIMITS.snapshotUploadBytes, 4 * unit),
    logSegmentBytes: Math.min(16 * MIB, Math.floor(1.5 * unit)),

    transactionOperations: Math.min(LIMITS.txnTotalOperations, Math.floor(heapUnit / OPERATION_BYTES)),
  };
}

/**
 * Returns the plan for a node that has this process to itself. Only an entry point calls it, and passes the plan on.
 *
 * @throws The errors of `memoryLimit`.
 */
export function planForProcess(): MemoryPlan {
  // Every command imports this file, and most would load the module for nothing.
  return planFor(memoryLimit(), process.getBuiltinModule('node:v8').getHeapStatistics().heap_size_limit);
}

/**
 * Returns what one member may have undecided in large writes, and besides in small ones. A Byzantine mechanism holds
 * each write both as a request and in a block.
 */
export function proposalWindowsOf(
  { undecidedBytes }: MemoryPlan,
  members: number,
  isByzantine: boolean,
): { readonly largeBytes: number; readonly smallBytes: number } {
  const ownBytes = undecidedBytes / members / (isByzantine ? 2 : 1);
  const largeBytes = clamp(LIMITS.proposalBytes, (2 * ownBytes) / 3, 6 * MIB);
  return { largeBytes, smallBytes: clamp(256 * KIB, ownBytes - largeBytes, 6 * MIB) };
}
