import { fromUtf8 } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { Node } from '../../packages/runtime/host/src/node/node.ts';
import { commandsOf } from './states.ts';
import type { World } from './world.ts';

export interface LoadOptions {
  /** The longest pause between two calls of a client, in ms. */
  readonly pauseMs: number;
  /** Whether to read too. This needs total order in every epoch. */
  readonly reads: boolean;
  /** The timeout of each call. The default is 2000 ms. */
  readonly timeoutMs?: number;
}

/** A writing client on every node, and one reader that checks that reads never go back in time (M4, M14). */
export class Load {
  readonly acknowledged: string[] = [];
  reads = 0;
  readonly #world: World;
  readonly #pauseMs: number;
  readonly #timeoutMs: number;
  readonly #times: number[] = [];
  readonly #work: Promise<unknown>;
  #over = false;

  constructor(world: World, nodes: readonly NodeId[], { pauseMs, reads, timeoutMs = 2000 }: LoadOptions) {
    this.#world = world;
    this.#pauseMs = pauseMs;
    this.#timeoutMs = timeoutMs;
    const clients = [...nodes.map((id) => this.#write(id)), ...(reads ? [this.#read(nodes)] : [])];
    this.#work = Promise.all(clients).catch((thrown: unknown) => world.simulation.fail(thrown));
  }

  async end(): Promise<void> {
    this.#over = true;
    await this.#work;
  }

  /** Returns the longest time without an acknowledged command, in simulated ms. */
  gapSince(start: number): number {
    const times = [start, ...this.#times.filter((time) => time > start)];
    return Math.max(...times.slice(1).map((time, i) => time - times[i]!));
  }

  async #write(id: NodeId): Promise<void> {
    for (let n = 0; !this.#over; n++) {
      // Two writes in one turn make a packed entry.
      const keys = n % 4 === 3 ? [`${id}${n}`, `${id}${n}+`] : [`${id}${n}`];
      await Promise.all(keys.map((key) => this.#writeOnce(id, key)));
      await this.#pause();
    }
  }

  async #writeOnce(id: NodeId, key: string): Promise<void> {
    const world = this.#world;
    const node = world.node(id);
    const done = await node.propose({ key, value: 'v' }, { timeoutMs: this.#timeoutMs }).catch(() => null);
    // A crashed node acknowledges nothing.
    if (done === null || node.ended !== null || world.isDead(id)) return;
    this.acknowledged.push(key);
    this.#times.push(world.simulation.ms);
    world.notifier.notify();
  }

  async #read(nodes: readonly NodeId[]): Promise<void> {
    for (let seen = 0, turn = 0; !this.#over; turn++) {
      const before = Math.max(seen, this.acknowledged.length);
      const node = this.#world.node(nodes[turn % nodes.length]!);
      const answer = await node.read('', { level: 'linearizable', timeoutMs: this.#timeoutMs }).catch(() => null);
      const count = answer === null ? undefined : countIn(answer.values, node);
      if (count !== undefined) {
        seen = count;
        if (seen < before) throw new Error(`${node.id} shows ${seen} commands after ${before} were there`);
        this.reads++;
      }
      await this.#pause();
    }
  }

  #pause(): Promise<void> {
    const { simulation } = this.#world;
    return simulation.pass(simulation.random.between(1, this.#pauseMs));
  }
}

/** A `CommandLog` answers with the number of commands. The built-in state is inspected right after the read instead. */
function countIn([value]: readonly Uint8Array[], node: Node): number | undefined {
  return value === undefined ? (node.store.status?.keys ?? commandsOf(node)?.length) : Number(fromUtf8(value));
}
