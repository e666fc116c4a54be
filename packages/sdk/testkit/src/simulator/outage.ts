import { Prng } from '@hypersync/consensus-kit';
import type { Guarantee, Micros } from '@hypersync/interface';
import type { Clients } from './clients.ts';
import type { SimNode } from './node.ts';
import type { Outage } from './options.ts';
import { violated } from './failures/violation.ts';
import type { WorldContext } from './world-context.ts';

const STREAM = 9;
/** The client ID of the scenario's own writes. It is lower than every client ID of the recovery phase. */
const CLIENT = -1000;

/** The world, with the components that `OutageScenario` calls. */
interface OutageContext<G extends Guarantee> extends WorldContext<G> {
  readonly clients: Clients<G>;
}

/**
 * Runs the `outage` option. One member is out of step from a fifth to three fifths of the fault phase, and all members
 * must be ready at its end. Other members are then lost up to the fault bound, so that recovery needs this member.
 */
export class OutageScenario<G extends Guarantee> {
  readonly #world: OutageContext<G>;
  readonly #outage: Outage;
  readonly #random: Prng;

  constructor(world: OutageContext<G>, outage: Outage) {
    this.#world = world;
    this.#outage = outage;
    this.#random = new Prng(world.options.seed, STREAM);
  }

  plan(): void {
    const world = this.#world;
    const fifth = Math.floor(world.duration / 5);
    // This write makes sure that even an otherwise idle cluster has made a decision before the outage.
    world.at(Math.floor(fifth / 2), () => this.#write(this.#random.pick(world.live)));
    world.at(fifth, () => {
      const candidates = this.#leadersLast(world.live);
      const member = candidates.at(this.#outage.member === 'leader' ? -1 : 0)!;
      world.log(() => `outage of node ${member.id}: ${this.#outage.kind}`);
      const end = this.#begin(member, 3 * fifth);
      if (this.#outage.hasRequest && member.up) this.#write(member);
      world.at(3 * fifth, end);
      world.at(world.duration - 1, () => this.#checkAndLoseOthers(member));
    });
  }

  /** Starts the outage, and returns the function that ends it at the time `until`. */
  #begin(member: SimNode<G>, until: Micros): () => void {
    const world = this.#world;
    const others = world.nodes.filter((node) => node !== member);
    const inbound = others.map((other) => [other, member] as const);
    const outbound = others.map((other) => [member, other] as const);
    switch (this.#outage.kind) {
      case 'isolated':
        return this.#cut([...inbound, ...outbound]);
      case 'inbound-cut':
        return this.#cut(inbound);
      case 'outbound-cut':
        return this.#cut(outbound);
      case 'paused':
        return this.#pause([member], until);
      case 'others-paused':
        return this.#pause(others, until);
      case 'down':
        // The crash follows the request closely, so that the request is still pending.
        world.at(world.now + this.#random.between(100, 3000), () => world.crash(member, this.#random));
        return () => world.start(member);
      case 'isolated-then-restarted': {
        const restore = this.#cut([...inbound, ...outbound]);
        return () => {
          world.crash(member, this.#random);
          restore();
          world.start(member);
        };
      }
    }
  }

  #cut(links: readonly (readonly [SimNode<G>, SimNode<G>])[]): () => void {
    const { network } = this.#world;
    for (const [from, to] of links) network.cut(from.index, to.index);
    return () => {
      for (const [from, to] of links) network.restore(from.index, to.index);
    };
  }

  /** Pauses nodes. They resume by themselves, so the returned function has nothing to do. */
  #pause(nodes: readonly SimNode<G>[], until: Micros): () => void {
    for (const node of nodes) node.busyUntil = until;
    return () => {};
  }

  #write(node: SimNode<G>): void {
    this.#world.clients.ask(CLIENT, 'write', null, 'k0', node, () => {});
  }

  /** Loses followers before the leader, because a change of leader could bring the member back and hide a fault. */
  #checkAndLoseOthers(member: SimNode<G>): void {
    const world = this.#world;
    const unready = world.live.find((node) => node.mechanism?.status().ready !== true);
    if (unready !== undefined)
      violated('liveness', `Node "${unready.id}" is not ready after the outage of node "${member.id}".`);
    for (const node of this.#leadersLast(world.live.filter((other) => other !== member))) {
      if (world.faultyWeight() + node.weight > world.toleratedWeight) continue;
      world.log(() => `node ${node.id} is permanently lost`);
      world.crash(node, this.#random);
      world.lose(node);
      world.driver.coverage.count('loss after an outage');
    }
  }

  /** Shuffles nodes, and moves those that consider themselves the leader to the end. */
  #leadersLast(nodes: readonly SimNode<G>[]): SimNode<G>[] {
    const rank = (node: SimNode<G>): number => (node.mechanism?.status().leader === node.id ? 1 : 0);
    return this.#random.shuffle(nodes).toSorted((a, b) => rank(a) - rank(b));
  }
}
