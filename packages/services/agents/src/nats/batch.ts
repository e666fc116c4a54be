/**
 * @file The format of messages between gateways. A batch is a 32-bit big-endian header length, a JSON header and the
 * payloads. The header is `[gateway, sequence, [[kind, to, from, requestId, payloadLength], ...]]`. The acknowledgment
 * is a JSON array with one result per message.
 */
import { LIMITS } from '@hypersync/base';
import type { DeliveryStatus, GroupCounts } from '../core/agent-host.ts';
import { isName, type Envelope } from '../core/checks.ts';
import { isGatewayId } from './subjects.ts';

const KINDS = ['direct', 'request', 'group', 'reply', 'failure'] as const;

/** One message in a batch. */
export interface WireMessage extends Envelope {
  readonly kind: (typeof KINDS)[number];
  /** Connects a reply or failure to its request. It is 0 for other messages. */
  readonly requestId: number;
}

/** The messages that one gateway sends to another in one NATS request. */
export interface Batch {
  readonly gateway: string;
  readonly sequence: number;
  readonly messages: readonly WireMessage[];
}

/** The result for one message: its status or, for a group message, its counts. */
export type Result = DeliveryStatus | GroupCounts;
type Header = [string, number, [number, string, string | null, number, number][]];

/** Returns an upper bound for the bytes that a message adds to a batch. */
export const encodedSizeOf = ({ to, from, payload }: WireMessage): number =>
  payload.length + to.length + (from?.length ?? 0) + 40;

export function encodeBatch({ gateway, sequence, messages }: Batch): Uint8Array {
  const rows = messages.map((one) => [KINDS.indexOf(one.kind), one.to, one.from, one.requestId, one.payload.length]);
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
  const messages = rows.map(([kindIndex, to, from, requestId, length]) => {
    const kind = KINDS[kindIndex];
    const hasNames = isName(to) && (from === null || isName(from));
    const hasLength = Number.isInteger(length) && length >= 0 && length <= LIMITS.agentPayloadBytes;
    if (typeof kind !== 'string' || !hasNames || !hasLength || !Number.isSafeInteger(requestId))
      throw new TypeError('a message is malformed');
    const payload = Buffer.allocUnsafe(length);
    bytes.copy(payload, 0, offset, (offset += length));
    return { kind, to, from, requestId, payload };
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
