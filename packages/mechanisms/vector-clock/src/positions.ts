import { ByteReader, ByteWriter, readVector, toRecord, type Vector, writeVector } from '@hypersync/consensus-kit';
import type { Decision, Epoch, NodeId, Position } from '@hypersync/interface';
import type { CausalEvent } from './event.ts';

const NOTHING = new Uint8Array(0);

/** Encodes the position of a put for the session table, so that a retry gets the same reply. */
export function encodeReceipt({ author, counter, past }: CausalEvent): Uint8Array {
  const writer = new ByteWriter().varint(author).varint(counter);
  writeVector(writer, past);
  return writer.finish();
}

/** Converts events and vectors to the interface's positions and decisions. */
export class Positions {
  readonly #epoch: Epoch;
  readonly #members: readonly NodeId[];
  readonly #self: number;
  #last: { readonly delivered: Vector; readonly position: Position<'causal'> } | null = null;

  constructor(epoch: Epoch, members: readonly NodeId[], self: number) {
    this.#epoch = epoch;
    this.#members = members;
    this.#self = self;
  }

  at({ author, counter, past }: Pick<CausalEvent, 'author' | 'counter' | 'past'>): Position<'causal'> {
    const dot = { node: this.#members[author]!, counter };
    return { class: 'causal', epoch: this.#epoch, dot, context: toRecord(this.#members, past) };
  }

  decision(event: CausalEvent): Decision<'causal'> {
    const { author, session, sequence, key, value } = event;
    const proposer = this.#members[author]!;
    return { position: this.at(event), proposer, session, sequence, key, value, certificate: NOTHING };
  }

  fromReceipt(receipt: Uint8Array): Position<'causal'> {
    const reader = new ByteReader(receipt);
    const [author, counter] = [reader.varint(), reader.varint()];
    return this.at({ author, counter, past: readVector(reader, this.#members.length) });
  }

  /** Returns this member's position. Cached, because most steps deliver nothing. */
  of(delivered: Vector): Position<'causal'> {
    if (this.#last?.delivered === delivered) return this.#last.position;
    const dot = { node: this.#members[this.#self]!, counter: delivered[this.#self]! };
    const position = { class: 'causal', epoch: this.#epoch, dot, context: toRecord(this.#members, delivered) } as const;
    this.#last = { delivered, position };
    return position;
  }
}
