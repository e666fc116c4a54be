import { codes, HyperSyncError } from '@hypersync/base';
import {
  NO_SESSION_ID,
  type Position,
  type SessionToken,
  type StateRequest,
  type StateResult,
} from '@hypersync/interface';
import type { OperationId } from '@hypersync/state';
import type { OutcomeListener } from '../driver/outcome-listener.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import {
  BEHIND,
  causalDependencies,
  unexpectedOutcome,
  type CallContext,
  type Caller,
  type ProposeOptions,
} from './calls.ts';
import { ClientOperation } from './client-operation.ts';
import type { RetryableRequest, Success } from './retry.ts';
import { UNMEASURED } from './state-memory.ts';
import { sizeOfStateRequest } from './write-sizes.ts';

/** A mechanism's answer to a request, with the position that the answer reflects. */
export interface StateAnswer<Type extends StateRequest['type'] = StateRequest['type']> {
  readonly result: StateResult<Type>;
  readonly position: Position;
}

/** The options of a request to a mechanism that holds its own state. */
export interface StateCallOptions extends ProposeOptions {
  /**
   * The mechanism against whose descriptor the request was checked. The request fails if another mechanism is running.
   */
  readonly mechanism: string;
  /** How long the mechanism may hold the request, in ms. It extends the timeout. */
  readonly waitMs?: number;
  /** Whether the write cannot grow the state, so that a full state takes it like a delete. */
  readonly cannotGrow?: boolean;
}

const NO_SESSION: OperationId = { id: NO_SESSION_ID, sequence: 0 };

/** A request to a mechanism that holds its own state. */
export class StateCall implements RetryableRequest {
  readonly what: 'propose' | 'read';
  readonly bytes: number | undefined;
  readonly repeats: number | undefined;
  readonly after: SessionToken | undefined;
  readonly timeoutMs: number;
  readonly until: number;
  readonly isExtensible: boolean;
  readonly #context: CallContext;
  readonly #caller: Caller<StateAnswer>;
  readonly #request: StateRequest;
  readonly #operation: OperationId;
  readonly #options: StateCallOptions;
  readonly #began: number;

  /** @param operation Identifies a write. It is null for a read, which may be repeated. */
  constructor(
    context: CallContext,
    caller: Caller<StateAnswer>,
    request: StateRequest,
    operation: OperationId | null,
    options: StateCallOptions,
  ) {
    this.what = operation === null ? 'read' : 'propose';
    this.bytes = operation === null ? undefined : sizeOfStateRequest(request);
    this.repeats = options.repeats;
    this.after = options.after;
    this.timeoutMs = (options.timeoutMs ?? context.timeoutMs) + (options.waitMs ?? 0);
    this.until = performance.now() + this.timeoutMs;
    this.isExtensible = options.timeoutMs === undefined;
    this.#context = context;
    this.#caller = caller;
    this.#request = request;
    this.#operation = operation ?? NO_SESSION;
    this.#options = options;
    this.#began = context.record.clock();
  }

  reauthorize(): void {
    this.#options.readmit?.();
  }

  submit(member: EpochMember, listener: OutcomeListener): void {
    if (member.descriptor.id !== this.#options.mechanism) throw new MigratedError(member);
    const after = causalDependencies(member, this.after);
    if (after === 'behind') return listener.resolve(BEHIND);
    const { stateMemory, capacities } = this.#context;
    const { bytes } = this;
    const { type } = this.#request;
    if (type === 'delete' || this.#options.cannotGrow === true) stateMemory.noteDelete();
    else if (
      bytes !== undefined &&
      !stateMemory.admit(member, bytes, capacities().stateBytes, { isRestore: type === 'import' })
    )
      return listener.resolve(UNMEASURED);
    const operation = this.#operation;
    const { id: session, sequence } = operation instanceof ClientOperation ? operation.idIn(member) : operation;
    member.driver.request(listener, { request: this.#request, session, sequence, ...(after && { after }) });
  }

  answered(member: EpochMember, outcome: Success): void {
    if (outcome.kind !== 'result' || outcome.result.type !== this.#request.type)
      throw unexpectedOutcome(member, this, outcome);
    const { record } = this.#context;
    if (this.what === 'propose') record.committed(this.#began);
    // The time that a request waits for an event does not count as latency.
    else if (!this.#options.waitMs) record.wasRead(this.#began);
    this.#caller.resolve(outcome);
  }

  failed(error: unknown): void {
    if (this.what === 'propose') this.#context.record.notCommitted(error);
    this.#caller.reject(error);
  }
}

/** A request was made for another mechanism than the one that runs now. It has had no effect. */
export class MigratedError extends HyperSyncError {
  constructor({ descriptor }: EpochMember) {
    super(codes.operationRejected, `The cluster migrated to "${descriptor.id}" during the request.`, {
      hint: 'Send the request again.',
      details: { retryable: true },
    });
  }
}
