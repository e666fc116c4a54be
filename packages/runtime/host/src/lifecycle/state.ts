/** @file The states of a node's lifecycle and the transitions between them. README.md has the diagram. */
import { invariant, type HyperSyncError } from '@hypersync/base';
import type { Descriptor, NodeId, Status } from '@hypersync/interface';
import type { PeerState } from '@hypersync/network';
import type { RememberedCluster } from '../datadir/cluster-file.ts';
import type { StoredExclusion } from '../datadir/exclusion-file.ts';
import type { SeenStorageIds, StoredIdentity } from '../datadir/storage-ids.ts';
import type { Epoch } from '../epoch/epoch.ts';
import type { Effect } from './effects.ts';
import type { Peer } from './peer.ts';
import type { IdentitySettings } from './settings.ts';

/**
 * What a node is doing. A phase with `from` has interrupted that other phase, which still decides whether the node
 * votes.
 */
export type Phase =
  /** The node is reading its data directory, and has no connections yet. */
  | { readonly kind: 'starting' }
  /** The node has the first epoch from its configuration, and finds out whether that cluster exists. */
  | { readonly kind: 'founding' }
  /** The node may vote in the first epoch, and is storing that fact. */
  | { readonly kind: 'registering' }
  /** The node exchanges mechanism messages, and serves clients. */
  | { readonly kind: 'voting' }
  /**
   * The cluster file is ahead of the data directory. The node changes nothing until a peer confirms the later epoch.
   */
  | { readonly kind: 'old-copy' }
  /** The node has lost votes that it has cast, and checks its log for writes that only it has. */
  | { readonly kind: 'withdrawing'; readonly isInspecting: boolean }
  /** The node has never voted with its storage ID, and waits for an epoch that names the ID. */
  | { readonly kind: 'awaiting-admission' }
  /** The node has lost votes that it has cast, and cannot take a new storage ID. An operator must step in. */
  | { readonly kind: 'outdated'; readonly error: HyperSyncError }
  /** The node is entering a later epoch. After the step `storing`, it never returns to an earlier epoch. */
  | { readonly kind: 'switching'; readonly to: number; readonly step: SwitchStep; readonly from: Phase }
  /** The cluster has begun an epoch without the node, which is storing its removal. */
  | { readonly kind: 'leaving'; readonly error: HyperSyncError; readonly from: Phase }
  /**
   * The node serves no clients. A removed member still votes, because slower members may need its vote to end the
   * epoch.
   */
  | { readonly kind: 'excluded'; readonly cause: ExclusionCause; readonly error: HyperSyncError; readonly from: Phase }
  /** The node has broken an invariant. All it still does is tell its peers that its mechanism is not running. */
  | { readonly kind: 'failed'; readonly error: HyperSyncError; readonly from: Phase }
  | { readonly kind: 'stopped'; readonly error: HyperSyncError; readonly from: Phase };

type SwitchStep = 'storing' | 'loading' | 'failed';

/** A `presumed` removal is inferred from refusals that name no epoch. It ends when a peer accepts the node. */
export type ExclusionCause = 'removed' | 'refused' | 'presumed' | 'superseded';

const OUT = ['switching', 'leaving', 'excluded'] as const;

/** The phases that can follow each phase. `failed` and `stopped` can follow all others, and are left out. */
export const TRANSITIONS: Readonly<Record<Phase['kind'], readonly Phase['kind'][]>> = {
  starting: ['founding', 'voting', 'old-copy', 'awaiting-admission', 'outdated'],
  founding: ['registering', 'withdrawing', ...OUT],
  registering: ['voting', 'withdrawing', ...OUT],
  voting: ['withdrawing', ...OUT],
  'old-copy': ['withdrawing'],
  withdrawing: ['withdrawing', 'awaiting-admission', 'outdated'],
  'awaiting-admission': OUT,
  outdated: OUT,
  switching: ['founding', 'registering', 'voting', 'withdrawing', 'awaiting-admission', 'outdated', ...OUT],
  leaving: ['excluded'],
  excluded: ['founding', 'registering', 'voting', 'withdrawing', 'awaiting-admission', 'switching', 'leaving'],
  failed: [],
  stopped: [],
};

