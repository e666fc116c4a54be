import { ByteReader, ByteWriter, hashKey, type WeightTable } from '@hypersync/consensus-kit';
import type { NodeId } from '@hypersync/interface';
import { makeCheckpoint, type Checkpoint } from './attestation.ts';
import type { Stakes } from './schedule.ts';
import { readParticipation, writeParticipation, type Participation } from './participation.ts';

/** The parameters of the state transition function. */
export interface Rules {
  /** All members and their stakes, including those that are not validating. */
  readonly table: WeightTable;
  /** The genesis root. */
  readonly genesis: Uint8Array;
  readonly slotsPerEpoch: number;
  readonly leakAfterEpochs: number;
  /**
   * `capped` derives weights from stake, reputation and uptime, with a cap. `stake` uses stake alone, as in the paper.
   */
  readonly weighting: 'capped' | 'stake';
  readonly activationDelayEpochs: number;
  readonly exitDelayEpochs: number;
  /** Whether weights change by dynasties. Before feature version 6, they may change in any staking epoch. */
  readonly hasDynasties: boolean;
  /** Whether the verdicts hold their evidence, so that a validator that installs a snapshot has it too. */
  readonly keepsProofs: boolean;
  /**
   * Caches the last result of `advance` per state, because the head's state in the current slot is needed repeatedly.
   */
  readonly memo: WeakMap<ChainState, ChainState>;
}

/** A member's latest on-chain request. A member without one is validating. */
export interface RegistryEntry {
  readonly sequence: number;
  /** Slot of the block that contains it. */
  readonly slot: number;
  /** The first staking epoch in which it may take effect; null while it is queued. */
  readonly due: number | null;
}

/** Each member's latest exit or activation request on this branch. */
export type Registry = ReadonlyMap<NodeId, RegistryEntry>;

/** Stake units per unit of weight. The inactivity leak removes one per staking epoch. */
export const STAKE_UNITS = 16;

/** Each validator's weight before the inactivity leak. A slashed validator has 0, and an exited one is omitted. */
export type Weights = ReadonlyMap<NodeId, number>;

/**
 * A run of staking epochs with the same weights, in which a link needs a supermajority of both the forward and the rear
 * set, as in Casper FFG. It ends once one of its own checkpoints is finalized on the branch.
 *
 * That checkpoint's chain fixes the forward set, which becomes the next rear set. Every branch that justifies a later
 * checkpoint descends from it, whether or not that branch holds the finalizing votes. Two such branches are therefore
 * at most one dynasty apart and have one set in common, in which their supermajorities overlap by more than a third.
 */
export interface Dynasty {
  /** The staking epoch in which it began. */
  readonly epoch: number;
  readonly forward: Weights;
  /** The forward set of the previous dynasty. */
  readonly rear: Weights;
}

/** A checkpoint of this branch, with its block's slot and the validators' participation at that block. */
export interface Anchor extends Checkpoint {
  readonly slot: number;
  readonly participation: Participation;
}

/** A checkpoint that was finalized on this branch. */
export interface FinalizedCheckpoint extends Checkpoint {
  readonly slot: number;
}

/** A member's offense, and the slot of the block that contains the evidence. */
export interface Verdict {
  readonly offence: string;
  readonly slot: number;
  /** Present if the rules keep proofs. */
  readonly evidence?: Uint8Array;
}

/**
 * Number of finalized checkpoints remembered. A snapshot can be checked against a trusted checkpoint only if it is
 * among them.
 */
export const FINALIZED_HISTORY = 32;

