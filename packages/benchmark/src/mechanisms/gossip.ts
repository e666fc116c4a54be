import type { ConsensusMechanism, Effects, Input, MechanismPlugin, Micros } from '@hypersync/interface';
import { pluginOf } from '../plugins.ts';
import { median, type BenchmarkRow } from '../result.ts';
import { seededIntegers } from '../random.ts';
import { fullViews, partialViews, type MemberViews } from './member-views.ts';

type G = 'convergent';

const SECOND = 1_000_000;
/** The delay of every message, so that elapsed time counts hops. */
const HOP: Micros = 1_000;
const SIZES = [10, 100, 1000, 10_000];
/** Above this cluster size, members have a partial view of `KNOWN` names. */
const LISTED = 1000;
const KNOWN = 100;
const SPREADS = 5;
const FANOUT = 6;
/** Settings that keep anti-entropy from running during the measurement. */
const MESH_ALONE = { antiEntropyIntervalMs: 600_000, idleIntervalMs: 600_000 };

/** Compares dissemination speed with theory, and failure detection with and without Lifeguard, in virtual time. */
export async function gossipRows(): Promise<readonly BenchmarkRow[]> {
  const plugin = (await pluginOf('gossip')) as MechanismPlugin<G>;
  return [...SIZES.map((size) => spreadRow(plugin, size)), ...lifeguardRows(plugin)];
}

/**
 * Measures the rounds, of one hop each, until a published value has reached every member. In theory, pushing to six
 * random members per round takes log7(n) + ln(n)/6 + O(1) rounds (Pittel 1987). The budget allows two rounds for the
 * constant.
 */
function spreadRow(plugin: MechanismPlugin<G>, size: number): BenchmarkRow {
  const listed = size <= LISTED;
  const cluster = new GossipCluster(
    plugin,
    listed ? fullViews(size) : partialViews(size, KNOWN, sequence()),
    size,
    MESH_ALONE,
  );
  cluster.run(4 * SECOND); // Four heartbeats let the mesh stabilize.
  const rounds: number[] = [];
  for (let spread = 0; spread < SPREADS; spread++) {
    const origin = (Math.floor((spread * size) / SPREADS) + spread) % size; // Each origin has a different name.
    const start = cluster.now;
    cluster.publish(origin, Uint8Array.of(spread));
    while (cluster.lacking > 0 && cluster.now < start + SECOND) cluster.run(HOP);
    if (cluster.lacking > 0) throw new TypeError(`a rumour has not reached all of ${size} in a second`);
    rounds.push((cluster.now - start) / HOP);
    cluster.run(SECOND);
  }
  const theory = Math.log(size) / Math.log(FANOUT + 1) + Math.log(size) / FANOUT;
  const ours = median(rounds);
  return {
    group: 'gossip',
    what: `rounds to reach all ${size} nodes${listed ? '' : `, each knowing ${KNOWN - 1} others`}`,
    unit: 'rounds',
    ours,
    peer: { name: 'theory', value: theory, ratio: ours / theory },
    budget: { words: 'theory + 2', met: ours <= Math.ceil(theory) + 2 },
  };
}

const MEMBERS = 48;
const STALLED = 8;
const STALL_TIME = 300 * SECOND;
/** The suspicion timeout of HashiCorp's memberlist, which gives one of 48 members about six seconds to refute. */
const SUSPICION = { suspicionMultiplier: 1 };
const PLAIN_SWIM = { ...SUSPICION, suspicionStretch: 1, maxSelfDoubt: 0 };

/**
 * Repeats the experiment of the Lifeguard paper (Dadgar et al. 2018, section V). Some members are repeatedly starved of
 * CPU time, and suspect the others when they resume. The result counts how often a member that never stalled is
 * declared dead.
 */
function lifeguardRows(plugin: MechanismPlugin<G>): readonly BenchmarkRow[] {
  const [withIt, without] = [SUSPICION, PLAIN_SWIM].map((config) => falsePositives(plugin, config)) as [number, number];
  const [fast, plain] = [SUSPICION, PLAIN_SWIM].map((config) => detectionTime(plugin, config)) as [number, number];
  if (without === 0)
    throw new TypeError('The stalls caused no false positives without Lifeguard, so there is nothing to compare.');
  const row = (
    what: string,
    unit: string,
    ours: number,
    value: number,
    budget: BenchmarkRow['budget'],
  ): BenchmarkRow => ({
    group: 'gossip',
    what,
    unit,
    ours,
    peer: { name: 'without Lifeguard', value, ratio: ours / value },
    budget,
  });
  const words = 'at most a tenth of plain SWIM';
  return [
    row('healthy members declared dead under stalls', 'times', withIt, without, { words, met: withIt <= without / 10 }),
    row('median time to detect a crash', 's', fast, plain, null),
  ];
}

function falsePositives(plugin: MechanismPlugin<G>, config: Readonly<Record<string, number>>): number {
  const cluster = new GossipCluster(plugin, fullViews(MEMBERS), MEMBERS, config);
  const draw = sequence();
  cluster.run(10 * SECOND);
  const until = Array.from({ length: STALLED }, () => cluster.now);
  for (const end = cluster.now + STALL_TIME; cluster.now < end; cluster.run(HOP)) {
    for (let member = 0; member < STALLED; member++) {
      if (cluster.now < until[member]!) continue;
      const stall = draw(2_000, 16_000) * HOP;
      cluster.stall(member, cluster.now + stall);
      until[member] = cluster.now + stall + draw(1, 4) * HOP;
    }
  }
  cluster.run(10 * SECOND);
  return cluster.deaths.filter(({ of }) => of >= STALLED).length;
}

/** Returns a function that draws deterministic integers from `low` to `high`, inclusive. */
function sequence(): (low: number, high: number) => number {
  const draw = seededIntegers(9);
  return (low, high) => low + draw(high - low + 1);
}

