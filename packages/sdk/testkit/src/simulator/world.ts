import { createHash } from 'node:crypto';
import { codes, HyperSyncError } from '@hypersync/base';
import { Prng, WeightTable } from '@hypersync/consensus-kit';
import {
  SUSPECT_PHI,
  type FaultBounds,
  type Guarantee,
  type Input,
  type Member,
  type Micros,
  type Op,
  type Position,
} from '@hypersync/interface';
import type { ApproximateSpace } from '../oracles/approximate-space.ts';
import { oracleFor, type Oracle } from '../oracles/index.ts';
import { Administration } from './administration.ts';
import { Clients } from './clients.ts';
import { LocalClock } from './environment/clock.ts';
import { SignatureOracle } from './environment/crypto.ts';
import { Disk } from './environment/disk.ts';
import { Driver } from './driver.ts';
import { EclipseScenario } from './eclipse.ts';
import { EVENT, EventQueue, type SimEvent } from './environment/event-queue.ts';
import { MessageFaults, noFaults, swarmPlan, type FaultCounts } from './faults.ts';
import { Network } from './environment/network.ts';
import { SimNode } from './node.ts';
import { Operations, type Operation } from './operations.ts';
import type { FaultPlan, SimulationOptions } from './options.ts';
import { OutageScenario } from './outage.ts';
import { Recovery } from './recovery.ts';
import { ScheduledFaults } from './scheduled-faults.ts';
import { Trace } from './failures/trace.ts';
import { violated } from './failures/violation.ts';
import type { WorldContext } from './world-context.ts';

/** Independent random streams, so that a change in one component does not affect the random choices of the others. */
const STREAM = { roles: 1, network: 2, node: 3, driver: 4, application: 5, clients: 6, crypto: 7 } as const;

/** The default event limit. It exceeds any correct run, and stops a flooding mechanism from hanging the test. */
const MAX_EVENTS = 20_000_000;

/**
 * The complete state of one run. `now` is the true time in microseconds since the start, which mechanisms cannot read.
 */
export class World<G extends Guarantee = Guarantee> implements WorldContext<G> {
  readonly options: SimulationOptions<G>;
  readonly duration: Micros;
  readonly plan: FaultPlan;
  readonly queue = new EventQueue();
  readonly trace: Trace;
  readonly nodes: readonly SimNode<G>[];
  readonly honest: readonly SimNode<G>[];
  readonly members: readonly Member[];
  readonly space: ApproximateSpace | null;
  readonly network: Network;
  readonly messageFaults: MessageFaults;
  readonly counts: FaultCounts = noFaults();
  readonly signatures: SignatureOracle;
  readonly operations: Operations<G>;
  readonly oracle: Oracle<G>;
  readonly driver: Driver<G>;
  readonly clients: Clients<G>;
  readonly administration: Administration<G>;
  readonly scheduled: ScheduledFaults<G>;
  readonly recovery: Recovery<G>;
  readonly eclipse: EclipseScenario<G> | null;
  /** The application's random stream, which decides how much applied state survives a crash. */
  readonly random: Prng;
  now: Micros = 0;
  events = 0;
  healed = false;
  readonly lost = new Set<SimNode<G>>();
  /** The largest faulty weight within the declared safety and liveness bounds. */
  readonly toleratedWeight: number;
  #live: readonly SimNode<G>[];
  done = false;
  readonly #byId = new Map<string, SimNode<G>>();
  readonly #restarts: Prng;

  constructor(options: SimulationOptions<G>, verbose: boolean) {
    this.options = options;
    this.duration = options.duration ?? 5_000_000;
    this.plan = planOf(options);
    this.trace = new Trace(verbose);
    this.members = membersOf(options);
    this.space = options.space?.(options.config ?? {}, this.members.length) ?? null;
    this.nodes = this.#makeNodes();
    this.honest = this.nodes.filter((node) => node.honest);
    this.#live = this.honest;
    this.toleratedWeight = toleratedWeight(options.plugin.descriptor.faults, this.members);
    for (const node of this.nodes) this.#byId.set(node.id, node);
    this.random = new Prng(options.seed, STREAM.application);
    this.#restarts = new Prng(options.seed, STREAM.node);
    this.messageFaults = new MessageFaults(options.seed, this.plan, this.duration, this.counts);
    const links = new Prng(options.seed, STREAM.network);
    this.network = new Network(this.nodes.length, links, options, this.messageFaults);
    this.signatures = new SignatureOracle(
      options.seed,
      this.members.map((member) => member.id),
    );
    this.operations = new Operations(options.workload?.valueBytes ?? 16);
    this.oracle = oracleFor<G>(options.plugin.descriptor, this);
    this.driver = new Driver(this, new Prng(options.seed, STREAM.driver));
    this.clients = new Clients(this, new Prng(options.seed, STREAM.clients));
    this.administration = new Administration(this);
    this.scheduled = new ScheduledFaults(this);
    this.recovery = new Recovery(this);
    const attacker = this.nodes.find((node) => !node.honest);
    this.eclipse = options.eclipse === true && attacker !== undefined ? new EclipseScenario(this, attacker) : null;
  }

