/** @file Runs client commands whose causal dependencies have been delivered. */
import { bytesToJson, scanKeys } from '@hypersync/consensus-kit';
import { NO_SESSION_ID, type ImportRequest, type Outcome, type Position, type StateResult } from '@hypersync/interface';
import { isWrite, type Admitted, type ClientInput, type Refusal, type WriteCommand } from './admission.ts';
import { encodeContext, replacing } from './context.ts';
import { sizeOf } from './dotted-store.ts';
import { DELETES } from './event.ts';
import type { Replica, Write } from './replica.ts';

type Reply = Outcome<'causal'> | Refusal;

const NOTHING = new Uint8Array(0);
const NO_SESSION = { session: NO_SESSION_ID, sequence: 0 };
/** Limit on the values that `siblings.get` converts to JSON in one step. */
const MAX_JSON_BYTES = 16 * 1024 * 1024;
const RAISE = 'Run `hypersync feature-version raise`';
/** The refusal of a write at a feature version that cannot drop the events which an absent member lacks. */
export const BACKLOG_FULL = {
  reason: 'overloaded',
  detail: `Too many writes have not reached every member. ${RAISE} so that an absent member does not stop writes.`,
} as const satisfies Refusal;

/** Returns the original outcome of a retried write, or null if the request is new. */
export function recall(replica: Replica, request: Admitted): Outcome<'causal'> | null {
  if (!isWrite(request.command)) return null;
  const { session, sequence } = originOf(request.input);
  const earlier = replica.sessions.find(session, sequence);
  if (earlier === 'new') return null;
  return earlier === 'forgotten' ? { kind: 'unknown' } : written(request, replica.positions.fromReceipt(earlier));
}

/** Runs a request whose dependencies have been delivered, and resolves or rejects it. */
export function execute(replica: Replica, request: Admitted): void {
  const reply = recall(replica, request) ?? run(replica, request);
  if ('kind' in reply) replica.output.resolve(request.input.ticket, reply);
  else replica.output.reject(request.input.ticket, reply.reason, reply.detail);
}

function run(replica: Replica, request: Admitted): Reply {
  const { input, command } = request;
  const { store } = replica;
  switch (command.type) {
    case 'write':
      return write(replica, request, command);
    case 'import':
      return importEntries(replica, input, command);
    case 'get':
      return get(replica, input, command.key);
    case 'scan':
      return resultAt(
        replica.position,
        scanKeys(store.keys, command, (key) => store.values(key)),
      );
    case 'digest':
      return resultAt(replica.position, { type: 'digest', digest: store.digest() });
  }
}

function get({ store, position, writers }: Replica, input: ClientInput, key: string): Reply {
  const siblings = store.read(key);
  if (input.t !== 'request') return { kind: 'values', position, values: siblings.map(({ value }) => value) };
  if (input.request.type === 'get') return resultAt(position, { type: 'get', values: store.values(key) });
  if (sizeOf(key, siblings) > MAX_JSON_BYTES) {
    return {
      reason: 'too-large',
      detail: 'The siblings exceed 16 MiB. Read and replace them with a plain get and put.',
    };
  }
  const values = siblings.map(({ value }) => bytesToJson(value));
  return resultAt(position, { type: 'call', output: { values, context: encodeContext(writers, key, siblings) } });
}

function write(replica: Replica, request: Admitted, { key, value, seen }: WriteCommand): Reply {
  const { store, config } = replica;
  const siblings = store.read(key);
  const vector = seen?.vector ?? replica.broadcast.delivered;
  const scope = seen !== null && 'hashes' in seen ? replacing(seen, siblings) : { context: vector, flags: 0 };
  const flags = scope.flags | (value === null ? DELETES : 0);
  if (flags !== 0 && !replica.hasFlags) {
    const what = value === null ? 'Deleting a key' : 'Adding a sibling to a value from an earlier epoch';
    return { reason: 'unsupported', detail: `${what} needs a newer feature version. ${RAISE}.` };
  }

  const kept = store.survivors(key, scope);
  if (value === null && kept.length === siblings.length) return written(request, replica.position, { deleted: false });
  if (value !== null) {
    if (store.outgrows(sizeOf(key, [...kept, { value }]) - sizeOf(key, siblings))) return { reason: 'full' };
    if (kept.length >= config.maxSiblings) {
      const limit = `The key would have more concurrent values than maxSiblings (${config.maxSiblings}).`;
      return {
        reason: 'invalid',
        detail: `${limit} Read it, and write the merged value with the context of that read.`,
      };
    }
    if (replica.isBacklogFull(value.length)) return BACKLOG_FULL;
  }
  const { session, sequence } = originOf(request.input);
  const event = replica.write({ context: scope.context, session, sequence, key, value: value ?? NOTHING, flags });
  return written(request, replica.positions.at(event));
}

function importEntries(replica: Replica, input: ClientInput, { entries }: ImportRequest): Reply {
  const { store } = replica;
  // No event is in the context of another, so the values of a key become siblings in their order.
  const context = replica.broadcast.delivered;
  const writes: Write[] = [];
  let growth = 0;
  for (const [key, values] of new Map(entries.map((entry) => [entry.key, entry.values]))) {
    growth += sizeOf(key, values) - sizeOf(key, store.read(key));
    for (const { value } of values) writes.push({ ...NO_SESSION, context, key, value });
  }
  if (store.outgrows(growth)) return { reason: 'full' };
  if (replica.isBacklogFull(0)) return BACKLOG_FULL;

  const last = writes.pop();
  if (last === undefined) return resultAt(replica.position, { type: 'import' });
  for (const each of writes) replica.write(each);
  const { session, sequence } = originOf(input);
  const event = replica.write({ ...last, session, sequence });
  return resultAt(replica.positions.at(event), { type: 'import' });
}

/** Returns the outcome of a write in the form that its input asks for. */
function written(
  { input }: Admitted,
  position: Position<'causal'>,
  { deleted } = { deleted: true },
): Outcome<'causal'> {
  if (input.t !== 'request') return { kind: 'committed', position };
  const { request } = input;
  if (request.type === 'import') return resultAt(position, { type: 'import' });
  if (request.type !== 'call') return resultAt(position, { type: 'delete', deleted });
  return resultAt(position, { type: 'call', output: request.name === 'siblings.delete' ? { deleted } : {} });
}

function resultAt(position: Position<'causal'>, result: StateResult): Outcome<'causal'> {
  return { kind: 'result', position, result };
}

function originOf(input: ClientInput): Pick<Write, 'session' | 'sequence'> {
  return input.t === 'read' ? NO_SESSION : input;
}
