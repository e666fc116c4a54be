import { covers, scanKeys, type Vector } from '@hypersync/consensus-kit';
import type { ConvergentOp, Input, Outcome, ReadLevel, StateRequest, StateResult } from '@hypersync/interface';
import { admit, checkKey } from '../admission.ts';
import { prepareCall } from '../api/calls.ts';
import { DESCRIPTOR } from '../descriptor.ts';
import { Refusal, removalOf } from '../edit.ts';
import { readObject } from '../keyed/binary.ts';
import { planImport } from '../keyed/saved-values.ts';
import { typedValuesOf } from '../keyed/typed-values.ts';
import { decodeMutation } from '../mutation.ts';
import { targetOf } from '../objects.ts';
import type { Applied, Replica } from '../replica.ts';
import { dotsIn } from '../types/collections.ts';
import { withinQuota, type Write } from './write.ts';

type G = 'convergent';
export type ClientInput = Extract<Input<G>, { t: 'propose' | 'read' | 'request' }>;
type Reply = Outcome<G> | Refusal | { readonly kind: 'behind'; readonly needs: Vector };

/** An import may exceed the quota by this fraction, as the last write to the saved state may have done. */
const IMPORT_MARGIN = 1 / 16;

/** The circumstances in which a request is served. */
export interface Circumstances {
  /** Whether this member has stopped writing in this epoch. */
  readonly isFrozen: boolean;
  /** Whether the request was new and then had to wait. Later writes of its session may have overtaken it. */
  readonly hasWaited: boolean;
}

/** Executes a client's request. */
export function serve(replica: Replica, input: ClientInput, { isFrozen, hasWaited }: Circumstances): Reply {
  if (input.t === 'read') {
    const { position, state } = replica;
    return checkLevel(input.level) ?? { kind: 'values', position, values: readObject(state, input.key) };
  }
  const action = input.t === 'propose' ? prepareMutation(replica, input.op) : prepare(replica, input.request);
  if (action instanceof Refusal) return action;
  if (isResult(action)) return { kind: 'result', position: replica.position, result: action };

  const earlier = replica.findWrite(input);
  // A request that has waited was new when it arrived, so `forgotten` is not taken as a sign of an earlier attempt.
  if (earlier === 'forgotten' && !hasWaited) return { kind: 'unknown' };
  if (typeof earlier !== 'string') return outcomeOf(action, earlier);
  if (isFrozen) return new Refusal('sealed');
  const { needs } = action;
  if (needs !== undefined && !covers(replica.state.vector, needs)) return { kind: 'behind', needs };
  const edit = action.plan();
  return edit instanceof Refusal ? edit : outcomeOf(action, replica.commit(edit, input));
}

/** Whether preparing the request has already answered it, as for a read. */
function isResult(action: StateResult | Write): action is StateResult {
  return 'type' in action;
}

function outcomeOf(write: Write, applied: Applied): Outcome<G> {
  const { position } = applied;
  return write.result === undefined
    ? { kind: 'committed', position }
    : { kind: 'result', position, result: write.result(applied) };
}

function prepareMutation(replica: Replica, op: ConvergentOp): Write | Refusal {
  if (op.kind !== 'mutate') return new Refusal('unsupported');
  return {
    plan() {
      const mutation = checkKey(op.key) ?? decodeMutation(op.value) ?? new Refusal('invalid');
      if (mutation instanceof Refusal) return mutation;
      return withinQuota(replica, admit(replica.state, op.key, targetOf(mutation), replica.author));
    },
  };
}

function prepare(replica: Replica, request: StateRequest): StateResult | Write | Refusal {
  const { state } = replica;
  switch (request.type) {
    case 'get':
      return checkLevel(request.level) ?? { type: 'get', values: typedValuesOf(state.node(request.key)) };
    case 'scan':
      return (
        checkLevel(request.level) ??
        scanKeys(state.keys, request, (key) => typedValuesOf(state.node(key), { withSaved: request.form === 'saved' }))
      );
    case 'digest':
      return { type: 'digest', digest: state.root() };
    case 'delete':
      return {
        plan: () => checkKey(request.key) ?? removalOf(dotsIn(state.node(request.key))),
        result: ({ hasEffect }) => ({ type: 'delete', deleted: hasEffect }),
      };
    case 'import': {
      const room = Math.max(0, (1 + IMPORT_MARGIN) * replica.config.maxStateBytes - replica.usedBytes);
      return {
        plan: () => planImport(state, request.entries, replica.author, room),
        result: () => ({ type: 'import' }),
      };
    }
    case 'call':
      return prepareCall(replica, request);
  }
}

function checkLevel(level: ReadLevel): Refusal | null {
  return DESCRIPTOR.reads.includes(level) ? null : new Refusal('unsupported');
}
