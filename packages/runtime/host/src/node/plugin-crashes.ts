import type { NodeId } from '@hypersync/interface';
import type { NodeEvent } from '../epoch/node-event.ts';
import type { Health } from '../health/health.ts';
import { isPluginFault } from '../plugins/faults.ts';
import type { PeerCalls } from '../requests/peer-calls.ts';

const TOPIC = 'plugin-crashes';
/**
 * How long a crash counts. A mechanism restarts within a minute, and may then run until a peer has restarted too and
 * sends it a message.
 */
const WINDOW_MS = 180_000;

interface WatchedNode {
  readonly id: NodeId;
  readonly peerCalls: Pick<PeerCalls, 'call' | 'serve'>;
  readonly fault: Error | null;
  readonly health: Health;
}

/**
 * Distinguishes a plugin that keeps crashing from a plugin that has restarted once, on this member and on the
 * others.
 */
export class PluginCrashes {
  readonly #node: WatchedNode;
  /** The times of the last two crashes in this epoch, oldest first. */
  #times: readonly number[] = [];

  constructor(node: WatchedNode) {
    this.#node = node;
    node.peerCalls.serve(TOPIC, async () => Uint8Array.of(Number(this.isCrashing)));
  }

  onEvent(event: NodeEvent): void {
    if (event.type === 'epoch') this.#times = [];
    if (event.type === 'node-failed' && isPluginFault(event.error))
      this.#times = [...this.#times.slice(-1), performance.now()];
  }

  /** Whether this member's plugin is down after a crash, or has recently crashed twice. */
  get isCrashing(): boolean {
    const recent = this.#times.filter((at) => performance.now() - at < WINDOW_MS);
    return recent.length === 2 || isPluginFault(this.#node.fault);
  }

  /** Returns the reachable members on which the plugin is crashing. It asks nobody while no member has failed. */
  async members(): Promise<readonly NodeId[]> {
    const { id: self, health, peerCalls } = this.#node;
    if (!this.isCrashing && health.members.every(({ state }) => state !== 'failed')) return [];
    const reachable = health.members.filter(({ state }) => state !== 'unreachable').map(({ id }) => id);
    const ask = async (id: NodeId): Promise<boolean> =>
      id === self ? this.isCrashing : (await peerCalls.call(id, TOPIC, new Uint8Array(), 'control'))[0] === 1;
    const answers = await Promise.allSettled(reachable.map(ask));
    return reachable.filter((_, i) => answers[i]!.status === 'fulfilled' && answers[i]!.value);
  }
}
