import { ByteReader, ByteWriter, FrontierCut, type Vector, equalVectors, zeroVector } from '@hypersync/consensus-kit';
import { readSparse, writeSparse } from '@hypersync/consensus-kit/leaderless';
import { LIMITS } from '@hypersync/base';
import type { Epoch, Lane } from '@hypersync/interface';
import { readClaim, writeClaim, type Claim } from './membership/swim-view.ts';
import { readRumour, writeRumour, type Rumour } from './rumour.ts';
import { readItems, writeItems, type Item } from './store/items.ts';
import { MAX_SPANS, type Span } from './store/rumour-store.ts';

const VERSION = 1;
const NAMES = [
  'gossip',
  'digest',
  'ping',
  'ping-request',
  'ack',
  'nack',
  'graft',
  'prune',
  'have',
  'want',
  'fetch',
  'chunk',
] as const;
const MAX_RUMOURS = 65_536;
/** One day, in ms. */
const MAX_BACKOFF = 86_400_000;

/**
 * The body of a message. Every message also piggybacks membership claims.
 * - `gossip`: rumours, pushed or sent in reply to a request, with the sender's frontier. `also` lists the other
 *   recipients of the same rumours. `more` asks the receiver to request the next batch.
 * - `digest`: push-pull. Carries the sender's matrix clock, its out-of-order spans and the end-of-epoch cut. If
 *   `answered` is true, the receiver sends no digest in return.
 * - `ping`, `ping-request`, `ack`: SWIM. `sequence` is chosen by the requester, and `about` is the probed member. A
 *   `fallback` ping is sent and answered on the bulk lane.
 * - `nack`: the helper got no reply from `about` (Lifeguard).
 * - `graft`, `prune`: add a mesh link, or remove it for `backoffMs`.
 * - `have`, `want`: GossipSub's IHAVE and IWANT.
 * - `fetch`, `chunk`: a new member reads the inherited state. A chunk without items marks its end.
 */
export type Body =
  | {
      readonly type: 'gossip';
      readonly frontier: Vector;
      readonly rumours: readonly Rumour[];
      readonly also: readonly number[];
      readonly more: boolean;
      /** The events that the receiver needs next, but the sender has evicted. Never empty. */
      readonly gaps?: readonly Span[];
    }
  | {
      readonly type: 'digest';
      readonly matrix: readonly Vector[];
      readonly beyond: readonly Span[];
      readonly cut: FrontierCut;
      readonly answered: boolean;
      /** The last counter of each origin that the sender has evicted. Never all zeros. */
      readonly evicted?: Vector;
    }
  | { readonly type: 'ping'; readonly sequence: number; readonly fallback: boolean }
  | { readonly type: 'ping-request'; readonly sequence: number; readonly target: number }
  | { readonly type: 'ack' | 'nack'; readonly sequence: number; readonly about: number }
  | { readonly type: 'fetch'; readonly offset: number }
  | { readonly type: 'chunk'; readonly offset: number; readonly items: readonly Item[]; readonly frontier: Vector }
  | { readonly type: 'graft' }
  | { readonly type: 'prune'; readonly backoffMs: number }
  | { readonly type: 'have' | 'want'; readonly spans: readonly Span[] };

/** A message to send. `lane` defaults to `control`. */
export interface Outgoing {
  readonly to: number;
  readonly body: Body;
  readonly lane?: Lane;
}

export interface Message {
  readonly claims: readonly Claim[];
  readonly body: Body;
}

export function encodeMessage(epoch: Epoch, { claims, body }: Message): Uint8Array {
  const writer = new ByteWriter(256).u8(VERSION).varint(epoch).u8(NAMES.indexOf(body.type));
  writer.list(claims, writeClaim);
  switch (body.type) {
    case 'gossip':
      writer.bool(body.more).list(body.also, (inner, member) => inner.varint(member));
      writeSparse(writer, body.frontier);
      writer.list(body.rumours, writeRumour);
      if (body.gaps !== undefined) writer.list(body.gaps, writeSpan);
      break;
    case 'digest':
      writer.bool(body.answered);
      writeMatrix(writer, body.matrix);
      writer.list(body.beyond, writeSpan);
      body.cut.writeTo(writer);
      if (body.evicted !== undefined) writeSparse(writer, body.evicted);
      break;
    case 'fetch':
      writer.varint(body.offset);
      break;
    case 'chunk':
      writer.varint(body.offset);
      writeItems(writer, body.items);
      writeSparse(writer, body.frontier);
      break;
    case 'ping':
      writer.varint(body.sequence).bool(body.fallback);
      break;
    case 'ping-request':
      writer.varint(body.sequence).varint(body.target);
      break;
    case 'ack':
    case 'nack':
      writer.varint(body.sequence).varint(body.about);
      break;
    case 'prune':
      writer.varint(body.backoffMs);
      break;
    case 'have':
    case 'want':
      writer.list(body.spans, writeSpan);
      break;
    case 'graft': // no fields
  }
  return writer.finish();
}

