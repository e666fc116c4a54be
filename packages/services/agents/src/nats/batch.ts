/**
 * @file The format of messages between gateways. A batch is a 32-bit big-endian header length, a JSON header and the
 * payloads. The header is `[gateway, sequence, [[kind, to, from, requestId, payloadLength, deadline?], ...]]`. The
 * acknowledgment is a JSON array with one result per message, and shows the receiver's clock in a NATS header. Gateways
 * of 0.5.0 neither send nor read deadlines and clocks.
 */
import { LIMITS } from '@hypersync/base';
import type { DeliveryStatus, GroupCounts } from '../core/agent-host.ts';
import { isName, type Envelope } from '../core/checks.ts';
import { isGatewayId } from './subjects.ts';

/** The header of an acknowledgment that holds the receiver's `performance.now()`. */
export const CLOCK_HEADER = 'HyperSync-Clock';

const KINDS = ['direct', 'request', 'group', 'reply', 'failure'] as const;

/** One message in a batch. */
export interface WireMessage extends Envelope {
  readonly kind: (typeof KINDS)[number];
  /** Connects a reply or failure to its request. It is 0 for other messages. */
  readonly requestId: number;
  /** When a request expires: by the sender's clock while it is queued, and by the receiver's in a batch. */
  readonly deadline?: number | undefined;
}

/** The messages that one gateway sends to another in one NATS request. */
export interface Batch {
  readonly gateway: string;
  readonly sequence: number;
  readonly messages: readonly WireMessage[];
}

/** The result for one message: its status or, for a group message, its counts. */
export type Result = DeliveryStatus | GroupCounts;
type Header = [string, number, [number, string, string | null, number, number, number?][]];

/** Returns an upper bound for the bytes that a message adds to a batch. */
export const encodedSizeOf = ({ to, from, payload }: WireMessage): number =>
  payload.length + to.length + (from?.length ?? 0) + 64;

export function encodeBatch({ gateway, sequence, messages }: Batch): Uint8Array {
  const rows = messages.map(({ kind, to, from, requestId, payload, deadline }) => {
    const row = [KINDS.indexOf(kind), to, from, requestId, payload.length];
    return deadline === undefined ? row : [...row, deadline];
  });
  const header = Buffer.from(JSON.stringify([gateway, sequence, rows]));
  const bytes = Buffer.allocUnsafe(messages.reduce((sum, { payload }) => sum + payload.length, 4 + header.length));
  let offset = bytes.writeUInt32BE(header.length) + header.copy(bytes, 4);
  for (const { payload } of messages) {
    bytes.set(payload, offset);
    offset += payload.length;
  }
  return bytes;
}

/** Decodes a batch. Payloads are copied, so that a queued message does not retain the batch. Throws if malformed. */
export function decodeBatch(data: Uint8Array): Batch {
  const bytes = Buffer.from(data.buffer, data.byteOffset, data.length);
  let offset = 4 + bytes.readUInt32BE();
  const [gateway, sequence, rows] = JSON.parse(bytes.toString('utf8', 4, offset)) as Header;
  const messages = rows.map(([kindIndex, to, from, requestId, length, deadline]) => {
    const kind = KINDS[kindIndex];
    const hasNames = isName(to) && (from === null || isName(from));
    const hasLength = Number.isInteger(length) && length >= 0 && length <= LIMITS.agentPayloadBytes;
    const hasNumbers = Number.isSafeInteger(requestId) && (deadline === undefined || Number.isFinite(deadline));
    if (typeof kind !== 'string' || !hasNames || !hasLength || !hasNumbers)
      throw new TypeError('a message is malformed');
    const payload = Buffer.allocUnsafe(length);
    bytes.copy(payload, 0, offset, (offset += length));
    return { kind, to, from, requestId, payload, deadline };
  });
  if (!isGatewayId(gateway) || !Number.isSafeInteger(sequence) || offset !== bytes.length)
    throw new TypeError('the batch is malformed');
  return { gateway, sequence, messages };
}

/** Decodes the acknowledgment of `count` messages. Throws if it is malformed. */
export function decodeResults(text: string, count: number): readonly Result[] {
  const results: unknown = JSON.parse(text);
  if (Array.isArray(results) && results.length === count && results.every(isResult)) return results;
  throw new TypeError('the acknowledgment is malformed');
}

function isResult(value: unknown): value is Result {
  if (Array.isArray(value)) return value.length === 2 && value.every(Number.isSafeInteger);
  return value === 'accepted' || value === 'absent' || value === 'full';
}
