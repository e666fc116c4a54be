/** @file Answers the requests of clients from the local replica. */
import { scanKeys, type Rejection } from '@hypersync/consensus-kit';
import type { DeleteRequest, ImportRequest, Input, StateRequest, StateResult, TypedValue } from '@hypersync/interface';
import { DESCRIPTOR } from '../descriptor.ts';
import type { KeyedSet } from '../keyed-set.ts';
import type { Replica } from '../replica.ts';
import { rejectionOf, type Writes } from './admission.ts';
import { call } from './api.ts';
import { outcomeFromReceipt, outcomeOf, type Reply } from './outcomes.ts';

type InputOf<T> = Extract<Input<'convergent'>, { t: T }>;

const NOTHING = new Uint8Array(0);

/**
 * Resolves or rejects a client's request.
 * @param isClosed Whether this member has stopped writing in this epoch.
 */
export function serve(replica: Replica, input: InputOf<'propose' | 'read' | 'request'>, isClosed: boolean): void {
  const { output, set } = replica;
  const { ticket } = input;
  if (input.t === 'read') {
    if (!DESCRIPTOR.reads.includes(input.level)) return output.reject(ticket, 'unsupported');
    const values = valuesOf(set, input.key).map(({ value }) => value);
    return output.resolve(ticket, { kind: 'values', position: replica.position, values });
  }
  if (input.t === 'propose') {
    const { op } = input;
    if (op.kind !== 'put' && op.kind !== 'delete') return output.reject(ticket, 'unsupported');
    return write(replica, input, 'committed', new Map([[op.key, op.kind === 'put' ? op.value : null]]), isClosed);
  }

  const { request } = input;
  if (request.type === 'delete') return write(replica, input, 'delete', new Map([[request.key, null]]), isClosed);
  if (request.type === 'import') {
    if (request.entries.some(({ values }) => values.length === 0)) {
      return output.reject(ticket, 'invalid', 'An imported key needs at least one value.');
    }
    const writes = new Map(request.entries.map(({ key, values }) => [key, values.at(-1)!.value]));
    return write(replica, input, 'import', writes, isClosed);
  }
  const result = query(set, request);
  if (typeof result === 'string') output.reject(ticket, result);
  else output.resolve(ticket, { kind: 'result', position: replica.position, result });
}

function query(set: KeyedSet, request: Exclude<StateRequest, DeleteRequest | ImportRequest>): StateResult | Rejection {
  if ('level' in request && !DESCRIPTOR.reads.includes(request.level)) return 'unsupported';
  switch (request.type) {
    case 'get':
      return { type: 'get', values: valuesOf(set, request.key) };
    case 'scan':
      return scanKeys(set.keys, request, (key) => valuesOf(set, key));
    case 'digest':
      return { type: 'digest', digest: set.root() };
    case 'call': {
      const output = call(set, request);
      return typeof output === 'string' ? output : { type: 'call', output };
    }
  }
}

function valuesOf(set: KeyedSet, key: string): readonly TypedValue[] {
  const row = set.find(key);
  return row?.kind === 'value' ? [{ value: row.value }] : [];
}

function write(
  replica: Replica,
  input: InputOf<'propose' | 'request'>,
  reply: Reply,
  writes: Writes,
  isClosed: boolean,
): void {
  const { output, set, batch } = replica;
  const { ticket, session, sequence } = input;
  const inThisStep = batch.findWrite(input);
  if (inThisStep !== undefined) return batch.wrote({ ...inThisStep, ticket, reply });
  const earlier = replica.sessions.find(session, sequence);
  if (earlier === 'forgotten') return output.resolve(ticket, { kind: 'unknown' });
  if (earlier !== 'new') return output.resolve(ticket, outcomeFromReceipt(reply, earlier, replica.positions));

  const wasAbsent = reply === 'delete' && writes.keys().every((key) => set.find(key)?.kind !== 'value');
  const refused = isClosed ? 'sealed' : rejectionOf(writes, set, replica.config.maxStateBytes);
  // A delete that finds no value succeeds even if there is no room for its tombstone. It then writes nothing.
  if (refused === 'full' && wasAbsent) return output.resolve(ticket, outcomeOf(reply, replica.position, wasAbsent));
  if (refused !== null) return output.reject(ticket, refused);
  for (const [key, value] of writes)
    replica.write(key, value === null ? 'tombstone' : 'value', value ?? NOTHING, input);
  batch.wrote({ ticket, session, sequence, reply, wasAbsent });
}
