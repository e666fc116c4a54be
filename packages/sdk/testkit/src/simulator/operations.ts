import { bytesEqual, toHex } from '@hypersync/base';
import type { Guarantee, Micros, NodeId, Op, Position, ReadLevel, Ticket } from '@hypersync/interface';
import type { HistoryEntry } from './options.ts';

/** The client id of the final reads, which run on every node at the end of a run. */
export const FINAL_READ_CLIENT = -1;

/** One client operation, including all its attempts. */
export interface Operation<G extends Guarantee = Guarantee> {
  readonly id: number;
  readonly client: number;
  readonly session: number;
  readonly sequence: number;
  readonly kind: 'write' | 'read';
  /** The requested read level. Null for writes and for reads that go through the log. */
  readonly level: ReadLevel | null;
  readonly key: string;
  readonly value: Uint8Array;
  /** The proposed operation, or null if it is sent as a `read` input. */
  op: Op<G> | null;
  readonly call: Micros;
  node: NodeId;
  /** The time of the last attempt, which went to `node`. */
  tried: Micros;
  return: Micros | null;
  values: string[];
  position: Position<G> | null;
  attempts: number;
  /** The number of pending attempts. */
  open: number;
  /** True if an attempt ended as `unknown` or its node crashed. */
  unsure: boolean;
  /** True if the client has stopped retrying and no attempt can have taken effect. */
  failed: boolean;
  /** True while the client is waiting for the result. */
  awaited: boolean;
}

/** One pending request for an operation, at the node with the index `node`. */
export interface Attempt<G extends Guarantee = Guarantee> {
  readonly operation: Operation<G>;
  readonly node: number;
  readonly runNumber: number;
  readonly since: Micros;
}

/** The first byte of every value that a client writes. */
const MARK = 0x48;

/** All operations of a run, and their pending attempts. */
export class Operations<G extends Guarantee = Guarantee> {
  readonly all: Operation<G>[] = [];
  readonly attempts = new Map<Ticket, Attempt<G>>();
  readonly #valueBytes: number;
  #nextTicket = 1;

  constructor(valueBytes: number) {
    this.#valueBytes = valueBytes;
  }

  /** Returns a unique value that encodes the operation's id, padded with bytes derived from the id. */
  valueOf(id: number): Uint8Array {
    const bytes = new Uint8Array(this.#valueBytes);
    const view = new DataView(bytes.buffer);
    view.setUint8(0, MARK);
    view.setUint32(1, id);
    for (let i = 5; i < bytes.length; i++) bytes[i] = (id * 31 + i * 7) & 0xff;
    return bytes;
  }

  /** Returns the operation that has exactly this value, or null. */
  named(value: Uint8Array): Operation<G> | null {
    if (value.length !== this.#valueBytes || value[0] !== MARK) return null;
    const id = new DataView(value.buffer, value.byteOffset).getUint32(1);
    const operation = this.all[id];
    return operation !== undefined && bytesEqual(operation.value, value) ? operation : null;
  }

  /** Returns a value's operation id, or its bytes in hex if no operation has this value. */
  nameOf(value: Uint8Array): string {
    const operation = this.named(value);
    return operation === null ? `0x${toHex(value)}` : String(operation.id);
  }

  /** Allocates a ticket. Stop and administrative requests, which are not client operations, call this directly. */
  ticket(): Ticket {
    return this.#nextTicket++;
  }

  attempt(operation: Operation<G>, node: number, runNumber: number, now: Micros): Ticket {
    const ticket = this.ticket();
    operation.attempts++;
    operation.tried = now;
    operation.open++;
    this.attempts.set(ticket, { operation, node, runNumber, since: now });
    return ticket;
  }

  history(): HistoryEntry[] {
    return this.all.map((operation) => ({
      id: operation.id,
      client: operation.session,
      node: operation.node,
      kind: operation.kind,
      level: operation.level,
      key: operation.key,
      values: operation.kind === 'write' ? [String(operation.id)] : operation.values,
      call: operation.call,
      return: operation.return,
      outcome: operation.return !== null ? 'ok' : operation.failed ? 'failed' : 'unknown',
      position: operation.position,
    }));
  }
}
