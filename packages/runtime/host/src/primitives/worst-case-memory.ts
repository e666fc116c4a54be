/** @file Adds up the memory that a member holds when every holder in its plan is full. */
import { LIMITS } from '@hypersync/base';
import { proposalWindowsOf, type MemoryPlan } from '@hypersync/base/memory-plan';
import { COSTS, MIN_SLICE_BYTES } from '@hypersync/network/server';
import { GEOMETRY } from '@hypersync/state';

const MIB = 2 ** 20;

/**
 * What a node needs whatever its load. An idle one has 57 MiB of private memory. The rest is an allowance for the pages
 * of the program that it runs, the young generations of its heaps, and the segment that its store is filling.
 */
const RUNTIME_BYTES = 96 * MIB;
/** The least room in which garbage can wait for a collection. */
const GARBAGE_BYTES = 48 * MIB;
const LANES = 2;

/** The role of a member, and the cluster for which its memory is added up. */
export interface Situation {
  /**
   * A leader is ahead of its peers and sends them what they lack. A follower is behind, and receives it. Under a
   * mechanism without a leader, a member can be either.
   */
  readonly role: 'leader' | 'follower';
  readonly members: number;
  /** The first two kinds have a log, and a state on disk. The third keeps its state in memory. */
  readonly mechanism: 'crash' | 'byzantine' | 'own-state';
}

/** The most memory that a member holds, in total and for each holder. */
export interface WorstCase {
  /** The bytes of each holder. */
  readonly holders: Readonly<Record<string, number>>;
  readonly totalBytes: number;
}

/**
 * Returns the most that a member holds at once. It assumes that the rare and brief holders, such as the largest delete
 * and the largest response, do not coincide.
 */
export function worstCaseOf(plan: MemoryPlan, { role, members, mechanism }: Situation): WorstCase {
  const isByzantine = mechanism === 'byzantine';
  const windows = proposalWindowsOf(plan, members, isByzantine);
  const ownWrites = windows.largeBytes + windows.smallBytes;
  const peerLanes = LANES * (members - 1);
  const clientConnections = Math.min(LIMITS.etcdConnections, plan.connectionBytes / COSTS.connection);

  const always = {
    runtime: RUNTIME_BYTES,
    // A request is held as it was read, and as the command made from it. Its later copies are undecided writes.
    requests: 2 * plan.requestBytes,
    responses: plan.responseBytes,
    connections: plan.connectionBytes + Math.ceil(clientConnections * (plan.writeSliceBytes - MIN_SLICE_BYTES)),
    recentEvents: LIMITS.journalBytes,
    peerConnections: peerLanes * COSTS.connection,
    recentMessages: plan.recentMessageBytes,
    deliveries: plan.deliveryBytes,
  };

  // The writes that reach a leader are undecided ones, and a follower sends only its own.
  const ofRole =
    role === 'leader'
      ? {
          sendQueues: Math.min(plan.sendQueueBytes, peerLanes * LIMITS.peerQueueBytes),
          duplicateFilters: plan.duplicateFilterBytes,
          retainedLog: plan.retainedLogBytes,
        }
      : {
          sendQueues: ownWrites,
          inboxes: LANES * plan.inboxBytes,
          fetchedBlobs: mechanism === 'own-state' ? 0 : plan.parallelBlobs * GEOMETRY.bytes,
        };

  const briefAlways = [GARBAGE_BYTES, plan.logSegmentBytes, plan.requestOverheadBytes + 2 * LIMITS.storeRequestBytes];
  const ofMechanism =
    mechanism === 'own-state'
      ? {
          // The writes of other members are part of the state as soon as they arrive.
          undecidedWrites: ownWrites,
          // The plugin holds it as objects, and the host as the records of its disk.
          state: 2 * plan.stateBytes,
          keyWatches: plan.keyWatchBytes,
          // A state transfer holds an encoded and a decoded copy.
          garbageOrBriefHolder: Math.max(...briefAlways, 2 * plan.stateBytes, plan.snapshotUploadBytes),
        }
      : {
          undecidedWrites: members * ownWrites * (isByzantine ? 2 : 1),
          checkpoints: (plan.unwrittenCheckpoints + plan.unconfirmedCheckpoints) * GEOMETRY.bytes,
          indexCaches: plan.blockCacheBytes + plan.pageCacheBytes + plan.prefetchBytes,
          indexBatches: 2 * plan.indexBatchBytes,
          gatheredJson: plan.gatheredJsonBytes,
          // Two snapshots can be sorted at once.
          garbageOrBriefHolder: Math.max(
            ...briefAlways,
            plan.deletionBytes,
            plan.responseKeyBytes,
            2 * 2 * plan.snapshotSortBytes,
          ),
        };

  const holders = Object.fromEntries(Object.entries({ ...always, ...ofRole, ...ofMechanism }));
  return { holders, totalBytes: Object.values(holders).reduce((sum, bytes) => sum + bytes, 0) };
}

/** Returns the most that a member holds in either role. */
export function worstCaseBytes(plan: MemoryPlan, cluster: Omit<Situation, 'role'>): number {
  const roles = ['leader', 'follower'] as const;
  return Math.max(...roles.map((role) => worstCaseOf(plan, { ...cluster, role }).totalBytes));
}
