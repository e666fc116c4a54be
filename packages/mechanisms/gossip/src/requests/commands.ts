/** @file Carries out the proposals, reads and requests of clients. */
import { bytesFromJson } from '@hypersync/consensus-kit';
import type { CallRequest, Input, Micros, Outcome, StateResult, Ticket } from '@hypersync/interface';
import { DESCRIPTOR } from '../descriptor.ts';
import type { SwimView } from '../membership/swim-view.ts';
import type { Replica } from '../replica.ts';
import { rumourBytes, VALUE_BYTES } from '../rumour.ts';
import { digestOf, valuesUnder } from '../views.ts';
import { MAX_WAIT_MS } from './api.ts';
import { importEntries, scan } from './backup.ts';
import { decodeCursor } from './cursor.ts';
import type { Pacer } from './pacer.ts';
import { cursorAtEnd, cursorAtStart } from './pages.ts';
import { backlogFull, type Refusal } from './refusals.ts';
import type { Subscribers } from './subscribers.ts';

export type ClientInput = Extract<Input<'convergent'>, { t: 'propose' | 'read' | 'request' }>;
type Request = Extract<ClientInput, { t: 'request' }>;
type Reply = Outcome<'convergent'> | Refusal;

interface Context {
  readonly now: Micros;
  readonly replica: Replica;
  readonly view: SwimView;
  readonly isAlive: (member: number) => boolean;
  /** Null for a request that has already waited. */
  readonly pacer: Pacer<ClientInput> | null;
  readonly subscribers: Subscribers;
  /** Whether the epoch takes no more rumours from this member. */
  readonly isClosed: boolean;
}

const MICROS_PER_MS = 1_000;
const UNSUPPORTED: Refusal = { reason: 'unsupported' };
const SEALED: Refusal = { reason: 'sealed' };

/** Resolves or rejects a client's request, unless the request has to wait. */
export function execute(context: Context, input: ClientInput): void {
  const { output } = context.replica;
  const reply = replyTo(context, input);
  if (reply === 'waiting') return;
  if ('kind' in reply) output.resolve(input.ticket, reply);
  else output.reject(input.ticket, reply.reason, reply.detail);
}

function replyTo(context: Context, input: ClientInput): Reply | 'waiting' {
  const { replica } = context;
  if (input.t === 'request') return serve(context, input);
  if (input.t === 'propose') return input.op.kind === 'publish' ? publish(context, input, input.op.value) : UNSUPPORTED;
  if (!DESCRIPTOR.reads.includes(input.level)) return UNSUPPORTED;
  return { kind: 'values', position: replica.position, values: valuesUnder(input.key, replica) };
}

function serve(context: Context, input: Request): Reply | 'waiting' {
  const { replica, isClosed } = context;
  const { request } = input;
  switch (request.type) {
    case 'call':
      return call(context, input, request);
    case 'digest':
      return resultOf(replica, { type: 'digest', digest: digestOf(replica) });
    case 'scan':
      return DESCRIPTOR.reads.includes(request.level) ? resultOf(replica, scan(replica, request)) : UNSUPPORTED;
    case 'import':
      if (isClosed) return SEALED;
      return importEntries(replica, request.entries) ?? resultOf(replica, { type: 'import' });
    case 'get':
    case 'delete':
      return UNSUPPORTED;
  }
}

function call(context: Context, request: Request, { name, input }: CallRequest): Reply | 'waiting' {
  switch (name) {
    case 'members.list':
      return listMembers(context);
    case 'events.read':
      return subscribe(context, request.ticket, input);
    case 'events.publish': {
      const value = bytesFromJson(input['value']);
      if (value === null) return { reason: 'invalid', detail: 'The value must be text or {"base64": "..."}.' };
      const reply = publish(context, request, value);
      if (reply === 'waiting' || !('position' in reply)) return reply;
      return { kind: 'result', position: reply.position, result: { type: 'call', output: {} } };
    }
    default:
      return UNSUPPORTED;
  }
}

function publish(context: Context, input: Exclude<ClientInput, { t: 'read' }>, value: Uint8Array): Reply | 'waiting' {
  const { replica, isClosed, pacer } = context;
  const { session, sequence } = input;
  const earlier = replica.sessions.find(session, sequence);
  if (earlier === 'forgotten') return { kind: 'unknown' };
  if (earlier !== 'new') return { kind: 'committed', position: replica.positions.fromReceipt(earlier) };
  if (isClosed) return SEALED;
  if (value.length > VALUE_BYTES) return { reason: 'too-large' };
  const bytes = rumourBytes({ value });
  if (pacer?.hold(context, input, bytes) === true) return 'waiting';
  if (replica.isBacklogFull(replica.evicts ? bytes : value.length)) return backlogFull(replica);
  replica.publish({ session, sequence, value });
  return { kind: 'committed', position: replica.position };
}

function listMembers({ replica, view }: Context): Reply {
  const { active, nodes } = replica.writers;
  const members = active.map((k) => ({ id: nodes[k]!, state: view.healthOf(k), incarnation: view.incarnationOf(k) }));
  members.sort((a, b) => (a.id < b.id ? -1 : 1));
  return resultOf(replica, { type: 'call', output: { members } });
}

function subscribe(context: Context, ticket: Ticket, input: CallRequest['input']): Refusal | 'waiting' {
  const { now, replica, subscribers, isClosed } = context;
  const { cursor: text, from, waitMs } = input;
  const firstCursor = from === 'now' ? cursorAtEnd : cursorAtStart;
  const cursor = typeof text === 'string' ? decodeCursor(text) : firstCursor(replica);
  if (cursor === null) {
    return { reason: 'invalid', detail: 'The cursor is damaged. Pass one that events.read has returned, or none.' };
  }
  // The cursor comes from a member that is already in the next epoch.
  if (isClosed && cursor.since > replica.writers.since) return SEALED;

  const wait = typeof waitMs === 'number' ? Math.min(Math.floor(waitMs), MAX_WAIT_MS) : 0;
  if (subscribers.add(now, ticket, { cursor, until: now + wait * MICROS_PER_MS })) return 'waiting';
  return { reason: 'overloaded', detail: 'Too many subscribers are waiting at this member. Use another member.' };
}

function resultOf({ position }: Replica, result: StateResult): Reply {
  return { kind: 'result', position, result };
}
