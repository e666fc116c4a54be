import { ByteWriter, EffectsBuilder, invariant, SortedKeys, WeightTable } from '@hypersync/consensus-kit';
import type {
  DurableImage,
  Epoch,
  Lane,
  MechanismInit,
  Micros,
  NodeId,
  Send,
  StopSign,
  StoreOp,
  Ticket,
  Token,
} from '@hypersync/interface';
import { MECHANISM_FEATURES } from '@hypersync/interface';
import { canServe, quorumsOf, readSettings, type Quorums, type Settings } from './config.ts';
import { encodeMessage, type Message } from './messages.ts';
import type { Collection, Drain, Hint, Operation, Scan, Sealing } from './node-types.ts';
import {
  compareRegisters,
  compareTags,
  isWritten,
  putFences,
  putNumber,
  putRegister,
  putSign,
  restore,
  TRANSFERRED_PREFIX,
  UNWRITTEN,
  writeRegister,
  type OperationId,
  type Register,
  type Tag,
} from './register.ts';
import { RegisterTable } from './register-table.ts';
import { signedValues, type SignedValues } from './signed-values.ts';

/** The write that must be durable before a message is sent: none, the boot record, this step's batch or a token. */
export type Gate = 'none' | 'boot' | 'step' | Token;

/** The complete state of a member. The other modules of this package are functions that update it. */
export interface QuorumNode {
  readonly self: NodeId;
  readonly peers: readonly NodeId[];
  readonly epoch: Epoch;
  readonly settings: Settings;
  readonly quorums: Quorums;
  /** Whether every member understands tombstones and scans. */
  readonly hasDeletes: boolean;
  /** Whether requests for the final registers describe this replica's own. */
  readonly sendsRanges: boolean;
  /** The run number: a durable count of this node's starts, from 1. */
  readonly boot: number;
  readonly signed: SignedValues;
  readonly fx: EffectsBuilder<'register'>;

  now: Micros;
  /** The local replica. A register not yet written in this epoch holds its transferred value, with tag 0. */
  registers: RegisterTable;
  /** The values transferred from the previous epoch. All members have them, so they are never sent. */
  readonly inherited: Map<string, Uint8Array>;
  /** The keys of `registers` in order, and those of them that are deleted. */
  readonly keys: SortedKeys;
  readonly tombstones: Set<string>;
  /** Approximate memory used by `registers`. */
  bytes: number;
  /** Registers whose latest value is not durable yet, with the token of the pending write. */
  volatile: Map<string, Token>;
  /** The last durable value of each register with a pending write. */
  settled: Map<string, Register>;
  /** Persisted upper bound of every `ts` that this node has issued, in any run. */
  ceiling: number;
  /** The ceiling at startup, or the `ts` of a collected tombstone. This node issues only larger timestamps. */
  floor: number;

  /** Per key, the tag of the last write delivered to the application. */
  shown: Map<string, Tag>;

  nextOperation: number;
  /** Open operations, in deadline order. */
  operations: Map<number, Operation>;
  resendAt: Micros;
  scans: Map<number, Scan>;
  /** The writes that each open import still waits for. */
  imports: Map<Ticket, { readonly left: number; readonly hasFailed: boolean }>;

  collection: Collection | null;
  collectAt: Micros;
  drains: Map<NodeId, Drain>;
  /** For each peer, its first operation whose stores still count. */
  fences: Map<NodeId, OperationId>;

  /** Pending hinted repairs, by key. */
  hints: Map<string, Hint>;
  /** Maps the request ID of a hint to its key. */
  hintIds: Map<number, string>;
  /** Peers that have sent a message since the last repair round. */
  heard: Set<NodeId>;
  repairAt: Micros;

  /** Peers considered reachable; see `notePresence`. */
  present: Set<NodeId>;
  /** Whether the reachable peers and this member form a read and a write quorum. */
  hasQuorums: boolean;
  /** When to probe the unreachable peers next, while there is no quorum. */
  helloAt: Micros;

  /** Set once this replica has stopped serving. */
  frozen: StopSign | null;
  sealing: Sealing | null;
  /** Each member's vote to end the epoch; see `recordStopVote`. */
  stopVotes: Map<NodeId, StopSign>;
  /** When to retransmit this member's vote. */
  stopVoteAt: Micros;
  /** Peers that have sent a message since the vote was last sent. */
  awake: Set<NodeId>;
  sealed: boolean;
  /** Pending stop requests, in deadline order. Deadlines apply only while the stop has too few votes. */
  stops: { readonly ticket: Ticket; readonly sign: StopSign; readonly deadline: Micros }[];
  dropped: number;
  /** Writers whose equivocation has already been reported. */
  accused: Set<NodeId>;

