import { toUtf8, type JsonValue } from '@hypersync/base';
import type { NodeId, Op } from '@hypersync/interface';
import type {
  ClientHandler,
  ClientWatchEvent,
  CommittedAnswer,
  PacedWatch,
  ResumePosition,
  ProposeRequest,
  ResponseRoom,
} from '@hypersync/network';
import type { AccessGuard } from '@hypersync/access';
import type { KeyWatchBatch, PersonalDataRequest, PersonalDataResult } from '@hypersync/kv-model';
import { proposed, type Proposal } from '@hypersync/state';
import type { AuditLog } from '../audit/audit-log.ts';
import { PATIENCE } from '../health/outage.ts';
import type { Node } from '../node/node.ts';
import type { StoreOptions } from '../node/node-store.ts';
import { reportOf } from '../node/report.ts';
import type { Committed, ProposeOptions, ReadAnswer, ReadOptions } from '../requests/calls.ts';
import { describeEvent } from '../telemetry/event-texts.ts';
import { checksumOf, type WatchItem } from '../telemetry/watch-buffer.ts';
import { readAdminRequest } from './admin-request.ts';
import { callFor } from './call-for.ts';
import { executeFor } from './execute-for.ts';
import { migrateFor } from './migrate-for.ts';
import { ReadinessWatchdog } from './readiness-watchdog.ts';
import { withoutReserved } from '../telemetry/reserved-decisions.ts';
import { restoreAskersOf, restoreFor } from './restore-for.ts';
import { SessionBinder } from './session-binder.ts';
import { watchNode } from './watch.ts';

/** The service of `openPersonalData`, as the client service uses it. */
interface PersonalDataSource {
  readonly isClosed: boolean;
  perform(
    request: PersonalDataRequest,
    caller: { readonly name: string; readonly guard: AccessGuard; readonly audit: AuditLog | null },
  ): Promise<PersonalDataResult>;
}

/**
 * Adapts a node to the handler interface of `openClientService`. Administrative actions are recorded in `audit`. In an
 * old epoch, requests are refused at once, so that none takes effect after its client has turned to another member.
 *
 * @param personalData Returns null while personal data is not offered.
 */
export function clientHandler(
  node: Node,
  audit: AuditLog | null = null,
  personalData: () => PersonalDataSource | null = () => null,
): ClientHandler {
  const watchdog = new ReadinessWatchdog(() => node.unreadiness, PATIENCE.retriedCall);
  const personalWatchdog = new ReadinessWatchdog(() => node.unreadiness, PATIENCE.personalWrite);
  const streamWatchdog = new ReadinessWatchdog(() => node.unreadiness, PATIENCE.stream);
  const sessions = new SessionBinder();
  return {
    propose(request, { name }, reauthorize, room) {
      if (node.isInOldEpoch) return Promise.reject(node.oldEpochError());
      const { kind, key, value, expected, repeats, after, receipt } = request;
      const session = request.session && sessions.bind(name, request.session, { kind, key, value, expected });
      const options = { session, repeats, after, receipt, readmit: reauthorize } as ProposeOptions;
      return withRoomFor(node, key, room, () => {
        const call = watchdog.call(committedAnswer);
        node.proposeFor(call, proposalOf(request), options);
        return call.answer;
      });
    },
    read: (request, _, reauthorize, room) =>
      withRoomFor(node, request.key, room, () => {
        const call = watchdog.call(identity);
        // The current mechanism validates the read level.
        const { key, level, after } = request;
        node.readFor(call, key, { level, after, readmit: reauthorize } as ReadOptions);
        return call.answer;
      }),
    watch: (from, _, seesReserved = () => false) => watchEventsOf(node, from, seesReserved, streamWatchdog),
    execute(request, { session: own, repeats, level, after, receipt }, { name: by }, actor, reauthorize, room) {
      if (node.isInOldEpoch) return Promise.reject(node.oldEpochError());
      const session = own && sessions.bind(by, own, request);
      // The current mechanism validates the read level.
      const options = {
        session,
        repeats,
        level,
        after,
        receipt,
        actor,
        readmit: reauthorize,
        room,
        poolsBytes: true,
      } as StoreOptions;
      return watchdog.guard(executeFor({ by, audit }, node, request, options));
    },
    watchKeys: (request) => whileReady(node.store.watchKeys(request, { sharesChanges: true }), watchdog),
    operations: async () => node.mechanism.operations,
    call(call, { session: own, ...others }, { name }, guard, admitWrite, room) {
      if (node.isInOldEpoch) return Promise.reject(node.oldEpochError());
      const options = own === undefined ? others : { ...others, session: sessions.bind(name, own, call) };
      const write = <T>(send: () => T): T => {
        admitWrite();
        return send();
      };
      return watchdog.guard(callFor({ guard, write, room }, node, call, options));
    },
    restore: (part, { name: by }, guard) => restoreFor({ by, guard, audit }, node, part),
    async personalData(request, { name }, guard) {
      const source = personalData();
      if (source === null || source.isClosed) throw await node.personalData.disabledError();
      const isWrite = request.operation === 'put' || request.operation === 'delete';
      return (isWrite ? personalWatchdog : watchdog).guard(source.perform(request, { name, guard, audit }));
    },
    status: async () =>
      plain({ ...(await reportOf(node)), forwardsTo: forwardsTo(node), restoreAskers: restoreAskersOf(node) }),
    admin: (command, body, { name: by }) => administer(node, command, body, { by, audit }),
    isReady: () => node.isReady,
    epochs: epochHandler(node),
  };
}

