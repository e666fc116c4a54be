/** @file Proposals and reads on one node, from the call to its result. */
import { isUint8Array } from 'node:util/types';
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import type { OptionRules } from '@hypersync/base/options';
import {
  afterIn,
  NO_SESSION_ID,
  type NodeId,
  type Op,
  type Outcome,
  type Position,
  type ReadLevel,
  type SessionToken,
  type StateRequest,
  type VersionVector,
} from '@hypersync/interface';
import { assertValidKey, encodePlainCommand, hasFeature, type ReceiptKind, type Sibling } from '@hypersync/kv-model';
import { withDeadline } from '@hypersync/network';
import {
  Application,
  encodeCommand,
  isCommand,
  KeyValue,
  readable,
  resultGone,
  resultOf,
  Store,
  throwIfRefused,
  toLevel,
  toOp,
  UNCHANGED,
  wasDecided,
  wasEvictedEarly,
  type Command,
  type OperationId,
  type Proposal,
} from '@hypersync/state';
import type { OutcomeListener } from '../driver/outcome-listener.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { inlineQuotaOf, namesApplication, requireApplicationRecords, storeSettingsOf } from '../epoch/features.ts';
import { CheckpointSnapshots } from '../member/checkpoint-snapshots.ts';
import { isKeyed } from '../plugins/requests.ts';
import type { NodeStats } from '../telemetry/node-stats.ts';
import { ClientOperation } from './client-operation.ts';
import type { RequestTarget, RetryableRequest, Success } from './retry.ts';
import type { LowestCapacities, MemberCapacity } from './member-limits.ts';
import { stateExceedsMemory, UNMEASURED, type StateMemory } from './state-memory.ts';
import { isDelete, sizeOfProposal } from './write-sizes.ts';

/** The options that every request to a node accepts. */
export interface CallOptions {
  /**
   * Timeout for the call, including retries, in ms. The default follows from the node's retry policy, and is 10,000
   * without one, or 60,000 under proof-of-stake. The default does not count the time in which messages are crossing a
   * slow link.
   */
  readonly timeoutMs?: number;
  /**
   * The client's session token, which says what it has read and written on any node. Under causal consistency, this
   * node catches up to it first.
   */
  readonly after?: SessionToken;
  /** The client's W3C Trace Context header, if any. */
  readonly traceparent?: string;
  /** The client's W3C `tracestate` header, if any. */
  readonly tracestate?: string;
  /**
   * @internal Reauthorizes the request before it is repeated in a later epoch, which may have another access policy. If
   * the function throws, the call fails with that error and has had no effect. The option's name is released.
   */
  readonly readmit?: (() => void) | undefined;
}

export const CALL_OPTIONS: OptionRules<CallOptions> = {
  timeoutMs: 'number?',
  after: 'object?',
  traceparent: 'string?',
  tracestate: 'string?',
  readmit: 'function?',
};

/** The options of a write. */
export interface ProposeOptions extends CallOptions {
  /**
   * Identifies the operation for deduplication: retries with the same ID and sequence number take effect once. Sequence
   * numbers must increase, and a session may have at most 16 operations in flight.
   */
  readonly session?: { readonly id: number; readonly sequence: number };
  /**
   * Marks a retry, and gives the time since the first attempt in ms. That attempt may have taken effect, possibly
   * through another node. If a duplicate could not be detected, the call fails with HS-2058.
   */
  readonly repeats?: number;
  /**
   * Demands a receipt that contains the request. The call fails with HS-2019, and has no effect, unless the cluster
   * issues receipts. `multi-signed` adds ML-DSA signatures.
   */
  readonly receipt?: ReceiptKind | undefined;
}

export const PROPOSE_OPTIONS: OptionRules<ProposeOptions> = {
  session: 'object?',
  repeats: 'number?',
  receipt: [true, 'multi-signed', undefined],
  ...CALL_OPTIONS,
};

/** An applied operation whose client waits for a receipt. */
export interface ReceiptRequest {
  readonly operation: OperationId;
  /** The encoded request, if the receipt is to contain it. */
  readonly request: Uint8Array | null;
  readonly isMultiSigned: boolean;
  /** The deadline, in `performance.now()` time. */
  readonly until: number;
}

/** A receipt, with the member of the epoch in which it was signed. */
export interface IssuedReceipt {
  readonly member: EpochMember;
  readonly bytes: Uint8Array;
}