/** What stays the same while the node's process runs. */
export interface Setup {
  readonly self: NodeId;
  /** Where the peers reach the node, as far as its configuration tells. */
  readonly address?: string | undefined;
  /** Distinguishes this process from others with the same name. */
  readonly process: string;
  /** The first epoch according to the configuration. */
  readonly configured: Epoch;
  readonly configuredPeers: readonly NodeId[];
  /** Whether a node without data waits to be added, instead of starting `configured`. */
  readonly joins: boolean;
  /** Null for a node whose data ends with its process. Such a node neither founds a cluster nor rejoins one. */
  readonly identity: IdentitySettings | null;
  readonly descriptorOf: (mechanism: string) => Descriptor;
  readonly defaultsOf: (mechanism: string) => Epoch['config'];
}

/** The epoch whose mechanism the node has loaded. */
export interface LoadedEpoch {
  readonly record: Epoch;
  readonly descriptor: Descriptor;
  /** The digest of `record`, which is the same on every member, and that of the whole genesis. */
  readonly recordDigest: string;
  readonly digest: string;
  /** Whether the genesis holds a checkpoint or a snapshot, which must be the same on every member. */
  readonly hasCheckpoint: boolean;
  /** The epoch in which the node's write-ahead log began. */
  readonly logEpoch: number;
  /** Whether that log had records when this process opened it. */
  readonly hasRecords: boolean;
  /** Whether a node is a member or has been one, as far as the genesis tells. */
  readonly hasBeenMember: (id: NodeId) => boolean;
}

/** What the node keeps across restarts, apart from its epochs. */
export interface Memory {
  readonly identity: StoredIdentity;
  /** The content of the cluster file. */
  readonly cluster: RememberedCluster | null;
  readonly exclusion: StoredExclusion | null;
}

/** The state of the connection to a peer. */
export type Link = Pick<PeerState, 'id' | 'connected' | 'problem'>;

/** What the runner observes at the time of an event. */
export interface Facts {
  /** Monotonic time, in ms. */
  readonly now: number;
  readonly links: readonly Link[];
  /** The peers that are linked only because they may be added. */
  readonly prospective: readonly NodeId[];
  /** The members of whose state the node has fetched a copy, before it is added. */
  readonly copySources: readonly NodeId[];
  /** Whether the peers can count on the mechanism. */
  readonly isRunning: boolean;
  /** Whether the member still lacks writes that its peers had when it was admitted. */
  readonly lacksWrites: boolean;
  /** The members that this node cannot count on, if its epoch runs in rounds. */
  readonly unreached: readonly NodeId[];
  /** Whether the member takes no more writes in its epoch, because it has sealed it or handed its writes over. */
  readonly isEnding: boolean;
  /** Whether the member has applied no decision. */
  readonly isUnused: boolean;
  /** Whether a write sent to this node can commit. */
  readonly isReady: boolean;
  readonly status: Status | null;
}

/** The progress of this process as a founder. Its vote is in {@link Memory}. */
export interface Founding {
  readonly beganAt: number | null;
  readonly votedAt: number;
  /** Whether the node has finished asking: every peer has answered or is down, or the time is up. */
  readonly hasAsked: boolean;
  /** Whether this process has voted before it heard of a founded cluster. */
  readonly isWitness: boolean;
  /** Whether the node is replacing its first epoch with that of its peers. It does not vote on the ID meanwhile. */
  readonly isAdopting: boolean;
  /** Whether this process has learned the cluster's ID. */
  readonly isDone: boolean;
}

/** The genesis that the node is downloading or has downloaded. */
export interface Download {
  readonly digest: string;
  /** When to download it again, because it could not be used; otherwise null. */
  readonly retryAt: number | null;
  readonly attempts: number;
}

/** The whole state of the lifecycle. It is plain data, which `step` never changes in place. */
export interface Lifecycle {
  readonly setup: Setup;
  readonly facts: Facts;
  readonly phase: Phase;
  readonly epoch: LoadedEpoch | null;
  /**
   * `memory` is what should be durable, and `saved` is what is durable. `isSaving` is set while the runner stores
   * `memory`.
   */
  readonly memory: Memory;
  readonly saved: Memory;
  readonly isSaving: boolean;
  readonly seen: SeenStorageIds;
  readonly peers: ReadonlyMap<NodeId, Peer>;
  readonly founding: Founding;
  /** The signature with which the node proves a storage ID. It is null while the runner computes it. */
  readonly proof: { readonly storageId: string; readonly signature: string | null } | null;
  readonly download: Download | null;
  /** The epoch whose record gives this node's name to a node with another signing key; otherwise null. */
  readonly replacedIn: number | null;
  /** Until when a restarted member may wait for its peers' epochs; null once it has stopped asking. */
  readonly asksUntil: number | null;
  /** Since when the node sends no votes because a peer has refused it as a duplicate; otherwise null. */
  readonly contestedSince: number | null;
  /** When a peer last connected. */
  readonly connectedAt: number;
  /** When each alarm last held, and when the present reason for waiting is due in the log. */
  readonly alarmsSeenAt: ReadonlyMap<string, number>;
  readonly waiting: { readonly message: string | null; readonly dueAt: number };
}

