import { Prng } from '@hypersync/consensus-kit';
import type { Guarantee, Micros } from '@hypersync/interface';
import type { Clients } from './clients.ts';
import type { SimNode } from './node.ts';
import type { WorldContext } from './world-context.ts';

const STREAM = 10;
/** The client ID of the scenario's own writes. It is lower than every client ID of the recovery phase. */
const CLIENT = -1001;
/** The replay starts at most this many messages before the snapshot's last decision. */
const MAX_REWIND = 12;
/** The longest pause between two replayed bursts, as a share of the fault phase. It exceeds a typical timeout. */
const MAX_PAUSE = 1 / 12;

/** The world, with the components that `EclipseScenario` calls. */
interface EclipseContext<G extends Guarantee> extends WorldContext<G> {
  readonly clients: Clients<G>;
}

/**
 * Runs the `eclipse` option. One member is down while the others compact their logs. As soon as it has installed a
 * snapshot, it is cut off from incoming messages and may restart. It then hears only an attacker, which slowly replays
 * the messages that it received around the time of that snapshot. The member's own messages still reach everyone, so
 * the others can hold whatever it signs against it.
 */
export class EclipseScenario<G extends Guarantee> {
  readonly #world: EclipseContext<G>;
  readonly #random: Prng;
  readonly #victim: SimNode<G>;
  readonly #attacker: SimNode<G>;
  /** The messages that the attacker has received, each with the number of decisions at that time. */
  readonly #history: { readonly decisions: number; readonly bytes: Uint8Array }[] = [];
  #hasBegun = false;

  constructor(world: EclipseContext<G>, attacker: SimNode<G>) {
    this.#world = world;
    this.#random = new Prng(world.options.seed, STREAM);
    this.#victim = this.#random.pick(world.honest);
    this.#attacker = attacker;
  }

  plan(): void {
    const world = this.#world;
    const tenth = Math.floor(world.duration / 10);
    world.at(3000 + this.#random.between(0, tenth), () => world.crash(this.#victim, this.#random));
    world.at(3000 + this.#random.between(3 * tenth, 5 * tenth), () => world.start(this.#victim));
  }

  /** Called for every message that a node receives. */
  received(node: SimNode<G>, bytes: Uint8Array): void {
    if (node === this.#attacker) this.#history.push({ decisions: this.#world.oracle.decisions, bytes });
  }

  /**
   * Called when an honest node takes a snapshot. The attacker, which has no application, takes the same one, because a
   * snapshot cannot get a quorum without it while the member is down.
   */
  compacted(index: number, state: Uint8Array): void {
    this.#world.driver.later(this.#attacker, { t: 'compact', index, state });
  }

  /** Called when a node installs a snapshot of the first `index` decisions. */
  installed(node: SimNode<G>, index: number): void {
    const world = this.#world;
    if (node !== this.#victim || this.#hasBegun || world.healed) return;
    this.#hasBegun = true;
    world.driver.coverage.count('eclipse');
    world.log(() => `node ${node.id} now hears only the old messages that node ${this.#attacker.id} replays`);
    for (const peer of world.nodes) if (peer !== node) world.network.cut(peer.index, node.index);
    const afterSnapshot = this.#history.findLastIndex(({ decisions }) => decisions < index) + 1;
    const first = Math.max(0, afterSnapshot - this.#random.nextInt(MAX_REWIND + 1));
    this.#later(this.#random.between(100, 5000), () => {
      if (this.#random.chance(3, 4)) this.#kill(node);
      this.#later(10_000, () => {
        world.start(node);
        // A member without work runs no timers.
        if (node.up) world.clients.ask(CLIENT, 'write', null, 'k0', node, () => {});
        this.#replay(first);
      });
    });
  }

  /** Ends a node's process. Unlike a power loss, that keeps the unflushed writes, and so the snapshot. */
  #kill(node: SimNode<G>): void {
    node.disk.crash(node.disk.pending.length);
    this.#world.crash(node, this.#random);
  }

  /** Replays a few messages from position `first` of the history, and continues after a pause. */
  #replay(first: number): void {
    const burst = this.#history.slice(first, first + this.#random.between(1, 3));
    for (const { bytes } of burst) this.#world.driver.arrive(this.#victim, this.#attacker, bytes);
    const pause = this.#random.between(1000, 1000 + Math.floor(this.#world.duration * MAX_PAUSE));
    this.#later(pause, () => this.#replay(first + burst.length));
  }

  /** Schedules a step of the scenario, which ends with the fault phase. */
  #later(delay: Micros, step: () => void): void {
    this.#world.at(this.#world.now + delay, () => {
      if (!this.#world.healed) step();
    });
  }
}