/** The options of a read. */
export interface ReadOptions extends CallOptions {
  /** The consistency level. The default is the mechanism's strongest. */
  readonly level?: ReadLevel;
  /** @internal Under total order, only waits until the node has applied what the read must see, and gets no values. */
  readonly isBarrier?: boolean;
}

/** The mechanism decides which levels exist. */
export const READ_OPTIONS: OptionRules<ReadOptions> = { level: 'string?', isBarrier: 'boolean?', ...CALL_OPTIONS };

/** The result of a proposal that is committed under the mechanism's guarantee. */
export interface Committed {
  readonly position: Position;
  /** The node that answered. */
  readonly node: NodeId;
  /** The number of attempts. Retries use the same session and sequence number, so the operation took effect once. */
  readonly attempts: number;
  /** The state machine's result; null if there is no state machine or it returned nothing. */
  readonly answer: Uint8Array | null;
  /** Under a Byzantine mechanism, the receipt of the write. Otherwise the mechanism's own proof, which may be empty. */
  readonly certificate: Uint8Array;
  /**
   * After a failed comparison, what the key held when this node answered; null if it had no value. That includes any
   * write that the node applied together with the comparison.
   */
  readonly current?: Uint8Array | null | undefined;
}

/** The result of a read. */
export interface ReadAnswer {
  /** The key's values: none if it does not exist, and several if the mechanism keeps concurrent writes as siblings. */
  readonly values: readonly Uint8Array[];
  /** Present if `values` holds a replicated data type in its binary encoding: the values as text or JSON. */
  readonly typed?: readonly Sibling[];
  readonly position: Position;
  readonly node: NodeId;
}

/** Receives a call's result. Exactly one method is called, once. It must not throw or call the node. */
export interface Caller<T> {
  resolve(value: T): void;
  reject(error: unknown): void;
}

/** The state shared by all calls on a node. */
export interface CallContext extends RequestTarget {
  /** Default timeout for a call, in ms. */
  readonly timeoutMs: number;
  readonly record: NodeStats;
  readonly receipts: { readonly mlDsa: object | null; issue(request: ReceiptRequest): Promise<IssuedReceipt | null> };
  readonly capacities: () => LowestCapacities;
  readonly stateMemory: StateMemory;
  /** Returns what an answer must wait for, if the node's state is in doubt. `decision` is null for a read. */
  readonly confirm?: (member: EpochMember, decision: number | null) => Promise<void> | null;
}

/** The outcome when the client has seen a later epoch. It is retryable because this node will catch up. */
export const BEHIND: Outcome = { kind: 'rejected', reason: 'superseded', retryable: true, hint: null };

const LARGE_WRITE_BYTES = 4096;
const NO_CERTIFICATE = new Uint8Array();

/** A command for the built-in store. Only a node makes one, so a client cannot pass off a value as a command. */
export class CommandOp {
  readonly kind = 'append';
  readonly value: Uint8Array;
  /** What the client has asked for. It differs from the command if that joins the parts of a large request. */
  readonly request: Command;
  /** Whether the command stands for a proposal, which gets a receipt without asking for it. */
  readonly isProposal: boolean;

  constructor(command: Command, joined?: Pick<CommandOp, 'request' | 'isProposal'>) {
    this.value = encodeCommand(command);
    this.request = joined?.request ?? command;
    this.isProposal = joined?.isProposal ?? false;
  }
}

/** One proposal, which the retry loop submits until it has an outcome. */
export class ProposeCall implements RetryableRequest {
  readonly what = 'propose';
  /** The ID under which the operation is proposed. */
  session: OperationId;
  readonly bytes: number;
  readonly repeats: number | undefined;
  readonly after: SessionToken | undefined;
  readonly timeoutMs: number;
  readonly until: number;
  readonly isExtensible: boolean;
  readonly #context: CallContext;
  readonly #caller: Caller<Committed>;
  readonly #proposal: Proposal;
  readonly #reauthorize: CallOptions['readmit'];
  readonly #began: number;
  readonly #operation: OperationId;
  /** The member for which `session` was chosen. */
  #member: EpochMember | null = null;
  #wasSubmitted = false;
  readonly #receipt: ProposeOptions['receipt'];
  /** The encoded request, if the client has demanded a receipt. */
  #request: Uint8Array | null = null;
  isCostlyToRepeat = false;

