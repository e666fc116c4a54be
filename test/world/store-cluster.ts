import type { NodeId } from '@hypersync/interface';
import type { StoreRequest, StoreResponse } from '@hypersync/network';
import { STATES } from './states.ts';
import type { World, WorldOptions } from './world.ts';

export const NODES: readonly NodeId[] = ['a', 'b', 'c', 'd'];
/** Long enough for any mechanism to replace a leader, in simulated ms. */
export const PATIENCE_MS = 60_000;

export const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

/** Four members with the built-in store, which take a checkpoint every few commands. */
export function storeCluster(...mechanisms: readonly string[]): WorldOptions {
  return { ...STATES.store, mechanisms, nodes: NODES, member: (id) => ({ publicKey: id }) };
}

export function execute<Request extends StoreRequest>(
  world: World,
  id: NodeId,
  request: Request,
): Promise<StoreResponse<Request>> {
  return world.node(id).store.execute(request, { timeoutMs: PATIENCE_MS });
}

/** Writes keys that are never overwritten, four at a time, and remembers them. */
export class Writer {
  readonly acknowledged: string[] = [];
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
  }

  async write(id: NodeId, count: number): Promise<void> {
    for (let done = 0; done < count; done += 4) {
      const keys = [0, 1, 2, 3].map((i) => `k${this.acknowledged.length + i}`);
      const node = this.#world.node(id);
      await Promise.all(keys.map((key) => node.propose({ key, value: 'v' }, { timeoutMs: PATIENCE_MS })));
      this.acknowledged.push(...keys);
    }
  }
}