/** The next state while a step builds it. Its fields are replaced, and their values stay unchanged. */
export type Draft = { -readonly [Field in keyof Lifecycle]: Lifecycle[Field] } & {
  readonly effects: Effect[];
  /** Returns 16 random bytes. */
  readonly randomId: () => Uint8Array;
};

/** Returns the state of a node that has not read its data directory yet. */
export function initialState(setup: Setup, memory: Memory, seen: SeenStorageIds): Lifecycle {
  const mechanism = { isRunning: false, isEnding: false, isUnused: true, status: null };
  const health = { isReady: false, lacksWrites: false, unreached: [] };
  return {
    setup,
    facts: { now: 0, links: [], prospective: [], copySources: [], ...mechanism, ...health },
    phase: { kind: 'starting' },
    epoch: null,
    memory,
    saved: memory,
    isSaving: false,
    seen,
    peers: new Map(),
    founding: { beganAt: null, votedAt: 0, hasAsked: false, isWitness: false, isAdopting: false, isDone: false },
    proof: null,
    download: null,
    replacedIn: null,
    asksUntil: null,
    contestedSince: null,
    connectedAt: Number.NEGATIVE_INFINITY,
    alarmsSeenAt: new Map(),
    waiting: { message: null, dueAt: 0 },
  };
}

/** Changes the node's phase, and asserts that `TRANSITIONS` allows the change. */
export function moveTo(node: Draft, next: Phase): void {
  const { kind } = node.phase;
  const isEnd = next.kind === 'stopped' ? kind !== 'stopped' : next.kind === 'failed' && !hasEnded(node);
  invariant(isEnd || TRANSITIONS[kind].includes(next.kind), `the phase ${next.kind} can follow ${kind}`);
  node.phase = next;
}

/** Whether the node has failed or has been stopped. */
export function hasEnded({ phase }: Lifecycle): boolean {
  return phase.kind === 'failed' || phase.kind === 'stopped';
}

/** Returns the phase that the present one has interrupted, or the present one if it has interrupted none. */
export function basePhase({ phase }: Pick<Lifecycle, 'phase'>): Phase {
  return 'from' in phase ? basePhase({ phase: phase.from }) : phase;
}

/** Whether the node may send and accept mechanism messages. */
export function votes(node: Lifecycle): boolean {
  return basePhase(node).kind === 'voting';
}

/** Whether the node serves clients, or did so until it ended. */
export function hasServed(phase: Phase): boolean {
  return 'from' in phase && phase.kind !== 'excluded' ? hasServed(phase.from) : phase.kind === 'voting';
}

export function updateMemory(node: Draft, change: Partial<Memory>): void {
  node.memory = { ...node.memory, ...change };
}

export function updateFounding(node: Draft, change: Partial<Founding>): void {
  node.founding = { ...node.founding, ...change };
}

export function updateIdentity(node: Draft, change: Partial<StoredIdentity>): void {
  updateMemory(node, { identity: { ...node.memory.identity, ...change } });
}

/** Whether all of the node's memory is durable. */
export function isSaved({ memory, saved }: Lifecycle): boolean {
  return memory.identity === saved.identity && memory.cluster === saved.cluster && memory.exclusion === saved.exclusion;
}

/** Checks what must hold after every step. */
export function checkInvariants(node: Lifecycle): void {
  const { epoch, memory, saved, phase } = node;
  if (phase.kind === 'voting') {
    invariant(epoch !== null, 'a node votes only in an epoch');
    invariant(memory.identity.lostIn < epoch.logEpoch, 'a node votes only with a log that it has not lost');
    invariant(memory.identity.storageId === saved.identity.storageId, 'a node votes with a durable storage ID');
  }
  if (phase.kind === 'switching')
    invariant(phase.to > (epoch?.record.number ?? 0), 'a node switches only to a later epoch');
}