  /** The keys that this step has changed. `flush` persists them, and each record whose `Dirty` flag is set. */
  dirty: Set<string>;
  /** The transferred values that this step has dropped. */
  disinherited: string[];
  fencesDirty: boolean;
  /** The token of the latest batch. Each `Token` field below is that of the batch that last wrote its record. */
  lastToken: Token;
  bootDirty: boolean;
  ceilingDirty: boolean;
  stopVoteDirty: boolean;
  frozenDirty: boolean;
  bootToken: Token;
  ceilingToken: Token;
  stopVoteToken: Token;
  frozenToken: Token;
  /** Messages of this step, sent by `flush`. */
  outbox: { readonly to: Send['to']; readonly bytes: Uint8Array; readonly lane: Lane; readonly gate: Gate }[];
}

/** Creates a member from its durable state, and starts a new run. */
export function createNode(init: MechanismInit, image: DurableImage): QuorumNode {
  const restored = restore(image);
  const settings = readSettings(init.config);
  const table = new WeightTable(init.members);
  const quorums = quorumsOf(table, settings);
  const vote = restored.frozen ?? restored.stopVote;
  return {
    self: init.self,
    peers: table.ids.filter((id) => id !== init.self),
    epoch: init.epoch,
    settings,
    quorums,
    hasDeletes: (init.featureVersion ?? 0) >= MECHANISM_FEATURES.stateRequests,
    sendsRanges: (init.featureVersion ?? 0) >= MECHANISM_FEATURES.rangeDigests && settings.faultyStores === 0,
    boot: restored.boot + 1,
    signed: signedValues(init.self, table.ids, init.epoch, settings.faultyStores > 0),
    fx: new EffectsBuilder(),
    now: init.now,
    registers: new RegisterTable(restored.registers),
    inherited: restored.inherited,
    ...indexesOf(restored.registers),
    bytes: bytesOf(restored.registers),
    volatile: new Map(),
    settled: new Map(),
    ceiling: restored.ceiling,
    floor: restored.ceiling,
    shown: new Map(),
    nextOperation: 1,
    operations: new Map(),
    resendAt: init.now,
    scans: new Map(),
    imports: new Map(),
    collection: null,
    collectAt: init.now + settings.repairInterval,
    drains: new Map(),
    fences: new Map(restored.fences),
    hints: new Map(),
    hintIds: new Map(),
    heard: new Set(),
    repairAt: init.now,
    present: new Set(),
    hasQuorums: canServe(quorums, [init.self]),
    helloAt: init.now + settings.retransmit,
    frozen: restored.frozen,
    sealing: null,
    stopVotes: new Map(vote === null ? [] : [[init.self, vote]]),
    stopVoteAt: init.now,
    awake: new Set(),
    sealed: false,
    stops: [],
    dropped: 0,
    accused: new Set(),
    dirty: new Set(),
    disinherited: [],
    fencesDirty: false,
    lastToken: 0,
    bootDirty: true,
    ceilingDirty: false,
    stopVoteDirty: false,
    frozenDirty: false,
    bootToken: 0,
    ceilingToken: 0,
    stopVoteToken: 0,
    frozenToken: 0,
    outbox: [],
  };
}

function indexesOf(registers: ReadonlyMap<string, Register>): Pick<QuorumNode, 'keys' | 'tombstones'> {
  const indexes = { keys: new SortedKeys(), tombstones: new Set<string>() };
  for (const [key, { isDeleted }] of registers) {
    indexes.keys.add(key);
    if (isDeleted === true) indexes.tombstones.add(key);
  }
  return indexes;
}

/** Returns what a key holds according to this register, or undefined if it has no value. */
export function valueOf(node: QuorumNode, key: string, register: Register): Uint8Array | undefined {
  if (register.isDeleted === true) return undefined;
  return isWritten(register) ? register.value : node.inherited.get(key);
}

/** Returns the last durable value of a register. A later one could be lost in a crash and its tag reused. */
export function durableOf(node: QuorumNode, key: string): Register {
  return node.settled.get(key) ?? registerOf(node, key);
}

export function registerOf(node: QuorumNode, key: string): Register {
  return node.registers.get(key) ?? UNWRITTEN;
}

/** Approximate bytes per register for its tag and map entries. */
const KEY_OVERHEAD = 128;

/** Returns what these registers count toward `maxBytes`. */
export function bytesOf(registers: Iterable<readonly [string, Pick<Register, 'value'>]>): number {
  let bytes = 0;
  for (const [key, { value }] of registers) bytes += KEY_OVERHEAD + key.length + value.length;
  return bytes;
}

/**
 * Whether this replica has capacity for a value of `size` bytes under the key. A value that does not grow always fits.
 */
export function hasCapacity(node: QuorumNode, key: string, size: number): boolean {
  const { maxKeys, maxBytes } = node.settings;
  const held = node.registers.get(key);
  if (held !== undefined && size <= held.value.length) return true;
  const more = held === undefined ? KEY_OVERHEAD + key.length + size : size - held.value.length;
  return (held !== undefined || node.registers.size < maxKeys) && node.bytes + more <= maxBytes;
}