  constructor(
    context: CallContext,
    caller: Caller<Committed>,
    proposal: Proposal,
    session: ProposeCall['session'],
    options: ProposeOptions,
  ) {
    this.session = this.#operation = session;
    this.bytes = sizeOfProposal(proposal);
    this.repeats = options.repeats;
    this.timeoutMs = options.timeoutMs ?? context.timeoutMs;
    this.until = performance.now() + this.timeoutMs;
    this.isExtensible = options.timeoutMs === undefined;
    this.#context = context;
    this.#caller = caller;
    this.#proposal = proposal;
    this.after = options.after;
    this.#reauthorize = options.readmit;
    this.#receipt = options.receipt;
    this.#began = context.record.clock();
  }

  /**
   * Chooses the operation's ID for the member's epoch. The ID changes only with the epoch, because an undecided attempt
   * of an earlier epoch can no longer be decided.
   */
  prepare(member: EpochMember): void {
    const { state } = member;
    if (member !== this.#member && this.#operation instanceof ClientOperation) {
      if (this.#member === null || !wasDecided(state, this.session)) this.session = this.#operation.idIn(member);
      this.#member = member;
    }
    if (wasEvictedEarly(state, this.session)) throw resultGone();
  }

  /**
   * Checks the client's access again. A write that an earlier epoch has decided is exempt, because it only
   * fetches its result.
   */
  reauthorize({ state }: EpochMember): void {
    if (!wasDecided(state, this.session)) this.#reauthorize?.();
  }

  submit(member: EpochMember, listener: OutcomeListener): void {
    const after = causalDependencies(member, this.after);
    if (after === 'behind') return listener.resolve(BEHIND);
    if (this.#receipt !== undefined && !this.#wasSubmitted) requireReceipts(member, this.#receipt, this.#context);
    const bound = this.#context.capacities().stateBytes;
    if (!this.#admitToMemory(member, bound)) return listener.resolve(UNMEASURED);
    const request = asDeleteRequest(member, this.#proposal);
    if (request !== null) {
      const { id: session, sequence } = this.session;
      return member.driver.request(listener, { request, session, sequence, ...(after && { after }) });
    }
    this.#dispatch(member, listener, this.#checkedOp(member, bound), after);
  }

  /** Counts the write against the members' memory. Returns false if it must wait for a measurement of the state. */
  #admitToMemory(member: EpochMember, bound: MemberCapacity): boolean {
    const { stateMemory } = this.#context;
    if (!isDelete(this.#proposal)) return stateMemory.admit(member, this.bytes, bound);
    stateMemory.noteDelete();
    return true;
  }

  /** Converts the proposal to an operation of the mechanism. Throws if it is invalid, or exceeds the state's quota. */
  #checkedOp(member: EpochMember, bound: MemberCapacity): Op {
    const hasStore = member.state.machine instanceof Store;
    const isOwn = member.kind.hasLog && member.state.machine instanceof Application;
    const proposal = isOwn ? asApplicationCommand(member, this.#proposal) : this.#proposal;
    const op = toOp(member.descriptor, proposal, hasStore ? LIMITS.storeKeyBytes : LIMITS.keyBytes);
    if (hasStore && op.kind === 'append' && isCommand(op.value) && !(op instanceof CommandOp))
      throw new HyperSyncError(codes.invalidStoreRequest, 'The value starts with the bytes that mark a store command.');
    // A refusal would be wrong if the write may already have taken effect.
    const hasQuota = member.state.machine.outgrows !== undefined;
    if (hasQuota && !this.#wasSubmitted && !wasDecided(member.state, this.session)) checkStateQuota(member, op, bound);
    return op;
  }

  /** Gives the operation to the mechanism, and records what a retry and the answer need to know about this attempt. */
  #dispatch(member: EpochMember, listener: OutcomeListener, op: Op, after: VersionVector | undefined): void {
    this.#wasSubmitted = true;
    if (this.#receipt !== undefined && op.kind === 'append')
      this.#request = op instanceof CommandOp ? encodeCommand({ ...op.request, actor: undefined }) : op.value;
    // A Byzantine mechanism recognizes the retry of a pending operation itself.
    const isLarge = op.kind === 'append' && op.value.length >= LARGE_WRITE_BYTES;
    this.isCostlyToRepeat =
      isLarge && member.descriptor.faults.model === 'crash' && !wasDecided(member.state, this.session);
    const { id, sequence } = this.session;
    if (member.kind.mayPack(member) && op.kind === 'append' && isCount(id) && isCount(sequence))
      member.driver.proposePacked(listener, { session: id, sequence, value: op.value });
    else member.driver.propose(listener, op, id, sequence, after);
  }

  answered(member: EpochMember, outcome: Success, attempts: number): void {
    const isDeleted = outcome.kind === 'result' && outcome.result.type === 'delete';
    if (outcome.kind !== 'committed' && !isDeleted) throw unexpectedOutcome(member, this, outcome);
    const position = decisionPosition(member, outcome.position, this.session);
    const isOrdered = position.class === 'total-order';
    const answer = isOrdered ? resultOf(member.state, this.session) : null;
    if (member.state.machine instanceof Store) throwIfRefused(answer);
    const entry = outcome.position;
    const certificate = entry.class === 'total-order' ? member.certificateOf(entry.index) : NO_CERTIFICATE;
    this.#context.record.committed(this.#began);
    const committed = { position, node: member.self, attempts, answer, certificate };
    const key = answer?.[0] === UNCHANGED[0] ? comparedKey(this.#proposal) : null;
    const result = key === null ? committed : { ...committed, current: member.state.machine.read(key)[0] ?? null };
    const isProposal = !(this.#proposal instanceof CommandOp) || this.#proposal.isProposal;
    const getsReceipt = this.#receipt !== undefined || (isProposal && member.state.keepsProvenance);
    const confirmed = isOrdered ? (this.#context.confirm?.(member, position.index) ?? null) : null;
    if (!getsReceipt && confirmed === null) return this.#caller.resolve(result);
    const complete = (): Committed | Promise<Committed> => (getsReceipt ? this.#withReceipt(result) : result);
    settle(this.#caller, confirmed === null ? this.#withReceipt(result) : confirmed.then(complete));
  }

  /** The position is that of the epoch in which the receipt was signed, because `isDecided` takes its members. */
  #withReceipt(result: Committed): Promise<Committed> {
    const isMultiSigned = this.#receipt === 'multi-signed';
    const wanted = { operation: this.session, request: this.#request, isMultiSigned, until: this.until };
    return this.#context.receipts.issue(wanted).then((issued) => {
      if (issued === null && this.#receipt !== undefined) throw receiptGone();
      if (issued === null) return { ...result, certificate: NO_CERTIFICATE };
      const epoch = issued.member.genesis.epoch.number;
      const position =
        epoch === result.position.epoch ? result.position : ({ class: 'total-order', epoch, index: 0 } as const);
      return { ...result, position, certificate: issued.bytes };
    });
  }

  failed(error: unknown): void {
    this.#context.record.notCommitted(error);
    this.#caller.reject(error);
  }
}

/** @throws HS-2019 unless the member's epoch can issue a receipt of this kind for every write. */
function requireReceipts({ state, genesis: { epoch } }: EpochMember, kind: ReceiptKind, context: CallContext): void {
  const refuse = (needed: string, hint: string): never => {
    throw new HyperSyncError(codes.unsupportedOperation, `This receipt needs ${needed}, so this attempt was refused.`, {
      hint,
    });
  };
  if (!state.keepsProvenance)
    refuse('a Byzantine total-order mechanism', 'Migrate to a mechanism such as pbft, or ask for no receipt.');
  if (!hasFeature(epoch.featureVersion, 'receipts'))
    refuse('feature version 6', 'Upgrade every member, and run hypersync feature-version raise.');
  if (kind === 'multi-signed' && context.receipts.mlDsa === null)
    refuse('multi-signatures', 'Turn on multi-signatures on every member, or ask for a plain receipt.');
}

function receiptGone(): HyperSyncError {
  return new HyperSyncError(
    codes.writeOutcomeUnknown,
    'The write was decided, but the members cannot sign its receipt.',
    {
      hint: 'Do not send it as a new write. Run hypersync status to see whether the mechanism has changed, or multi-signatures have stopped.',
      details: { retryable: false },
    },
  );
}

/** One read, which the retry loop submits until it has an answer. */
export class ReadCall implements RetryableRequest {
  readonly what = 'read';
  readonly after: SessionToken | undefined;
  readonly timeoutMs: number;
  readonly until: number;
  readonly isExtensible: boolean;
  readonly #context: CallContext;
  readonly #caller: Caller<ReadAnswer>;
  readonly #key: string;
  readonly #options: ReadOptions;
  readonly #began: number;

  constructor(context: CallContext, caller: Caller<ReadAnswer>, key: string, options: ReadOptions) {
    this.after = options.after;
    this.timeoutMs = options.timeoutMs ?? context.timeoutMs;
    this.until = performance.now() + this.timeoutMs;
    this.isExtensible = options.timeoutMs === undefined;
    this.#context = context;
    this.#caller = caller;
    this.#key = key;
    this.#options = options;
    this.#began = context.record.clock();
  }

  reauthorize(): void {
    this.#options.readmit?.();
  }

  submit(member: EpochMember, listener: OutcomeListener): void {
    const after = causalDependencies(member, this.after);
    if (after === 'behind') return listener.resolve(BEHIND);
    member.kind.read(member.driver, listener, toLevel(member.descriptor, this.#options.level), this.#key, after);
  }

  answered(member: EpochMember, outcome: Success): void {
    if (outcome.kind !== 'values') throw unexpectedOutcome(member, this, outcome);
    const position = decisionPosition(member, outcome.position);
    const isOrdered = position.class === 'total-order';
    const values = isOrdered ? this.#readState(member) : readable(member.descriptor, outcome.values);
    this.#context.record.wasRead(this.#began);
    const answer = { node: member.self, position, values };
    const confirmed = isOrdered ? (this.#context.confirm?.(member, null) ?? null) : null;
    if (confirmed !== null)
      return settle(
        this.#caller,
        confirmed.then(() => answer),
      );
    if (isOrdered || !needsTranslation(member, outcome.values, values)) return this.#caller.resolve(answer);
    this.#answerWithTypes(member, answer);
  }

  /**
   * Adds the typed values to an answer. The read has already succeeded, so it is answered even if the types are not
   * available.
   */
  #answerWithTypes(member: EpochMember, answer: ReadAnswer): void {
    const resolve = (got: Outcome): void => {
      const typed = got.kind === 'result' && got.result.type === 'get' ? got.result.values : [];
      this.#caller.resolve(typed.some(({ type }) => type !== undefined) ? { ...answer, typed } : answer);
    };
    const request = { type: 'get', key: this.#key, level: toLevel(member.descriptor, this.#options.level) } as const;
    const outcomeOfGet = new Promise<Outcome>((settle) =>
      queueMicrotask(() =>
        member.driver.request({ resolve: settle }, { request, session: NO_SESSION_ID, sequence: 0 }),
      ),
    );
    void withDeadline(outcomeOfGet, this.until - performance.now(), (): Outcome => ({ kind: 'unknown' })).then(resolve);
  }

  failed(error: unknown): void {
    this.#caller.reject(error);
  }

  #readState({ state }: EpochMember): readonly Uint8Array[] {
    return this.#options.isBarrier === true ? [] : state.machine.read(this.#key);
  }
}

/**
 * Returns a proposal in the form in which an application's state machine can have it.
 *
 * @throws HS-2019 for a delete or a conditional write, and for a keyed write in an epoch that cannot pass on its key.
 */
function asApplicationCommand({ genesis: { epoch } }: EpochMember, proposal: Proposal): Proposal {
  const isPlain = isUint8Array(proposal);
  if (isPlain || (typeof proposal === 'object' && 'kind' in proposal && proposal.kind === 'append'))
    return namesApplication(epoch) ? encodePlainCommand(isPlain ? proposal : proposal.value) : proposal;
  if (typeof proposal !== 'object' || 'kind' in proposal || !('key' in proposal)) return proposal;
  if (proposal.value === null || proposal.expected !== undefined)
    throw new HyperSyncError(
      codes.unsupportedOperation,
      'Deletes and conditional writes need the built-in store, and this cluster has its own state machine.',
      { hint: 'Submit a command of that state machine instead.' },
    );
  requireApplicationRecords(epoch, "Keyed writes to an application's state machine");
  return proposal;
}

/** Whether a read has returned a replicated data type that is small enough for a reply to hold it in both forms. */
function needsTranslation(
  { descriptor, deps }: EpochMember,
  encoded: readonly Uint8Array[],
  decoded: readonly Uint8Array[],
): boolean {
  if (!descriptor.operations.includes('mutate') || !isKeyed(deps.plugin)) return false;
  const bytes = encoded.reduce((sum, value) => sum + value.length, 0);
  return bytes <= LIMITS.proposalBytes && decoded.some((value, i) => isTypedValue(encoded[i]!, value));
}

/** Whether a value is of a replicated data type other than a plain register, which alone `readable` can decode. */
function isTypedValue(encoded: Uint8Array, decoded: Uint8Array): boolean {
  return Buffer.compare(encoded, decoded) === 0;
}

/** Returns the request for a proposal that deletes a key, if the mechanism takes deletes only in that form. */
function asDeleteRequest({ descriptor, deps }: EpochMember, proposal: Proposal): StateRequest | null {
  if (!isKeyed(deps.plugin) || descriptor.operations.includes('delete')) return null;
  if (typeof proposal !== 'object' || !('key' in proposal)) return null;
  if (!isDelete(proposal) || comparedKey(proposal) !== null) return null;

  assertValidKey(proposal.key);
  const seen = 'seen' in proposal ? proposal.seen : undefined;
  return { type: 'delete', key: proposal.key, ...(seen?.class === 'causal' && { context: seen.context }) };
}

const isCount = (value: number): boolean => Number.isSafeInteger(value) && value >= 0;

/**
 * Converts the position of a log entry to that of a write's decision. For a read, or a write that is no longer
 * remembered, it returns the position of the last decision.
 */
function decisionPosition({ state }: EpochMember, position: Position, session?: ProposeCall['session']): Position {
  if (position.class !== 'total-order' || !state.isPacking) return position;
  const index = session === undefined ? 0 : state.indexOf(session.id, session.sequence);
  return { class: 'total-order', epoch: position.epoch, index: index > 0 ? index : state.applied };
}

/** Returns the key of a conditional write, or null for any other proposal. */
function comparedKey(proposal: Proposal): string | null {
  return typeof proposal === 'object' && 'expected' in proposal && proposal.expected !== undefined
    ? proposal.key
    : null;
}

/**
 * Returns the writes that the member must have seen first, if the mechanism has causal sessions and there is a token.
 * Returns `behind` if the token is from a later epoch, which this node must enter before it can serve the request.
 */
export function causalDependencies(
  member: EpochMember,
  after: SessionToken | undefined,
): VersionVector | 'behind' | undefined {
  if (after === undefined || !member.kind.hasSessions) return undefined;
  const { epoch, transferred } = member.genesis;
  // Only a seal ensures that every member has the writes of an earlier epoch.
  const isUnsealed = transferred.kind === 'continued' && after.epoch >= transferred.lineage.since;
  return isUnsealed && after.epoch <= epoch.number ? after.seen : (afterIn(after, epoch.number) ?? 'behind');
}

/** Returns the error for a mechanism whose answer does not match the type of the request. */
export function unexpectedOutcome(
  { self: node }: EpochMember,
  { what }: RetryableRequest,
  { kind }: Success,
): HyperSyncError {
  return new HyperSyncError(
    codes.pluginViolatedInterface,
    `The mechanism on node "${node}" answered a ${what} request with the unexpected outcome "${kind}".`,
    {
      details: { node },
    },
  );
}

/**
 * Rejects a write that would grow the state beyond its quota, as etcd does. A state too large for a snapshot would stop
 * log compaction, and all members would eventually run out of memory. The built-in store checks its quota itself,
 * when it applies the write.
 *
 * @throws HS-2060 if the quota would be exceeded.
 */
export function checkStateQuota(
  { state, genesis: { epoch }, snapshots }: EpochMember,
  op: Op,
  bound: MemberCapacity,
): void {
  if (op.kind !== 'append' || state.machine.outgrows === undefined) return;
  const quota = snapshots instanceof CheckpointSnapshots ? storeSettingsOf(epoch).quotaBytes : inlineQuotaOf(epoch);
  if (state.machine.outgrows(op.value, quota))
    throw new HyperSyncError(codes.stateFull, `The write would grow the state beyond its quota of ${quota} bytes.`, {
      details: { quota },
    });
  const limit = bound.stateBytes;
  if (limit < quota && state.machine instanceof KeyValue && state.machine.outgrows(op.value, limit))
    throw stateExceedsMemory(bound);
}

/** Whether the options name a session. */
export function isSession(session: ProposeOptions['session']): session is ProposeCall['session'] {
  return session !== undefined && session.id !== NO_SESSION_ID;
}

/** Passes the result of a promise to a caller. */
export function settle<T>(caller: Caller<T>, answer: Promise<T>): void {
  answer.then(
    (value) => caller.resolve(value),
    (error: unknown) => caller.reject(error),
  );
}