  #makeNodes(): SimNode<G>[] {
    const { options } = this;
    const random = new Prng(options.seed, STREAM.roles);
    const attackers = options.attackers ?? [];
    const taken = new Map(random.sample(this.members, attackers.length).map((member, i) => [member.id, attackers[i]!]));
    return this.members.map((member, index) => {
      const attacker = taken.get(member.id);
      const plugin = attacker === undefined ? options.plugin : attacker.wrap(options.plugin, this.#attackerOperation);
      const clock = new LocalClock(random.nextInt(1_000_000_000));
      return new SimNode(index, member, plugin, attacker?.name ?? null, new Disk(), clock);
    });
  }

  /** Generates an attacker's proposal for approximate agreement, where the default operation would be rejected. */
  readonly #attackerOperation = (random: Prng): Op<G> | null => {
    if (this.space === null) return null;
    return { kind: 'input', value: this.space.hostile(random) } as Op as Op<G>;
  };

  /** The honest nodes, except those that are permanently lost or kept down while the core recovers. */
  get live(): readonly SimNode<G>[] {
    return this.#live;
  }

  /** Marks a node as permanently lost. */
  lose(node: SimNode<G>): void {
    this.lost.add(node);
    node.downReasons = Number.POSITIVE_INFINITY;
    this.#live = this.#live.filter((one) => one !== node);
  }

  /** Returns the total weight of attackers and permanently lost nodes. */
  faultyWeight(): number {
    return this.nodes.reduce((sum, node) => sum + (node.honest && !this.lost.has(node) ? 0 : node.weight), 0);
  }

  isHonest(id: string): boolean {
    return this.#byId.get(id)?.honest ?? false;
  }

  node(id: string): SimNode<G> | undefined {
    return this.#byId.get(id);
  }

  /**
   * Runs until recovery is complete.
   * @throws ViolationError at the first violation.
   */
  run(checkTraps: () => void): void {
    for (const node of this.nodes) this.at(this.#restarts.nextInt(2000), () => this.start(node));
    this.at(3000, () => this.clients.begin());
    this.scheduled.plan();
    this.administration.plan();
    if (this.options.outage !== undefined) new OutageScenario(this, this.options.outage).plan();
    this.eclipse?.plan();
    this.at(this.duration, () => this.#heal());
    const most = this.options.maxEvents ?? MAX_EVENTS;
    while (!this.done) {
      const event = this.queue.pop();
      if (event === null) return;
      this.now = event.time;
      if (++this.events > most) {
        violated('liveness', `The run exceeded ${most} events. The mechanism is probably flooding the network.`);
        return;
      }
      this.trace.record(event.time, event.kind, event.node & 0xff, event.extra);
      this.#handle(event);
      checkTraps();
    }
    this.oracle.finish();
  }

  #handle(event: SimEvent): void {
    const node = this.nodes[event.node];
    switch (event.kind) {
      case EVENT.call:
        event.call!();
        return;
      case EVENT.message:
        this.driver.arrive(node!, this.nodes[event.extra]!, event.bytes!);
        return;
      case EVENT.timer:
        if (node!.runNumber === event.extra) this.driver.timer(node!, event.time);
        return;
      case EVENT.flush:
        if (node!.runNumber === event.extra) this.driver.flushed(node!);
        return;
      case EVENT.crypto:
        if (node!.runNumber === event.extra) event.call!();
        return;
      case EVENT.wake:
        if (node!.runNumber === event.extra) this.driver.wake(node!);
        return;
    }
  }

  /** Schedules a callback at simulation time `time`. Frequent events use the dedicated event kinds instead. */
  at(time: Micros, call: () => void): void {
    this.queue.push(Math.max(time, this.now), EVENT.call, 255, 0, 0, null, call);
  }

  /** Starts a node from its durable state, unless it is running or a fault keeps it down. */
  start(node: SimNode<G>): void {
    if (node.up || node.downReasons > 0) return;
    node.runNumber++;
    this.driver.create(node, this.members, this.#restarts.nextU32());
  }

  /**
   * Simulates SIGKILL or a power loss. The node loses its memory, its unsent messages and a random suffix of its
   * unflushed writes.
   */
  crash(node: SimNode<G>, random: Prng): void {
    if (!node.up) return;
    const pending = node.disk.pending.length;
    const survivors = random.chance(1, 2) ? 0 : random.nextInt(pending + 1);
    if (survivors < pending) this.counts['lost-writes']++;
    this.log(() => `node ${node.id} crashes, losing ${pending - survivors} of ${pending} unflushed batches`);
    node.disk.crash(survivors);
    node.forget();
    if (node.honest) this.oracle.crashed(node);
    this.clients.crashed(node);
    this.administration.crashed(node);
    if (this.options.reportsCrashes !== true) return;
    for (const peer of this.nodes) {
      if (random.chance(1, 2)) this.driver.later(peer, { t: 'suspicion', node: node.id, phi: SUSPECT_PHI });
    }
  }

  #heal(): void {
    this.healed = true;
    this.log(() => 'all faults end');
    this.messageFaults.active = false;
    this.scheduled.stop();
    this.network.heal();
    const outside = this.options.core === true ? this.#drawOutside() : [];
    if (outside.length > 0)
      this.log(() => `nodes kept down until the core recovers: ${outside.map((node) => node.id).join(', ')}`);
    this.#live = this.#live.filter((node) => !outside.includes(node));
    for (const node of this.nodes) {
      node.syncFails = false;
      if (outside.includes(node)) this.crash(node, this.#restarts);
      else this.#restore(node);
    }
    this.clients.stop();
    this.recovery.begin(outside);
  }

  /** Restarts the nodes that were kept down while the core recovered. */
  restartOutside(outside: readonly SimNode<G>[]): void {
    for (const node of outside) this.#restore(node);
    this.#live = this.honest.filter((node) => !this.lost.has(node));
  }

  #restore(node: SimNode<G>): void {
    if (this.lost.has(node)) return;
    node.downReasons = 0;
    node.clock.setRate(this.now, 0);
    this.start(node);
    if (node.busyUntil > this.now) node.busyUntil = this.now;
    this.driver.scheduleWake(node);
  }

  /** Picks honest nodes to keep down, within the fault tolerance that attackers and lost nodes leave. */
  #drawOutside(): SimNode<G>[] {
    const most = this.toleratedWeight - this.faultyWeight();
    let left = most > 0 ? this.#restarts.between(1, most) : 0;
    return this.#restarts.shuffle(this.#live).filter((node) => {
      if (node.weight > left) return false;
      left -= node.weight;
      return true;
    });
  }

  /** Returns a node's `clock` input: an interval that contains the true wall-clock time, with a per-node offset. */
  wallClock(node: SimNode<G>): Input<G> {
    const bound = this.options.clockError ?? 5000;
    const middle = 1_700_000_000_000_000 + this.now + Math.floor((bound * ((node.index % 3) - 1)) / 2);
    return { t: 'clock', earliest: middle - bound, latest: middle + bound };
  }

  complete(operation: Operation<G>, values: readonly string[], position: Position<G>): void {
    this.clients.readDone(operation, values, position);
  }

  compact(node: SimNode<G>, index: number, state: Uint8Array): void {
    this.driver.later(node, { t: 'compact', index, state });
    this.eclipse?.compacted(index, state);
  }

  log(sentence: () => string): void {
    if (this.trace.verbose) this.trace.log(this.now, sentence());
  }

  /** Returns a SHA-256 hash of all events and the nodes' final fingerprints. */
  digest(): string {
    const hash = createHash('sha256').update(this.trace.digest());
    for (const node of this.nodes) hash.update(node.mechanism?.fingerprint() ?? new Uint8Array(0));
    return hash.digest('hex');
  }
}

