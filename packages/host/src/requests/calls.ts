/** @file A proposal and a read at one node, from the call to what its caller is told. */
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import {
  afterIn,
  type NodeId,
  type Op,
  type Outcome,
  type Position,
  type ReadLevel,
  type SessionToken,
  type VersionVector,
} from '@hypersync/interface';
import type { TicketHolder } from '../driver/node-driver.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import { readable, toLevel, toOp, type Proposal } from '../state/operations.ts';
import type { NodeRecord } from '../telemetry/node-stats.ts';
import type { Answer, Question, Respondent } from './retry.ts';

export interface CallOptions {
  /** For all attempts together, milliseconds; default 10,000, or what the node was created with. */
  readonly timeoutMs?: number;
  /** What the client has seen and written, at whatever node: where effects never show before their causes, this node has that first. */
  readonly after?: SessionToken;
  /** W3C Trace Context of the client, where it has one. */
  readonly traceparent?: string;
}

export interface ProposeOptions extends CallOptions {
  /**
   * A client's own name for the operation: repeated with the same two numbers, it takes effect once. A session has at most 16 on their way
   * at once, and its sequences grow.
   */
  readonly session?: { readonly id: number; readonly sequence: number };
  /**
   * It was first sent so many milliseconds ago, maybe to another node, and may have taken effect: where nobody could tell, it is refused
   * (HS-2058).
   */
  readonly repeats?: number;
}

export interface ReadOptions extends CallOptions {
  /** Default: the mechanism's strongest. */
  readonly level?: ReadLevel;
}

/** A proposal that the class's promise now covers. */
export interface Committed {
  readonly position: Position;
  /** Which node answered. */
  readonly node: NodeId;
  /** How often it was proposed; the retries carried the same session and sequence, so it was decided once. */
  readonly attempts: number;
  /** What the state machine answered; null where there is none, or it had nothing to say. */
  readonly answer: Uint8Array | null;
  /** The transferable proof; empty where the mechanism has none, or another node has it. */
  readonly certificate: Uint8Array;
}

export interface ReadAnswer {
  /** Several where the class has siblings, none where the key is unknown. */
  readonly values: readonly Uint8Array[];
  readonly position: Position;
  readonly node: NodeId;
}

/** Is told one of the two, once, as a promise would be. Neither may throw or call the node. */
export interface Caller<T> {
  resolve(value: T): void;
  reject(error: unknown): void;
}

/** What all calls at a node share. */
export interface Callee extends Respondent {
  /** For calls that name none, milliseconds. */
  readonly timeoutMs: number;
  readonly record: NodeRecord;
}

/** The client knows of a later epoch, which this node will hear of. */
const BEHIND: Outcome = { kind: 'rejected', reason: 'superseded', retryable: true, hint: null };

const NO_CERTIFICATE = new Uint8Array();

export class Proposing implements Question {
  readonly what = 'propose';
  readonly session: NonNullable<ProposeOptions['session']>;
  readonly repeats: number | undefined;
  readonly timeoutMs: number;
  readonly until: number;
  readonly #callee: Callee;
  readonly #caller: Caller<Committed>;
  readonly #proposal: Proposal;
  readonly #after: SessionToken | undefined;
  readonly #began: number;
  #wasPut = false;

  constructor(
    callee: Callee,
    caller: Caller<Committed>,
    proposal: Proposal,
    session: Proposing['session'],
    options: ProposeOptions,
  ) {
    this.session = session;
    this.repeats = options.repeats;
    this.timeoutMs = options.timeoutMs ?? callee.timeoutMs;
    this.until = performance.now() + this.timeoutMs;
    this.#callee = callee;
    this.#caller = caller;
    this.#proposal = proposal;
    this.#after = options.after;
    this.#began = callee.record.clock();
  }

  put(member: EpochMember, holder: TicketHolder): void {
    const after = neededBy(member, this.#after);
    if (after === null) return holder.resolve(BEHIND);
    const op = toOp(member.descriptor, this.#proposal);
    // Later on it may have taken effect.
    if (!this.#wasPut) demandRoom(member, op);
    this.#wasPut = true;
    member.driver.propose(holder, op, this.session.id, this.session.sequence, after);
  }

  answered(member: EpochMember, outcome: Answer, attempts: number): void {
    if (outcome.kind !== 'committed') throw odd(member, this, outcome);
    const { position } = outcome;
    const isOrdered = position.class === 'total-order';
    const answer = isOrdered ? member.state.answer(this.session.id, this.session.sequence) : null;
    const certificate = isOrdered ? member.certificateOf(position.index) : NO_CERTIFICATE;
    this.#callee.record.committed(this.#began);
    this.#caller.resolve({ position, node: member.self, attempts, answer, certificate });
  }

  failed(error: unknown): void {
    this.#callee.record.notCommitted(error);
    this.#caller.reject(error);
  }
}

export class Reading implements Question {
  readonly what = 'read';
  readonly timeoutMs: number;
  readonly until: number;
  readonly #callee: Callee;
  readonly #caller: Caller<ReadAnswer>;
  readonly #key: string;
  readonly #options: ReadOptions;
  readonly #began: number;

  constructor(callee: Callee, caller: Caller<ReadAnswer>, key: string, options: ReadOptions) {
    this.timeoutMs = options.timeoutMs ?? callee.timeoutMs;
    this.until = performance.now() + this.timeoutMs;
    this.#callee = callee;
    this.#caller = caller;
    this.#key = key;
    this.#options = options;
    this.#began = callee.record.clock();
  }

  put(member: EpochMember, holder: TicketHolder): void {
    const after = neededBy(member, this.#options.after);
    if (after === null) return holder.resolve(BEHIND);
    member.driver.read(holder, toLevel(member.descriptor, this.#options.level), this.#key, after);
  }

  answered(member: EpochMember, outcome: Answer): void {
    if (outcome.kind !== 'values') throw odd(member, this, outcome);
    const { position } = outcome;
    const isOrdered = position.class === 'total-order';
    const values = isOrdered ? member.state.machine.read(this.#key) : readable(member.descriptor, outcome.values);
    this.#callee.record.wasRead(this.#began);
    this.#caller.resolve({ node: member.self, position, values });
  }

  failed(error: unknown): void {
    this.#caller.reject(error);
  }
}

/** What a member must have first, where effects never show before their causes; null where that is of a later epoch. */
function neededBy(member: EpochMember, after: SessionToken | undefined): VersionVector | undefined | null {
  const isNeeded = after !== undefined && member.descriptor.guarantee === 'causal';
  return isNeeded ? afterIn(after, member.beginning.epoch.number) : undefined;
}

function odd({ self: node }: EpochMember, { what }: Question, { kind }: Answer): HyperSyncError {
  return new HyperSyncError(codes.pluginViolatedInterface, `${node} answered a ${what} with "${kind}".`, {
    details: { node },
  });
}

/** The rest is for writes that are on their way, and for what clients were answered. */
const SHARE = 3 / 4;

/**
 * Of a state that no snapshot can carry the log is kept whole, until memory ends on all members alike. So, as with etcd's quota, a write that
 * adds to a full state is not proposed. Throws HS-2060.
 */
export function demandRoom({ state, beginning }: EpochMember, op: Op): void {
  if (op.kind !== 'append') return;
  const quota = Math.floor(SHARE * Number(beginning.epoch.config['maxSnapshotBytes'] ?? LIMITS.beginningBytes));
  if (state.machine.outgrows?.(op.value, quota) === true)
    throw new HyperSyncError(codes.stateFull, `The state may have ${quota} bytes, and would have more.`, {
      details: { quota },
    });
}