/** The immutable state of one branch after a block, possibly advanced to a later staking epoch. */
export interface ChainState {
  /** Slot of the latest block. */
  readonly slot: number;
  readonly root: Uint8Array;
  readonly key: string;
  readonly epoch: number;
  /** Whether the current staking epoch has a block on this branch. Idle epochs do not count as inactivity. */
  readonly active: boolean;
  readonly previousActive: boolean;
  readonly seed: Uint8Array;
  /** The current staking epoch's checkpoint. `previous` is that of the previous epoch. */
  readonly current: Anchor;
  readonly previous: Anchor;
  /**
   * Validators with an included attestation for the current checkpoint and the correct source. Likewise
   * `previousVotes`.
   */
  readonly currentVotes: ReadonlySet<NodeId>;
  readonly previousVotes: ReadonlySet<NodeId>;
  readonly justified: Anchor;
  readonly previousJustified: Anchor;
  readonly finalized: Anchor;
  /** Whether the checkpoints of the last four staking epochs are justified, newest first. */
  readonly justifiedBits: readonly [boolean, boolean, boolean, boolean];
  /** Members that the chain has evidence against. */
  readonly slashed: ReadonlyMap<NodeId, Verdict>;
  /** Null unless the rules have dynasties. */
  readonly dynasty: Dynasty | null;
  /** The forward set's stakes in this staking epoch, after the leak. They determine the duties and the fork choice. */
  readonly stakes: Stakes;
  /** Number of consecutive active staking epochs in which finality did not advance. */
  readonly stalled: number;
  /** Leaked stake units per unit of weight, from 0 to `STAKE_UNITS`. */
  readonly leaked: ReadonlyMap<NodeId, number>;
  /**
   * The validators' participation record up to the last scored staking epoch. It affects weights only once it is
   * finalized.
   */
  readonly participation: Participation;
  /** Exit and activation requests. */
  readonly registry: Registry;
  /** The most recent finalized checkpoints, oldest first. */
  readonly finalizedHistory: readonly FinalizedCheckpoint[];
}

export function makeAnchor(epoch: number, root: Uint8Array, slot: number, participation: Participation): Anchor {
  return { ...makeCheckpoint(epoch, root), slot, participation };
}

export function totalStake(stakes: Stakes): number {
  let total = 0;
  for (const stake of stakes.values()) total += stake;
  return total;
}

/** Returns the total stake of these validators. `ids` must not repeat a validator. */
export function stakeOf(stakes: Stakes, ids: Iterable<NodeId>): number {
  let sum = 0;
  for (const id of ids) sum += stakes.get(id) ?? 0;
  return sum;
}

/** Converts weights to stakes, and deducts what has leaked. */
export function stakesOf(weights: Weights, leaked: ChainState['leaked']): Stakes {
  return new Map(weights.entries().map(([id, weight]) => [id, weight * (STAKE_UNITS - (leaked.get(id) ?? 0))]));
}

/** Returns the stakes of each validator set in which a link needs a supermajority. */
export function votingSets({ stakes, dynasty, leaked }: ChainState): readonly Stakes[] {
  return dynasty === null ? [stakes] : [stakes, stakesOf(dynasty.rear, leaked)];
}

/**
 * Returns whether `ids` hold strictly more than 2/3 of each voting set. Sums stay below 2^44, so products are exact.
 */
export function isSupermajority(state: ChainState, ids: ReadonlySet<NodeId>): boolean {
  return votingSets(state).every((stakes) => 3 * stakeOf(stakes, ids) > 2 * totalStake(stakes));
}

const MAX_OFFENCE = 64;

const byId = <V>([a]: readonly [NodeId, V], [b]: readonly [NodeId, V]): number => (a < b ? -1 : 1);

/** Returns the canonical encoding, whose digest validators sign as part of a snapshot. */
export function encodeChainState(state: ChainState, table: WeightTable): Uint8Array {
  const writer = new ByteWriter(1024);
  writer
    .varint(state.slot + 1)
    .raw(state.root)
    .varint(state.epoch)
    .bool(state.active)
    .bool(state.previousActive)
    .raw(state.seed);
  const { current, previous, justified, previousJustified, finalized } = state;
  for (const anchor of [current, previous, justified, previousJustified, finalized]) {
    writeCheckpoint(writer, anchor);
    writeParticipation(writer, anchor.participation, table);
  }
  writer.varint(state.stalled);
  for (const bit of state.justifiedBits) writer.bool(bit);
  for (const votes of [state.currentVotes, state.previousVotes]) {
    writer.list([...votes].sort(), (w, id) => void w.string(id));
  }
  const verdicts = [...state.slashed].sort(byId);
  writer.list(verdicts, (w, [id, { offence, slot, evidence }]) => {
    w.string(id).string(offence).varint(slot);
    if (evidence !== undefined) w.bytes(evidence);
  });
  for (const amounts of [state.stakes, state.leaked]) writeAmounts(writer, amounts);
  writeParticipation(writer, state.participation, table);
  const entries = [...state.registry].sort(([a], [b]) => (a < b ? -1 : 1));
  writer.list(entries, (w, [id, { sequence, slot: at, due }]) => {
    w.string(id).varint(sequence).varint(at);
    w.varint(due === null ? 0 : due + 1);
  });
  writer.list(state.finalizedHistory, writeCheckpoint);
  if (state.dynasty !== null) {
    writer.varint(state.dynasty.epoch);
    for (const weights of [state.dynasty.forward, state.dynasty.rear]) writeAmounts(writer, weights);
  }
  return writer.finish();
}

