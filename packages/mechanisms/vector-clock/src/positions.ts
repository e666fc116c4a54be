import {
  ByteReader,
  ByteWriter,
  readVector,
  toRecord,
  type Vector,
  type Writers,
  writeVector,
} from '@hypersync/consensus-kit';
import { NO_SESSION_ID, type Decision, type Epoch, type NodeId, type Position } from '@hypersync/interface';
import { sameDot, type Sibling } from './dotted-store.ts';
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
  readonly #ids: readonly string[];
  readonly #nodes: readonly NodeId[];
  readonly #self: number;
  #last: { readonly delivered: Vector; readonly position: Position<'causal'> } | null = null;

  constructor(epoch: Epoch, { ids, nodes, self }: Writers) {
    this.#epoch = epoch;
    this.#ids = ids;
    this.#nodes = nodes;
    this.#self = self;
  }

  at({ author, counter, past }: Pick<CausalEvent, 'author' | 'counter' | 'past'>): Position<'causal'> {
    const dot = { node: this.#ids[author]!, counter };
    return { class: 'causal', epoch: this.#epoch, dot, context: toRecord(this.#ids, past) };
  }

  /** Returns the decision for an event whose key now holds `siblings`. */
  decision(event: CausalEvent, siblings: readonly Sibling[]): Decision<'causal'> {
    const { author, session, sequence, key, value } = event;
    const proposer = this.#nodes[author]!;
    const decision = { position: this.at(event), proposer, session, sequence, key, value, certificate: NOTHING };
    return siblings.length === 1 && sameDot(siblings[0]!, event) ? decision : withChange(decision, siblings);
  }

  /** Returns the decision for a key that a snapshot has changed. */
  merged(position: Position<'causal'>, key: string, siblings: readonly Sibling[]): Decision<'causal'> {
    const { author, value } = siblings.at(-1) ?? { author: this.#self, value: NOTHING };
    const proposer = this.#nodes[author]!;
    const decision = { position, proposer, session: NO_SESSION_ID, sequence: 0, key, value, certificate: NOTHING };
    return siblings.length === 1 ? decision : withChange(decision, siblings);
  }

  /** Decodes a receipt. The vector of an earlier epoch is shorter, and reads as zeros beyond its end. */
  fromReceipt(receipt: Uint8Array): Position<'causal'> {
    const reader = new ByteReader(receipt);
    const [author, counter] = [reader.varint(), reader.varint()];
    return this.at({ author, counter, past: readVector(reader, this.#ids.length) });
  }

  /** Returns this member's position. Cached, because most steps deliver nothing. */
  of(delivered: Vector): Position<'causal'> {
    if (this.#last?.delivered === delivered) return this.#last.position;
    const dot = { node: this.#ids[this.#self]!, counter: delivered[this.#self]! };
    const position = { class: 'causal', epoch: this.#epoch, dot, context: toRecord(this.#ids, delivered) } as const;
    this.#last = { delivered, position };
    return position;
  }
}

function withChange(decision: Decision<'causal'>, siblings: readonly Sibling[]): Decision<'causal'> {
  return { ...decision, change: siblings.length === 0 ? 'delete' : 'update' };
}
