import type { ByteReader, ByteWriter } from '../codec.ts';

/**
 * Identifies a round of queries. `incarnation` is the asking node's run number, which keeps a restarted node from
 * counting replies to earlier queries.
 */
interface RoundId {
  readonly incarnation: number;
  readonly round: number;
}

/** The messages of `QuorumReads`. They are authenticated by the transport, and never relayed. */
export type ReadMessage =
  | (RoundId & { readonly t: 'query' })
  /** `voted` is the sender's `ReadProgress.voted` when the query arrived. */
  | (RoundId & { readonly t: 'reply'; readonly voted: number });

export function writeReadMessage(writer: ByteWriter, message: ReadMessage): void {
  writer.bool(message.t === 'reply');
  writer.varint(message.incarnation).varint(message.round);
  if (message.t === 'reply') writer.varint(message.voted);
}

export function readReadMessage(reader: ByteReader): ReadMessage {
  const isReply = reader.bool();
  const incarnation = reader.varint();
  const round = reader.varint();
  return isReply ? { t: 'reply', incarnation, round, voted: reader.varint() } : { t: 'query', incarnation, round };
}

/** Describes a message in one line, for traces. The caller checks `reader.ok`. */
export function describeReadMessage(reader: ByteReader): string {
  const message = readReadMessage(reader);
  const text = `read ${message.t} ${message.incarnation}.${message.round}`;
  return message.t === 'reply' ? `${text}, voted ${message.voted}` : text;
}
