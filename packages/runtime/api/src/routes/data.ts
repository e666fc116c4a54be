/** @file The REST handlers for proposals, reads of one key and the stream of decisions. */
import { codes, errorFrom, HyperSyncError, toUtf8, type JsonValue } from '@hypersync/base';
import {
  checksumOf,
  DEFAULT_KEY,
  proposed,
  readEntry,
  watchNode,
  withoutReserved,
  type Proposal,
  type ProposeOptions,
  type WatchItem,
} from '@hypersync/host';
import { decodeWrite, formatCursor, parseCursor, type ResumePosition } from '@hypersync/network';
import {
  permissionsFor,
  permissionsForMutation,
  permissionsForProposal,
  permissionsForValue,
  type Permission,
} from '@hypersync/access';
import { fromJson, toJson } from '../bytes-as-json.ts';
import type { Handler } from '../call.ts';
import { sessionOf } from '../idempotency.ts';
import { countedItems } from '../memory/counted-events.ts';
import { answerRead, tagOfEntry, tagOfValues } from '../preconditions.ts';
import { keyAsText, keyIn, optionsOf, receiptOption } from '../store/parameters.ts';
import { metadataOf, siblingAsJson } from '../store/responses.ts';
import { sessionAfter } from '../store/session-token.ts';

interface ProposalBody {
  readonly key?: string | null;
  readonly value: JsonValue;
  readonly expected?: JsonValue;
  readonly mutates?: boolean;
  readonly receipt?: string;
  readonly timeoutMs?: number;
}

/** Result byte of the built-in state for a failed comparison. */
const UNCHANGED = 0;

export const propose: Handler = async ({ body, caller, guard, idempotencyKey, trace, memory }, { node }) => {
  const { key, value, expected, receipt, timeoutMs } = body as ProposalBody;
  const named = permissionsForProposal(key ?? undefined, value === null, expected !== undefined);
  guard.require(named);
  const proposal = proposalIn(body as ProposalBody);
  const permissions = encodedPermissions(proposal) ?? named;
  const options: ProposeOptions = {
    ...receiptOption(receipt),
    ...(timeoutMs === undefined ? {} : { timeoutMs }),
    ...(idempotencyKey === null ? {} : { session: sessionOf(caller, idempotencyKey, body) }),
    ...trace,
  };
  // A comparison that fails returns the current value.
  if (expected !== undefined) await node().store.roomFor({ type: 'range', key: toUtf8(key ?? '') }, memory.room);
  const committed = await guard.perform(permissions, (reauthorize) =>
    node().propose(proposal, { ...options, readmit: reauthorize }),
  );
  const { answer, position, certificate, node: answered, attempts, current } = committed;
  return {
    success: expected === undefined || answer?.[0] !== UNCHANGED,
    value,
    ...(current === undefined ? {} : { current: current && toJson(current) }),
    answer: answer === null ? null : toJson(answer),
    position,
    certificate: certificate.length === 0 ? null : Buffer.from(certificate).toString('base64'),
    node: answered,
    attempts,
  };
};

/** Returns the permissions for a proposal whose bytes encode a write or a mutation, and otherwise null. */
function encodedPermissions(proposal: Proposal): readonly Permission[] | null {
  const written = proposal instanceof Uint8Array ? decodeWrite(proposal) : null;
  if (written !== null) return permissionsForValue(written.key);
  const isMutation = typeof proposal === 'object' && 'kind' in proposal && proposal.kind === 'mutate';
  return isMutation ? permissionsForMutation(proposal.key, proposal.value) : null;
}

function proposalIn({ key = null, value, expected, mutates = false }: ProposalBody): Proposal {
  if (expected !== undefined && (key === null || mutates))
    throw new HyperSyncError(
      codes.invalidRequest,
      'The request body: $.expected requires $.key and cannot be combined with $.mutates.',
    );
  const bytes = value === null ? null : fromJson(value, '$.value');
  if (bytes !== null && mutates) return { kind: 'mutate', key: key ?? DEFAULT_KEY, value: bytes };
  if (bytes !== null && key === null) return bytes;
  const held = expected === undefined ? {} : { expected: expected === null ? null : fromJson(expected, '$.expected') };
  return { key: key ?? DEFAULT_KEY, value: bytes, ...held };
}

