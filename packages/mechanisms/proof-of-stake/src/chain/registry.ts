import { ByteReader, ByteWriter, type Signed, type WeightTable } from '@hypersync/consensus-kit';
import type { NodeId } from '@hypersync/interface';
import { MAX_SIGNATURE } from './attestation.ts';
import type { ChainState, Registry, Rules } from './chain-state.ts';

/**
 * A member's request to stop or resume validating. Odd sequence numbers are exits and even ones are activations, so a
 * replayed request has no effect.
 */
export interface Request {
  readonly validator: NodeId;
  readonly sequence: number;
  readonly signature: Uint8Array;
}

const REQUEST_TAG = 0x52;
/** Maximum number of requests in a block or a message. */
export const MAX_REQUESTS = 16;
/** An exit never leaves fewer validators than this, because fewer than four tolerate no fault. */
const MIN_VALIDATORS = 4;
/**
 * Churn limit: one member in 16, and at least one, may exit or activate per staking epoch, so that quorums change
 * gradually.
 */
const CHURN = 16;

const isExit = (sequence: number): boolean => sequence % 2 === 1;

/** Returns the payload that a member signs. The authenticator adds the domain and the cluster's epoch. */
export function requestStatement(sequence: number): Uint8Array {
  return new ByteWriter(16).u8(REQUEST_TAG).varint(sequence).finish();
}

/** Returns the signed statement to verify for a request. */
export function requestSigned({ validator, sequence, signature }: Request): Signed {
  return { signer: validator, payload: requestStatement(sequence), signature };
}

/** Returns the sequence number of a request statement, or null if the payload is not one. */
export function readRequestStatement(payload: Uint8Array): number | null {
  const reader = new ByteReader(payload);
  const [tag, sequence] = [reader.u8(), reader.varint()];
  return reader.done() && tag === REQUEST_TAG ? sequence : null;
}

export function writeRequest(writer: ByteWriter, { validator, sequence, signature }: Request): void {
  writer.string(validator).varint(sequence).bytes(signature);
}

/** Reads a request. A non-member or sequence number 0 fails the reader. */
export function readRequest(reader: ByteReader, table: WeightTable): Request {
  const request = { validator: reader.string(64), sequence: reader.varint(), signature: reader.bytes(MAX_SIGNATURE) };
  if (!table.has(request.validator) || request.sequence === 0) reader.fail();
  return request;
}

/** Returns whether a member's requests put it in a validator set that is formed in `epoch`. */
export function isRegistered(registry: Registry, id: NodeId, epoch: number): boolean {
  const entry = registry.get(id);
  if (entry === undefined) return true;
  const hasTakenEffect = entry.due !== null && epoch >= entry.due;
  return isExit(entry.sequence) ? !hasTakenEffect : hasTakenEffect;
}

/** Returns whether a member's vote for a target in `epoch` counts in this state. */
export function isValidating({ dynasty, registry }: ChainState, id: NodeId, epoch: number): boolean {
  return dynasty === null ? isRegistered(registry, id, epoch) : dynasty.forward.has(id) || dynasty.rear.has(id);
}

/** Returns whether an exit or activation is due, but has not reached both sets of the dynasty. */
export function awaitsDynasty({ dynasty, registry, epoch }: ChainState): boolean {
  if (dynasty === null) return false;
  const { forward, rear } = dynasty;
  return registry.keys().some((id) => [forward, rear].some((set) => set.has(id) !== isRegistered(registry, id, epoch)));
}

/** Returns the sequence number of the request that makes a member `active` or inactive, or null if none is needed. */
export function nextRequest(registry: Registry, id: NodeId, active: boolean): number | null {
  const last = registry.get(id)?.sequence ?? 0;
  return isExit(last) === active ? last + 1 : null;
}

/**
 * Returns whether the next block of this branch may include a request. It must be the next request of an unslashed
 * member whose previous request has taken effect. An exit must also leave `MIN_VALIDATORS` validators.
 */
export function isRequestDue(state: ChainState, { validator, sequence }: Request, rules: Rules): boolean {
  const entry = state.registry.get(validator);
  if (sequence !== (entry?.sequence ?? 0) + 1 || state.slashed.has(validator)) return false;
  if (entry !== undefined && (entry.due === null || entry.due > state.epoch)) return false;
  if (!isExit(sequence)) return true;
  const staying = rules.table.ids.filter((id) => {
    const other = state.registry.get(id);
    const isLeaving = isExit(other?.sequence ?? 0);
    return id !== validator && !state.slashed.has(id) && !isLeaving && isRegistered(state.registry, id, state.epoch);
  });
  return staying.length >= MIN_VALIDATORS;
}

/** Schedules the oldest finalized requests at the start of a staking epoch, up to the churn limit. */
export function schedule(registry: Registry, finalizedSlot: number, epoch: number, rules: Rules): Registry {
  const waiting = [...registry].filter(([, { due, slot }]) => due === null && slot <= finalizedSlot);
  if (waiting.length === 0) return registry;
  waiting.sort(([a, { slot: x }], [b, { slot: y }]) => x - y || (a < b ? -1 : 1));
  const next = new Map(registry);
  for (const [id, entry] of waiting.slice(0, Math.max(1, Math.floor(rules.table.size / CHURN)))) {
    const delay = isExit(entry.sequence) ? rules.exitDelayEpochs : rules.activationDelayEpochs;
    next.set(id, { ...entry, due: epoch + delay });
  }
  return next;
}