function writeAmounts(writer: ByteWriter, amounts: ReadonlyMap<NodeId, number>): void {
  writer.list([...amounts].sort(byId), (w, [id, value]) => void w.string(id).varint(value));
}

function writeCheckpoint(writer: ByteWriter, { epoch, root, slot }: FinalizedCheckpoint): void {
  writer
    .varint(epoch)
    .raw(root)
    .varint(slot + 1);
}

function readCheckpoint(reader: ByteReader): FinalizedCheckpoint {
  return { ...makeCheckpoint(reader.varint(), reader.raw(32)), slot: reader.varint() - 1 };
}

/** Decodes a chain state, or returns null if the bytes are malformed. Its size is bounded by the member count. */
export function decodeChainState(bytes: Uint8Array, { table, hasDynasties, keepsProofs }: Rules): ChainState | null {
  const reader = new ByteReader(bytes);
  const slot = reader.varint() - 1;
  const root = reader.raw(32);
  const epoch = reader.varint();
  const [active, previousActive] = [reader.bool(), reader.bool()];
  const seed = reader.raw(32);
  const anchor = (): Anchor => ({ ...readCheckpoint(reader), participation: readParticipation(reader, table) });
  const [current, previous, justified] = [anchor(), anchor(), anchor()];
  const [previousJustified, finalized] = [anchor(), anchor()];
  const stalled = reader.varint();
  const justifiedBits = [reader.bool(), reader.bool(), reader.bool(), reader.bool()] as const;
  const votes = (): Set<NodeId> => new Set(reader.list(table.size, (r) => memberId(r, table)));
  const [currentVotes, previousVotes] = [votes(), votes()];
  const amounts = (): Map<NodeId, number> =>
    new Map(reader.list(table.size, (r) => [memberId(r, table), r.varint()] as const));
  const verdict = (r: ByteReader): Verdict => ({
    offence: r.string(MAX_OFFENCE),
    slot: r.varint(),
    ...(keepsProofs && { evidence: r.bytes(bytes.length) }),
  });
  const slashed = new Map(reader.list(table.size, (r) => [memberId(r, table), verdict(r)] as const));
  const [stakes, leaked] = [amounts(), amounts()];
  const participation = readParticipation(reader, table);
  const registry = new Map(reader.list(table.size, (r) => [memberId(r, table), readEntry(r)] as const));
  const finalizedHistory = reader.list(FINALIZED_HISTORY, readCheckpoint);
  const dynasty = hasDynasties ? { epoch: reader.varint(), forward: amounts(), rear: amounts() } : null;
  if (!reader.done()) return null;
  return {
    slot,
    root,
    key: hashKey(root),
    epoch,
    active,
    previousActive,
    seed,
    current,
    previous,
    currentVotes,
    previousVotes,
    justified,
    previousJustified,
    finalized,
    justifiedBits,
    slashed,
    dynasty,
    stakes,
    stalled,
    leaked,
    participation,
    registry,
    finalizedHistory,
  };
}

function readEntry(reader: ByteReader): RegistryEntry {
  const [sequence, slot, due] = [reader.varint(), reader.varint(), reader.varint()];
  return { sequence, slot, due: due === 0 ? null : due - 1 };
}

function memberId(reader: ByteReader, table: WeightTable): NodeId {
  const id = reader.string(64);
  if (!table.has(id)) reader.fail();
  return id;
}
