import type { Prng } from '@hypersync/consensus-kit';
import type { Guarantee, Micros } from '@hypersync/interface';
import { honestHalves } from '../attackers/twin-routing.ts';
import { isMessageKind, streamOf } from './faults.ts';
import type { SimNode } from './node.ts';
import { FAULT_KINDS, type FaultKind } from './options.ts';
import type { WorldContext } from './world-context.ts';

type ScheduledKind = Exclude<FaultKind, 'loss' | 'duplicate' | 'reorder' | 'delay'>;

/**
 * The maximum time for which a targeted new leader keeps running. It is enough for a flush and the messages behind it.
 */
const NEW_LEADER_LIFETIME: Micros = 4000;

/** Combines two node indexes into one number. A simulation has fewer than 256 nodes. */
const linkId = (from: number, to: number): number => from * 256 + to;

/** Injects the faults that have a start time and a duration. Each planned kind is scheduled at least once. */
export class ScheduledFaults<G extends Guarantee> {
  readonly #world: WorldContext<G>;
  readonly #slow = new Map<SimNode<G>, number>();
  readonly #returning = new Map<SimNode<G>, { readonly random: Prng; readonly length: Micros }>();
  #stopped = false;
  /** Set while new leaders are being targeted. See `#loseNewLeaders`. */
  #leaderLoss: { readonly random: Prng; readonly spared: Set<string>; injected: boolean } | null = null;
  /** The partition kinds that have cut each link. */
  readonly #partitionsByLink = new Map<number, Set<ScheduledKind>>();

  constructor(world: WorldContext<G>) {
    this.#world = world;
  }

  plan(): void {
    const { plan, duration, options } = this.#world;
    if (options.cutHonest !== undefined) this.#cutHonest(options.cutHonest);
    for (const kind of FAULT_KINDS) {
      const times = plan[kind];
      if (times === undefined || isMessageKind(kind)) continue;
      const random = streamOf(options.seed, kind);
      for (let i = 0; i < times; i++) {
        const latest = kind === 'absence' ? duration / 5 : (duration * 17) / 20;
        const begin = random.between(Math.floor(duration / 20), Math.floor(latest));
        const length = random.between(Math.floor(duration / 50), Math.floor(duration / 5));
        this.#world.at(begin, () => this.#inject(kind, random, length));
      }
    }
  }