function epochHandler(node: Node): NonNullable<ClientHandler['epochs']> {
  return {
    viewFor: ({ name }) => node.verdicts.viewFor(name),
    onChange: (listener) =>
      node.onLifecycle(({ type }) => {
        if (type === 'epoch') listener();
      }),
    confirm: (claims, count, actor) => node.verdicts.collect(claims, count, actor),
  };
}

/** Starts a call whose answer may hold the value of a key, once there is memory for that. */
function withRoomFor<T>(
  node: Node,
  key: string | undefined,
  room: ResponseRoom | undefined,
  start: () => Promise<T>,
): Promise<T> {
  if (room === undefined || key === undefined) return start();
  return node.store.roomFor({ type: 'range', key: toUtf8(key) }, room)?.then(start) ?? start();
}

/**
 * Returns the leader to which a client should switch, or null. Under the Byzantine fault model there is none: leaders
 * rotate, and the client has chosen which nodes to trust.
 */
function forwardsTo({ id, leader, descriptor }: Node): NodeId | null {
  return descriptor.faults.model === 'crash' && leader !== id ? leader : null;
}

function committedAnswer({ position, answer, certificate, node, current }: Committed): CommittedAnswer {
  return { position, result: answer, certificate, node, current };
}

const identity = (answer: ReadAnswer): ReadAnswer => answer;

function proposalOf({ key, value, kind, expected, seen }: ProposeRequest): Proposal {
  if (kind === 'publish') return { kind, value };
  if (kind === 'input') return Buffer.from(value).toString();
  if (key === undefined) return value;
  if (kind === 'mutate') return { kind, key, value } satisfies Op;
  if (kind === 'delete') return { key, value: null, ...(seen && { seen }) };
  if (kind === 'compare') return { key, value, expected: expected ?? null };
  if (kind === 'compare-delete') return { key, value: null, expected: expected ?? null };
  return seen === undefined ? { key, value } : { key, value, seen };
}

/**
 * Maps watch events to the client protocol. It is not an async generator, because a generator cannot be ended while it
 * awaits.
 */
function watchEventsOf(
  node: Node,
  from: ResumePosition | null,
  seesReserved: () => boolean,
  watchdog: ReadinessWatchdog,
): AsyncIterableIterator<ClientWatchEvent> {
  const watched = watchNode(node, from);
  const convert = ({ done, value }: IteratorResult<WatchItem>): IteratorResult<ClientWatchEvent> =>
    done === true ? { done, value: undefined } : { done: false, value: toClientEvent(node, value, seesReserved) };
  return {
    [Symbol.asyncIterator]() {
      return this;
    },
    next: async () => convert(await guardWatch(watched, watched.next(), watchdog)),
    return: async () => convert(await watched.return()),
  };
}

/** Ends a watch with HS-2059 if the node is not ready during a wait, so that the client resumes it at another node. */
function guardWatch<T>(watch: AsyncIterator<unknown>, waiting: Promise<T>, watchdog: ReadinessWatchdog): Promise<T> {
  return watchdog.guard(waiting).catch(async (error: unknown) => {
    await watch.return?.();
    throw error;
  });
}

function whileReady(watch: PacedWatch<KeyWatchBatch>, watchdog: ReadinessWatchdog): PacedWatch<KeyWatchBatch> {
  return {
    [Symbol.asyncIterator]() {
      return this;
    },
    next: () => guardWatch(watch, watch.next(), watchdog),
    ready: () => guardWatch(watch, watch.ready(), watchdog),
    poll: () => watch.poll(),
    takeSmall: (maxBytes) => watch.takeSmall?.(maxBytes) ?? null,
    return: async () => (await watch.return?.()) ?? { done: true, value: undefined },
  };
}

function toClientEvent(node: Node, event: WatchItem, seesReserved: () => boolean): ClientWatchEvent {
  if (event.type === 'bearing') return event;
  if (event.type !== 'decision') return { type: 'event', event: plain(describeEvent(event)) };
  const decision = withoutReserved(event.decision, seesReserved);
  const { position, proposer, certificate } = decision;
  const proposal = proposed(node.descriptor, decision);
  const checksum = checksumOf(event.decision);
  return { type: 'decision', position, proposer, certificate, applied: event.applied, checksum, ...proposal };
}

async function administer(
  node: Node,
  command: string,
  body: JsonValue,
  administrator: Parameters<typeof migrateFor>[0],
): Promise<JsonValue> {
  const { target, allowWeaker } = readAdminRequest(command, body);
  if (command === 'plan') return plain(await node.migration.plan(target));
  return plain(await migrateFor(administrator, node, target, { allowWeaker }));
}

/** Converts a value to plain JSON, which omits undefined properties and turns infinite numbers into null. */
function plain(value: unknown): JsonValue {
  return JSON.parse(JSON.stringify(value)) as JsonValue;
}