/** Stores a register if it is newer than the local one, so that tags never decrease. */
export function adopt(node: QuorumNode, key: string, register: Register): void {
  const held = registerOf(node, key);
  const order = compareRegisters(register, held);
  if (order !== 0 && compareTags(register.tag, held.tag) === 0) reportEquivocation(node, key, register, held);
  if (order <= 0) return;
  node.bytes += node.registers.has(key) ? 0 : KEY_OVERHEAD + key.length;
  node.bytes += register.value.length - registerOf(node, key).value.length;
  if (isDurable(node, key)) node.settled.set(key, registerOf(node, key));
  invariant(compareTags(register.tag, held.tag) >= 0, 'the tag of a register never falls', {
    from: held.tag.ts,
    to: register.tag.ts,
  });
  if (held === UNWRITTEN) node.keys.add(key);
  if (register.isDeleted === true) node.tombstones.add(key);
  else node.tombstones.delete(key);
  node.registers.set(key, register);
  node.dirty.add(key);
}

/** Drops a tombstone that no older value can follow any more. */
export function forget(node: QuorumNode, key: string): void {
  node.bytes -= KEY_OVERHEAD + key.length;
  for (const index of [node.registers, node.keys, node.tombstones, node.shown]) index.delete(key);
  node.settled.set(key, UNWRITTEN);
  node.dirty.add(key);
}

/** Reports a writer that signed two values with one tag, once per writer. */
function reportEquivocation(node: QuorumNode, key: string, ...registers: readonly [Register, Register]): void {
  const { writer: culprit } = registers[0].tag;
  if (node.settings.faultyStores === 0 || node.accused.has(culprit)) return;
  node.accused.add(culprit);
  const proof = new ByteWriter().string(key);
  for (const register of registers) writeRegister(proof, register);
  node.fx.evidence({ culprit, kind: 'two-values-under-one-tag', provable: true, proof: proof.finish() });
}

/** Returns the gate for a reply about a register, which must be durable before others rely on it. */
export function gateOf(node: QuorumNode, key: string): Gate {
  return node.dirty.has(key) ? 'step' : (node.volatile.get(key) ?? 'none');
}

/** Returns the gate for a message that depends on everything that this node has written. */
export function gateOfAll(node: QuorumNode): Gate {
  const isWriting = node.dirty.size > 0 || node.bootDirty || node.ceilingDirty || node.fencesDirty;
  return isWriting ? 'step' : node.lastToken;
}

/** Queues a message, which leaves once the write that `gate` names is durable. */
export function send(node: QuorumNode, to: Send['to'], message: Message, gate: Gate, lane: Lane = 'control'): void {
  node.outbox.push({ to, bytes: encodeMessage(node.epoch, message), lane, gate });
}

/** Persists this step's changes as one atomic batch, and sends the outbox, each message after its gate. */
export function flush(node: QuorumNode): void {
  const writes: StoreOp[] = [];
  if (node.bootDirty) writes.push(putNumber('boot', node.boot));
  if (node.ceilingDirty) writes.push(putNumber('ceiling', node.ceiling));
  if (node.frozenDirty) writes.push(putSign('frozen', node.frozen!));
  else if (node.stopVoteDirty && node.frozen === null) writes.push(putSign('claim', node.stopVotes.get(node.self)!));
  for (const key of node.dirty) writes.push(putRegister(key, registerOf(node, key)));
  for (const key of node.disinherited.splice(0)) writes.push({ op: 'delete', key: TRANSFERRED_PREFIX + key });
  if (node.fencesDirty) writes.push(putFences([...node.fences]));
  let token = 0;
  if (writes.length > 0) {
    token = node.fx.persist(writes);
    node.lastToken = token;
    if (node.bootDirty) node.bootToken = token;
    if (node.ceilingDirty) node.ceilingToken = token;
    if (node.stopVoteDirty) node.stopVoteToken = token;
    if (node.frozenDirty) node.frozenToken = token;
    for (const key of node.dirty) node.volatile.set(key, token);
    node.bootDirty = node.ceilingDirty = node.stopVoteDirty = node.frozenDirty = node.fencesDirty = false;
    node.dirty.clear();
  }
  const tokens = { none: 0, boot: node.bootToken, step: token };
  for (const { to, bytes, lane, gate } of node.outbox) {
    const needed = typeof gate === 'string' ? tokens[gate] : gate;
    node.fx.send(to, bytes, { lane, after: needed });
  }
  node.outbox = [];
}

export function onDurable(node: QuorumNode, token: Token): void {
  node.fx.noteDurable(token);
  for (const [key, pending] of node.volatile) {
    if (pending > node.fx.durable) continue;
    node.volatile.delete(key);
    if (!node.dirty.has(key)) node.settled.delete(key);
  }
}

export function isDurable(node: QuorumNode, key: string): boolean {
  return !node.dirty.has(key) && !node.volatile.has(key);
}

/** Returns the gate for sending a new tag, whose reservation must be durable first. */
export function writeGate(node: QuorumNode): Gate {
  return node.ceilingDirty ? 'step' : Math.max(node.ceilingToken, node.bootToken);
}