  /** Schedules the `cutHonest` partition. It heals at the end of the fault phase at the latest. */
  #cutHonest([from, until]: readonly [Micros, Micros]): void {
    const { honest, network } = this.#world;
    const halves = honestHalves(honest.map(({ id }) => id));
    const pairs = honest.flatMap((a) => honest.filter((b) => halves.get(a.id) !== halves.get(b.id)).map((b) => [a, b]));
    this.#world.at(from, () => {
      for (const [a, b] of pairs) network.cut(a!.index, b!.index);
    });
    this.#later(until, () => {
      for (const [a, b] of pairs) network.restore(a!.index, b!.index);
    });
  }

  stop(): void {
    this.#stopped = true;
    this.#leaderLoss = null;
    this.#slow.clear();
  }

  diskFactor(node: SimNode<G>): number {
    return this.#slow.get(node) ?? 1;
  }

  /** Counts a dropped message for the partitions that cut its link. A partition that drops nothing is not counted. */
  cutMessage(from: number, to: number): void {
    for (const owner of this.#partitionsByLink.get(linkId(from, to)) ?? []) this.#world.counts[owner]++;
  }

  #inject(kind: ScheduledKind, random: Prng, length: Micros): void {
    if (this.#stopped) return;
    const { nodes } = this.#world;
    const node = this.#victim(random);
    switch (kind) {
      case 'slow-link':
        this.#slowLinks(node, random, length);
        return;
      case 'partition-symmetric':
      case 'partition-asymmetric':
      case 'partition-partial':
        this.#partition(kind, node, random, length);
        return;
      case 'crash':
        this.#crash(kind, [node], random, length);
        return;
      case 'power-cut':
        this.#crash(kind, nodes, random, Math.ceil(length / 4));
        return;
      case 'absence':
        // Keep the node down for at least half of the fault phase, so that the others compact the entries that it
        // misses.
        this.#crash(kind, [node], random, Math.floor(this.#world.duration / 2));
        return;
      case 'pause':
        this.#world.counts.pause++;
        this.#world.log(() => `node ${node.id} pauses for ${length} us`);
        node.busyUntil = Math.max(node.busyUntil, this.#world.now + length);
        return;
      case 'clock-drift':
        this.#drift(node, random, length);
        return;
      case 'slow-disk':
        this.#world.counts['slow-disk']++;
        this.#slow.set(node, random.between(5, 200));
        this.#later(length, () => this.#slow.delete(node));
        return;
      case 'suspicion':
        this.#suspect(random);
        return;
      case 'sync-error':
        node.syncFails = node.up;
        this.#returning.set(node, { random, length });
        return;
      case 'bit-rot':
        if (random.chance(1, 2)) this.#loseNewLeaders(node, random);
        else this.#corruptDisk(node, random);
        return;
    }
  }

  /**
   * Picks the node for a fault. Half of the time it picks a leader, if there is one, because leader faults test the
   * most.
   */
  #victim(random: Prng): SimNode<G> {
    const any = random.pick(this.#world.nodes);
    if (!random.chance(1, 2)) return any;
    const leaders = this.#world.honest.filter((node) => node.mechanism?.status().leader === node.id);
    return leaders.length === 0 ? any : random.pick(leaders);
  }

  #later(length: Micros, end: () => void): void {
    this.#world.at(this.#world.now + length, () => {
      if (!this.#stopped) end();
    });
  }

  /**
   * Crashes nodes and restarts them later. Half of the time their disks stall first, which exposes acknowledgements
   * that were sent before the data was durable.
   */
  #crash(kind: 'crash' | 'power-cut' | 'absence', victims: readonly SimNode<G>[], random: Prng, length: Micros): void {
    const stall = random.chance(1, 2) ? random.between(2000, 60_000) : 0;
    if (stall > 0) for (const node of victims) this.#slow.set(node, random.between(20, 200));
    this.#world.at(this.#world.now + stall, () => {
      if (this.#stopped) return;
      this.#world.counts[kind]++;
      for (const node of victims) {
        this.#slow.delete(node);
        this.#world.crash(node, random);
        node.downReasons++;
        this.#later(length + random.nextInt(length), () => {
          node.downReasons--;
          this.#world.start(node);
        });
      }
    });
  }

  /** Handles a failed fsync. The node stops immediately and later restarts with whatever reached the disk. */
  syncFailed(node: SimNode<G>): void {
    const { random, length } = this.#returning.get(node)!;
    this.#world.counts['sync-error']++;
    this.#world.log(() => `fsync fails on node ${node.id}, so its driver stops it`);
    this.#world.crash(node, random);
    node.downReasons++;
    this.#later(length, () => {
      node.downReasons--;
      this.#world.start(node);
    });
  }

  /**
   * Simulates a corrupt record. A driver detects it and never restarts the node, because a member that has lost state
   * must not vote. The fault is injected only if the mechanism's fault bound allows losing this node.
   */
  #corruptDisk(node: SimNode<G>, random: Prng): void {
    const world = this.#world;
    if (!node.honest || !this.#mayLose(node)) return;
    world.counts['bit-rot']++;
    world.log(() => `node ${node.id} has a corrupt record and is permanently lost`);
    world.crash(node, random);
    world.lose(node);
  }

  /**
   * From now on, permanently loses each new leader just after it takes over, as far as the fault bound allows. Only
   * some peers receive its first messages. If no new leader appears before the faults end, `other` is lost instead.
   */
  #loseNewLeaders(other: SimNode<G>, random: Prng): void {
    const { honest, now, duration } = this.#world;
    const leaders = honest.filter((node) => node.mechanism?.status().leader === node.id);
    const leaderLoss = { random, spared: new Set(leaders.map(({ id }) => id)), injected: false };
    this.#leaderLoss = leaderLoss;
    this.#later(Math.floor(duration * 0.95) - now, () => {
      if (!leaderLoss.injected) this.#corruptDisk(other, random);
    });
  }

  /** Called after every step, before its messages are sent. */
  stepped(node: SimNode<G>): void {
    if (this.#leaderLoss === null || !node.honest || node.mechanism?.status().leader !== node.id) return;
    const { random, spared } = this.#leaderLoss;
    if (spared.has(node.id)) return;
    if (!this.#mayLose(node)) {
      this.#leaderLoss = null;
      return;
    }
    this.#leaderLoss.injected = true;
    spared.add(node.id);
    const { network, nodes, now, duration } = this.#world;
    for (const peer of nodes) if (peer !== node && random.chance(1, 2)) network.cut(node.index, peer.index);
    this.#later(Math.min(random.nextInt(NEW_LEADER_LIFETIME), duration - now - 1), () =>
      this.#corruptDisk(node, random),
    );
  }

  #mayLose(node: SimNode<G>): boolean {
    const world = this.#world;
    return !world.lost.has(node) && world.faultyWeight() + node.weight <= world.toleratedWeight;
  }

  #drift(node: SimNode<G>, random: Prng, length: Micros): void {
    const ppm = random.between(-300_000, 300_000);
    this.#world.counts['clock-drift']++;
    this.#world.log(() => `the clock of node ${node.id} runs at rate ${(1 + ppm / 1_000_000).toFixed(3)}`);
    node.clock.setRate(this.#world.now, ppm);
    this.#later(length, () => node.clock.setRate(this.#world.now, 0));
  }

  /** Slows down one node's outgoing links or a random set of links, so that messages on other links overtake them. */
  #slowLinks(node: SimNode<G>, random: Prng, length: Micros): void {
    const { network, nodes, counts } = this.#world;
    const oneNode = random.chance(1, 2);
    const extra = random.between(2000, 40_000);
    const links = nodes.flatMap((from) =>
      nodes
        .filter((to) => to !== from && (oneNode ? from === node : random.chance(1, 3)))
        .map((to) => [from, to] as const),
    );
    counts['slow-link']++;
    this.#world.log(
      () => `links slow down by ${extra} us: ${links.map(([from, to]) => `${from.id} -> ${to.id}`).join(', ')}`,
    );
    for (const [from, to] of links) network.slow(from.index, to.index, extra);
    this.#later(length, () => {
      for (const [from, to] of links) network.slow(from.index, to.index, 0);
    });
  }

  /** Passes a random, possibly false, failure-detector report to a node. */
  #suspect(random: Prng): void {
    const [node, peer] = random.sample(this.#world.nodes, 2);
    if (node === undefined || peer === undefined) return;
    this.#world.counts.suspicion++;
    this.#world.driver.offer(node, { t: 'suspicion', node: peer.id, phi: random.nextInt(20) });
  }

  #partition(kind: ScheduledKind, victim: SimNode<G>, random: Prng, length: Micros): void {
    const cuts = this.#drawCuts(kind, victim, random);
    const { network, nodes } = this.#world;
    this.#world.log(
      () => `${kind}: ${cuts.map(([a, b]) => `node ${nodes[a]!.id} cannot reach node ${nodes[b]!.id}`).join('; ')}`,
    );
    for (const [from, to] of cuts) {
      network.cut(from, to);
      const link = linkId(from, to);
      this.#partitionsByLink.set(link, (this.#partitionsByLink.get(link) ?? new Set()).add(kind));
    }
    this.#later(length, () => {
      this.#world.log(() => `${kind} heals`);
      for (const [from, to] of cuts) network.restore(from, to);
    });
  }

  #drawCuts(kind: ScheduledKind, victim: SimNode<G>, random: Prng): [number, number][] {
    const others = this.#world.nodes.filter((node) => node !== victim).map((node) => node.index);
    const all = [victim.index, ...random.shuffle(others)];
    const cuts: [number, number][] = [];
    if (all.length < 2) return cuts;
    if (kind === 'partition-partial') {
      // The remaining links form either a star around one node or a chain.
      const chain = random.chance(1, 2);
      for (let i = 0; i < all.length; i++)
        for (let k = 0; k < all.length; k++) {
          const joined = chain ? Math.abs(i - k) <= 1 : i === 0 || k === 0;
          if (!joined) cuts.push([all[i]!, all[k]!]);
        }
      if (cuts.length === 0) cuts.push([all[0]!, all[1]!], [all[1]!, all[0]!]);
      return cuts;
    }
    const split = random.between(1, all.length - 1);
    const outward = random.chance(1, 2);
    for (const a of all.slice(0, split))
      for (const b of all.slice(split)) {
        if (outward || kind === 'partition-symmetric') cuts.push([a, b]);
        if (!outward || kind === 'partition-symmetric') cuts.push([b, a]);
      }
    return cuts;
  }
}