/** Decodes a message. Returns null if it is malformed or belongs to another epoch or cluster size. */
export function decodeMessage(bytes: Uint8Array, epoch: Epoch, members: number): Message | null {
  const reader = new ByteReader(bytes);
  if (reader.u8() !== VERSION || reader.varint() !== epoch || bytes.length > LIMITS.messageBytes) return null;
  const type = NAMES[reader.u8()];
  const claims = reader.list(members, () => readClaim(reader, members));
  if (type === undefined || !reader.ok) return null;
  const body = readBody(reader, type, members);
  return reader.done() ? { claims, body } : null;
}

function readBody(reader: ByteReader, type: Body['type'], members: number): Body {
  switch (type) {
    case 'gossip':
      return readGossip(reader, members);
    case 'digest':
      return readDigest(reader, members);
    case 'fetch':
      return { type, offset: reader.varint() };
    case 'chunk':
      return { type, offset: reader.varint(), items: readItems(reader), frontier: readSparse(reader, members) };
    case 'ping':
      return { type, sequence: reader.varint(), fallback: reader.bool() };
    case 'ping-request':
      return { type, sequence: reader.varint(), target: reader.varint(members - 1) };
    case 'ack':
    case 'nack':
      return { type, sequence: reader.varint(), about: reader.varint(members - 1) };
    case 'graft':
      return { type };
    case 'prune':
      return { type, backoffMs: reader.varint(MAX_BACKOFF) };
    case 'have':
    case 'want':
      return { type, spans: reader.list(MAX_SPANS, () => readSpan(reader, members)) };
  }
}

function readGossip(reader: ByteReader, members: number): Body {
  const more = reader.bool();
  const also = reader.list(members, () => reader.varint(members - 1));
  const frontier = readSparse(reader, members);
  const rumours = reader.list(MAX_RUMOURS, () => readRumour(reader, members));
  const body = { type: 'gossip', more, also, frontier, rumours } as const;
  if (reader.remaining === 0) return body;

  const gaps = reader.list(members, () => readSpan(reader, members));
  if (gaps.length === 0) reader.fail();
  return { ...body, gaps };
}

function readDigest(reader: ByteReader, members: number): Body {
  const answered = reader.bool();
  const matrix = readMatrix(reader, members);
  const beyond = reader.list(MAX_SPANS, () => readSpan(reader, members));
  const body = { type: 'digest', answered, matrix, beyond, cut: FrontierCut.read(reader, members) } as const;
  if (reader.remaining === 0) return body;

  const evicted = readSparse(reader, members);
  if (evicted.every((counter) => counter === 0)) reader.fail();
  return { ...body, evicted };
}

/**
 * Whether a message is valid at the cluster's feature version. Pinned rumours need `pins`. Gaps, eviction reports and
 * the messages of a joining member need `evicts`.
 */
export function isAllowed(body: Body, { evicts, pins }: Readonly<Record<'evicts' | 'pins', boolean>>): boolean {
  if (body.type === 'gossip' && !pins && body.rumours.some(({ isPinned }) => isPinned)) return false;
  return evicts || !('gaps' in body || 'evicted' in body || body.type === 'fetch' || body.type === 'chunk');
}

/**
 * Writes a list of frontiers, and then each member's index in that list, because most members share one of a few
 * frontiers. Rows share an entry if they are the same array, or equal and adjacent. All-zero rows are omitted.
 */
function writeMatrix(writer: ByteWriter, matrix: readonly Vector[]): void {
  const frontiers = new Map<Vector, number>();
  const rows: { readonly member: number; readonly index: number }[] = [];
  let last: Vector | null = null;
  for (const [member, row] of matrix.entries()) {
    const same: Vector = last !== null && equalVectors(last, row) ? last : row;
    last = same;
    const known = frontiers.get(same);
    if (known === undefined && same.every((counter) => counter === 0)) continue;
    const index = known ?? frontiers.size;
    frontiers.set(same, index);
    rows.push({ member, index });
  }
  writer.list([...frontiers.keys()], writeSparse);
  writer.list(rows, (inner, { member, index }) => inner.varint(member).varint(index));
}

function readMatrix(reader: ByteReader, members: number): readonly Vector[] {
  const frontiers = reader.list(members, () => readSparse(reader, members));
  const nothing = zeroVector(members);
  const matrix = nothing.map(() => nothing);
  const rows = reader.varint(members);
  let next = 0;
  for (let i = 0; i < rows && reader.ok; i++) {
    const member = reader.varint(members - 1);
    const frontier = frontiers[reader.varint(members - 1)];
    if (member < next || frontier === undefined) reader.fail();
    else matrix[member] = frontier;
    next = member + 1;
  }
  return matrix;
}

function writeSpan(writer: ByteWriter, { origin, from, to }: Span): void {
  writer.varint(origin).varint(from).varint(to);
}

function readSpan(reader: ByteReader, members: number): Span {
  return { origin: reader.varint(members - 1), from: reader.varint(), to: reader.varint() };
}

/** Describes a message for traces. Decodes only the header, because the vectors depend on the cluster size. */
export function describeMessage(bytes: Uint8Array): string {
  const reader = new ByteReader(bytes);
  const version = reader.u8();
  const epoch = reader.varint();
  const name = NAMES[reader.u8()];
  if (!reader.ok || version !== VERSION || name === undefined) return `not a gossip message (${bytes.length} bytes)`;
  return `${name} epoch=${epoch} claims=${reader.varint()} ${bytes.length}B`;
}