export const read: Handler = async (call, context) => {
  const node = context.node();
  const { key, revision } = call.parameters as { key: string; revision?: number };
  const [bytes, options] = [keyIn(call, 'key')!, optionsOf(call)];
  const permissions = permissionsFor('keys:read', { key: bytes });
  const needsStore = (): boolean => node.store.isAvailable || revision !== undefined;
  if (needsStore()) {
    try {
      const { entry, ...reading } = await call.guard.perform(permissions, (reauthorize) =>
        readEntry(node, { key: bytes, revision }, { ...options, readmit: reauthorize }, call.memory.room),
      );
      return answerRead(call.preconditions, tagOfEntry(entry), () => {
        const values = entry === undefined ? [] : [toJson(entry.value)];
        return { key, values, ...reading, node: node.id, ...(entry && metadataOf(entry)) };
      });
    } catch (thrown) {
      // A migration may have taken the store away meanwhile.
      if (errorFrom(thrown).code !== codes.unsupportedOperation || needsStore()) throw thrown;
    }
  }
  await node.store.roomFor({ type: 'range', key: bytes }, call.memory.room);
  const { values, typed, position } = await call.guard.perform(permissions, (reauthorize) =>
    node.read(keyAsText(bytes), { ...options, readmit: reauthorize }),
  );
  return answerRead(call.preconditions, tagOfValues(values), () => ({
    key,
    typed: typed?.map(siblingAsJson),
    values: values.map(toJson),
    position,
    node: node.id,
    ...sessionAfter(call, position),
  }));
};

const sizeOfItem = (item: WatchItem): number => (item.type === 'decision' ? (item.decision.value?.length ?? 0) : 0);

/**
 * Streams decisions, with log positions as event IDs. Without total order, an ID only shows that the client is
 * reconnecting.
 */
export const watchDecisions: Handler = async (call, { node, streams }) => {
  const { guard, parameters, lastEventId, memory } = call;
  const asked = node();
  if (asked.ended !== null) throw asked.ended;
  const from = positionAfter(lastEventId ?? parameters['after']?.toString());
  const withChecksums = parameters['ids'] === 'checksum';
  const idBefore = (next: ResumePosition, checksum: string | undefined): string =>
    formatCursor(withChecksums ? { ...next, checksum } : next);
  return streams.answerWhileReady<WatchItem>(
    call,
    () => countedItems(watchNode(asked, from), sizeOfItem, memory),
    (event) => {
      if (event.type === 'bearing') {
        const { next, missed } = event;
        const id = idBefore(next, event.checksum);
        return missed ? { id, event: 'gap', data: { next } } : { id };
      }
      if (event.type !== 'decision') return null;
      const { applied } = event;
      const { position, proposer } = event.decision;
      const visible = withoutReserved(event.decision, () => guard.seesReserved());
      const { key, value } = proposed(asked.descriptor, visible);
      return {
        ...(position.class === 'total-order'
          ? { id: idBefore({ epoch: position.epoch, index: position.index + 1 }, checksumOf(event.decision)) }
          : {}),
        event: 'decision',
        data: {
          key: key === '' ? null : key,
          value: value === null ? null : toJson(value),
          position,
          proposer,
          applied,
        },
      };
    },
  );
};

/** A position before every decision, from which a watch starts with a gap. */
const UNKNOWN_POSITION = { epoch: 0, index: 1 };

/** Returns the position after an event ID. Without an ID it is null, which means from now. */
function positionAfter(id: string | undefined): ResumePosition | null {
  return id === undefined || id === '' ? null : (parseCursor(id) ?? UNKNOWN_POSITION);
}
