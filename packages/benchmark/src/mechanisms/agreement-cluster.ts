import type { ConsensusMechanism, Effects, Input, MechanismPlugin, Micros } from '@hypersync/interface';

type G = 'approximate';

const HOP: Micros = 1000;
/** Maximum message delay in hops. Random delays make members proceed from different values. Links are FIFO. */
const MOST_LATENCY = 8;
/** Longer than any agreement takes without faults. */
const MOST_HOPS = 20_000;

interface Flight {
  readonly from: string;
  readonly bytes: Uint8Array;
}

/** The cost of one agreement. */
export interface Agreed {
  /** Total CPU time of all members, in ms. */
  readonly cpu: number;
  /** The part of `cpu` spent until all members reached round 1. */
  readonly firstRound: number;
  /** `status().detail.round` of each member at its end. */
  readonly rounds: readonly number[];
}

/** An in-process cluster for approximate agreement, with virtual time, instant storage and variable link delays. */
export class AgreementCluster {
  readonly #ids: readonly string[];
  readonly #nodes: ReadonlyMap<string, ConsensusMechanism<G>>;
  /** In-flight messages by arrival hop and recipient. */
  readonly #inFlight = new Map<number, Map<string, Flight[]>>();
  /** The latest arrival hop on each link. */
  readonly #lastOn = new Map<string, number>();
  readonly #draw: (most: number) => number;
  #hops = 0;
  #tickets = 0;
  #open = 0;

  /** `draw(n)` gives a whole number from 0 to n - 1. */
  constructor(
    plugin: MechanismPlugin<G>,
    size: number,
    config: Readonly<Record<string, unknown>>,
    draw: (most: number) => number,
  ) {
    this.#draw = draw;
    const problems = plugin.validateConfig(config, size);
    if (problems.length > 0) throw new TypeError(`${plugin.descriptor.id}: ${JSON.stringify(problems)}`);
    this.#ids = Array.from({ length: size }, (_, i) => `n${String(i + 1).padStart(2, '0')}`);
    const members = this.#ids.map((id) => ({ id, weight: 1 }));
    const init = (self: string) => ({ self, members, epoch: 1, seed: 1, now: 0, config, applied: 0 });
    this.#nodes = new Map(this.#ids.map((id) => [id, plugin.create(init(id), new Map())]));
  }

  /** Submits one reading per member and runs until all have a result. */
  agree(readings: readonly (readonly number[])[]): Agreed {
    const start = process.cpuUsage();
    for (const [i, id] of this.#ids.entries()) {
      const op = { kind: 'input', value: readings[i]! } as const;
      this.#open++;
      this.#step(id, [{ t: 'propose', ticket: ++this.#tickets, op, session: i + 1, sequence: this.#tickets }]);
    }
    let firstRound: number | null = null;
    for (const end = this.#hops + MOST_HOPS; this.#open > 0; this.#hop()) {
      if (this.#hops === end) throw new TypeError(`no agreement after ${MOST_HOPS} hops`);
      if (firstRound === null && Math.min(...this.#rounds()) > 0) firstRound = spentSince(start);
    }
    const cpu = spentSince(start);
    const rounds = this.#rounds();
    while (this.#inFlight.size > 0) this.#hop();
    return { cpu, firstRound: firstRound ?? cpu, rounds };
  }

  #rounds(): number[] {
    return [...this.#nodes.values()].map((node) => Number(node.status().detail['round']));
  }

  #hop(): void {
    this.#hops++;
    const arriving = this.#inFlight.get(this.#hops);
    this.#inFlight.delete(this.#hops);
    for (const [id, node] of this.#nodes) {
      const deadline = node.nextDeadline();
      const inputs: Input<G>[] = (arriving?.get(id) ?? []).map(({ from, bytes }) => ({ t: 'message', from, bytes }));
      if (deadline !== null && deadline <= this.#hops * HOP) inputs.unshift({ t: 'time' });
      if (inputs.length > 0) this.#step(id, inputs);
    }
  }

  #step(id: string, inputs: readonly Input<G>[]): void {
    this.#perform(id, this.#nodes.get(id)!.step(this.#hops * HOP, inputs));
  }

  #perform(id: string, effects: Effects<G>): void {
    for (const { to, bytes } of effects.send)
      for (const peer of to === 'all' ? this.#ids : [to]) if (peer !== id) this.#send(id, peer, bytes);
    for (const { outcome } of effects.resolve) {
      if (outcome.kind !== 'committed') throw new TypeError(`${id} answers ${outcome.kind}`);
      this.#open--;
    }
    const last = effects.persist.at(-1);
    if (last !== undefined) this.#step(id, [{ t: 'durable', token: last.token }]);
  }

  #send(from: string, to: string, bytes: Uint8Array): void {
    const link = `${from} ${to}`;
    const at = Math.max(this.#lastOn.get(link) ?? 0, this.#hops + 1 + this.#draw(MOST_LATENCY));
    this.#lastOn.set(link, at);
    const arriving = this.#inFlight.get(at) ?? new Map<string, Flight[]>();
    this.#inFlight.set(at, arriving);
    const flights = arriving.get(to) ?? [];
    arriving.set(to, flights);
    flights.push({ from, bytes });
  }
}

function spentSince(start: NodeJS.CpuUsage): number {
  const { user, system } = process.cpuUsage(start);
  return (user + system) / 1000;
}