function planOf(options: SimulationOptions): FaultPlan {
  if (options.faults === 'none') return {};
  return options.faults === undefined || options.faults === 'swarm' ? swarmPlan(options.seed) : options.faults;
}

/** Returns the largest integer weight w with w * denominator < numerator * total, for both safety and liveness. */
export function toleratedWeight({ safety, liveness }: FaultBounds, members: readonly Member[]): number {
  const total = members.reduce((sum, member) => sum + member.weight, 0);
  const most = [safety, liveness].map(({ numerator, denominator }) => Math.ceil((numerator * total) / denominator) - 1);
  return Math.max(0, Math.min(...most));
}

/** Returns the members sorted by id, as mechanisms expect. */
function membersOf(options: SimulationOptions): readonly Member[] {
  const { nodes, members, attackers = [] } = options;
  if ((nodes === undefined) === (members === undefined))
    throw new HyperSyncError(
      codes.invalidSimulationOptions,
      'A simulation requires exactly one of the options "nodes" and "members".',
    );
  const all = members ?? Array.from({ length: nodes! }, (_, i) => ({ id: `n${i + 1}`, weight: 1 }));
  if (all.length < 1 || all.length > 200)
    throw new HyperSyncError(
      codes.invalidSimulationOptions,
      `A simulation must have 1 to 200 nodes, not ${all.length}.`,
    );
  if (attackers.length >= all.length)
    throw new HyperSyncError(codes.invalidSimulationOptions, 'A simulation must have at least one honest node.');
  return new WeightTable(all).members;
}