/** The median time, in seconds, for the other members to declare a crashed member dead. */
function detectionTime(plugin: MechanismPlugin<G>, config: Readonly<Record<string, number>>): number {
  const cluster = new GossipCluster(plugin, fullViews(MEMBERS), MEMBERS, config);
  cluster.run(10 * SECOND);
  const start = cluster.now;
  cluster.stall(0, Number.MAX_SAFE_INTEGER);
  cluster.run(120 * SECOND);
  const times = cluster.deaths.filter(({ of }) => of === 0).map(({ at }) => (at - start) / SECOND);
  if (times.length !== MEMBERS - 1) throw new TypeError(`${times.length} of ${MEMBERS - 1} have noticed a crash`);
  return median(times);
}

interface Flight {
  readonly from: number;
  readonly bytes: Uint8Array;
}

/** A gossip cluster in one process and in virtual time. Disks have no delay, and every message takes one hop. */
class GossipCluster {
  readonly #known: MemberViews;
  readonly #nodes: readonly ConsensusMechanism<G>[];
  readonly #places: ReadonlyMap<string, number>;
  /** In-flight messages by arrival hop and recipient. */
  readonly #inFlight = new Map<number, Map<number, Flight[]>>();
  readonly #stalledUntil: Micros[];
  readonly #backlog: Flight[][];
  readonly #due: Micros[];
  readonly #views: string[];
  readonly deaths: { readonly of: number; readonly at: Micros }[] = [];
  #ticket = 0;
  now: Micros = 0;
  /** Members that do not have the newest rumour. */
  readonly #lacking = new Set<number>();

  constructor(plugin: MechanismPlugin<G>, known: MemberViews, size: number, config: Readonly<Record<string, number>>) {
    this.#known = known;
    this.#places = new Map(known.names.map((id, i) => [id, i]));
    const members = known.names.map((id) => ({ id, weight: 1 }));
    this.#nodes = Array.from({ length: size }, (_, i) => {
      const self = members[known.nameOf(i)]!.id;
      return plugin.create({ self, members, epoch: 1, seed: i + 1, now: 0, config, applied: 0 }, new Map());
    });
    this.#stalledUntil = this.#nodes.map(() => 0);
    this.#backlog = this.#nodes.map(() => []);
    this.#due = this.#nodes.map(() => 0);
    this.#views = this.#nodes.map(() => '');
  }

  get lacking(): number {
    return this.#lacking.size;
  }

  /**
   * Publishes a value. Members that share the publisher's name are not waited for, since they treat the value as their
   * own.
   */
  publish(member: number, value: Uint8Array): void {
    const name = this.#known.nameOf(member);
    this.#lacking.clear();
    for (const other of this.#nodes.keys())
      if (other === member || this.#known.nameOf(other) !== name) this.#lacking.add(other);
    const op = { kind: 'publish', value } as const;
    this.#step(member, [{ t: 'propose', ticket: ++this.#ticket, op, session: 0, sequence: 0 }]);
  }

  /** Pauses a member until the given time and queues its incoming messages. */
  stall(member: number, until: Micros): void {
    this.#stalledUntil[member] = until;
  }

  run(time: Micros): void {
    for (const end = this.now + time; this.now < end;) {
      this.now += HOP;
      const arriving = this.#inFlight.get(this.now);
      this.#inFlight.delete(this.now);
      for (const [member, flights] of arriving ?? []) this.#backlog[member]!.push(...flights);
      for (let member = 0; member < this.#nodes.length; member++) {
        const waiting = this.#backlog[member]!;
        const isDue = this.#due[member]! <= this.now;
        if ((waiting.length === 0 && !isDue) || this.#stalledUntil[member]! > this.now) continue;
        // As in an event loop, a member that resumes handles its timers before its queued messages.
        if (isDue) this.#step(member, [{ t: 'time' }]);
        const flights = waiting.splice(0);
        if (flights.length === 0) continue;
        this.#step(
          member,
          flights.map(({ from, bytes }) => ({
            t: 'message',
            from: this.#known.names[this.#known.nameOf(from)]!,
            bytes,
          })),
        );
      }
    }
  }

  #step(member: number, inputs: readonly Input<G>[]): void {
    const node = this.#nodes[member]!;
    this.#perform(member, node.step(this.now, inputs));
    this.#due[member] = node.nextDeadline() ?? Number.POSITIVE_INFINITY;
    this.#observe(member, String(node.status().detail['members']));
  }

  #perform(member: number, effects: Effects<G>): void {
    for (const { to, bytes } of effects.send)
      this.#send(member, this.#known.memberOf(member, this.#places.get(to)!), bytes);
    if (effects.deliver.length > 0) this.#lacking.delete(member);
    const last = effects.persist.at(-1);
    if (last === undefined) return;
    this.#perform(member, this.#nodes[member]!.step(this.now, [{ t: 'durable', token: last.token }]));
  }

  #send(from: number, to: number, bytes: Uint8Array): void {
    const at = this.now + HOP;
    const arriving = this.#inFlight.get(at) ?? new Map<number, Flight[]>();
    this.#inFlight.set(at, arriving);
    const flights = arriving.get(to) ?? [];
    arriving.set(to, flights);
    flights.push({ from, bytes });
  }

  /** Records newly declared deaths. A view lists `name=health@incarnation` in name order. */
  #observe(member: number, view: string): void {
    const before = this.#views[member]!;
    if (view === before) return;
    this.#views[member] = view;
    const old = before.split(' ');
    for (const [of, word] of view.split(' ').entries()) {
      if (word.includes('=dead') && old[of]?.includes('=dead') !== true) this.deaths.push({ of, at: this.now });
    }
  }
}
