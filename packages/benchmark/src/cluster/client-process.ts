/** @file The benchmark's side of a load generator, and the messages that the two exchange. */
import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { askProcess } from '../ask-process.ts';
import type { Contestant } from './contestants.ts';
import type { Fill } from './data/fill.ts';
import { environmentFor, isRunning } from './processes.ts';
import type { Timed } from './timing.ts';

const LOAD = fileURLToPath(new URL('cluster-load.ts', import.meta.url));
export const VALUE_BYTES = 256;
export const FEW_KEYS = 256;

/** Keeps `depth` requests in flight for `ms` milliseconds. Reads are linearizable. */
export interface Load {
  /** With HyperSync's client library, a `write` is a proposal, and a `put` is a request of the data model. */
  readonly action: 'write' | 'put' | 'read';
  readonly depth: number;
  readonly ms: number;
  /** The requests in flight are spread evenly over this many connections. @default 1 */
  readonly connections?: number;
  /** Each request picks its key at random among this many. @default FEW_KEYS */
  readonly keys?: number;
  /** The size of a value. @default VALUE_BYTES */
  readonly bytes?: number;
}

/** The result of a `Load`. */
export interface Measured extends Timed {
  /** The last key that was used. */
  readonly key: string;
  /** The value of all writes. It is different in each load. */
  readonly value: Uint8Array;
}

/** The result of a linearizable read. */
export interface Inspected {
  /** The revision of the whole store. */
  readonly revision: number;
  readonly value: Uint8Array | undefined;
}

/** A command to the load generator. */
export type Order =
  | Load
  /** Opens this many connections and closes any others, so that a load does not include handshakes. */
  | { readonly action: 'connect'; readonly connections: number }
  | { readonly action: 'inspect'; readonly key: string }
  /** Kills a member, makes this many writes in sequence, and returns the time in ms that the slowest one took. */
  | { readonly action: 'failover'; readonly pid: number; readonly writes: number }
  | Fill
  /** Starts to overwrite the keys of a fill in the background. */
  | { readonly action: 'keep-writing'; readonly keys: number; readonly bytes: number; readonly depth: number }
  /** Returns the longest time in ms without an acknowledged background write, since the last such order. */
  | { readonly action: 'gap' };

/** One load generator. */
export class ClientProcess implements AsyncDisposable {
  readonly #cluster: Contestant;
  readonly #child: ChildProcess;

  /**
   * @param profiles The directory for its CPU profile.
   * @param program The load generator. A program other than `cluster-load.ts` takes its orders through `ask`.
   */
  constructor(cluster: Contestant, profiles?: string, program = LOAD) {
    this.#cluster = cluster;
    this.#child = fork(program, [cluster.kind], { serialization: 'advanced', env: environmentFor(profiles) });
  }

  async measure(load: Load, memberIndex: number): Promise<Measured> {
    return (await this.order(load, [memberIndex])) as Measured;
  }

  async inspect(memberIndex: number, key = 'key'): Promise<Inspected> {
    return (await this.order({ action: 'inspect', key }, [memberIndex])) as Inspected;
  }

  order(order: Order, memberIndexes: readonly number[]): Promise<unknown> {
    return this.ask(order, memberIndexes);
  }

  ask(order: object, memberIndexes: readonly number[]): Promise<unknown> {
    return askProcess(this.#child, [order, this.#cluster.target(memberIndexes)]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#child.connected) this.#child.disconnect();
    if (isRunning(this.#child)) await once(this.#child, 'exit');
  }
}
