import {
  ByteReader,
  ByteWriter,
  decodeBroadcast,
  encodeBroadcast,
  FIRST_FREE_TAG,
  type BroadcastStatement,
} from '@hypersync/consensus-kit';
import type { Grid, GridPoint } from './grid.ts';

/** The tag in a report's first byte. */
export const REPORT = FIRST_FREE_TAG;
const DONE = FIRST_FREE_TAG + 1;

/** A member's value in a round. If `final` is true, it is also its value in all later rounds. */
export interface RoundValue {
  readonly point: GridPoint;
  readonly final: boolean;
}

/** A message of the protocol. A member persists each statement before it sends it. */
export type Statement =
  /** A step of the reliable broadcast of a round's value. */
  | { readonly kind: 'broadcast'; readonly statement: BroadcastStatement }
  /** A bit mask of the members whose values the sender has for the round. The witness technique uses it. */
  | { readonly kind: 'report'; readonly round: number; readonly members: number }
  /** The sender's output. */
  | { readonly kind: 'done'; readonly point: GridPoint };

export function encodeStatement(grid: Grid, statement: Statement): Uint8Array {
  if (statement.kind === 'broadcast') return encodeBroadcast(statement.statement);
  if (statement.kind === 'report')
    return new ByteWriter(8).u8(REPORT).varint(statement.round).varint(statement.members).finish();
  const writer = new ByteWriter(64).u8(DONE);
  grid.write(writer, statement.point);
  return writer.finish();
}

/** Decodes a statement. Returns null if it is malformed. */
export function decodeStatement(grid: Grid, bytes: Uint8Array): Statement | null {
  const reader = new ByteReader(bytes);
  const tag = reader.u8();
  if (tag === REPORT) {
    const [round, members] = [reader.varint(), reader.varint()];
    return reader.done() ? { kind: 'report', round, members } : null;
  }
  if (tag === DONE) {
    const point = grid.read(reader);
    return reader.done() ? { kind: 'done', point } : null;
  }
  const statement = decodeBroadcast(bytes, maxPayload(grid));
  return statement === null ? null : { kind: 'broadcast', statement };
}

/** Returns the maximum size of an encoded value. A coordinate takes at most eight bytes. */
function maxPayload(grid: Grid): number {
  return 1 + 8 * grid.dimension;
}

/** Returns the maximum size of an encoded statement. */
export function maxStatement(grid: Grid): number {
  return maxPayload(grid) + 16;
}

export function encodeValue(grid: Grid, { point, final }: RoundValue): Uint8Array {
  const writer = new ByteWriter(64).bool(final);
  grid.write(writer, point);
  return writer.finish();
}

export function decodeValue(grid: Grid, bytes: Uint8Array): RoundValue | null {
  const reader = new ByteReader(bytes);
  const final = reader.bool();
  const point = grid.read(reader);
  return reader.done() ? { point, final } : null;
}
