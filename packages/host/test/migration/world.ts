import type { MechanismPlugin, NodeId } from '@hypersync/interface';
import type { Transport } from '@hypersync/network';
import { EventStream } from '../../src/primitives/event-stream.ts';
import { ChangeNotifier } from '../../src/primitives/notifier.ts';
import type { ClusterMember, Epoch } from '../../src/epoch/epoch.ts';
import type { Migration, MigrationTarget } from '../../src/migration/coordinator.ts';
import { requiredAuthorizers } from '../../src/migration/compatibility.ts';
import type { NodeEvent } from '../../src/epoch/node-event.ts';
import { Node } from '../../src/node/node.ts';
import { decodePeerMessage, PEER_CHANNEL } from '../../src/epoch/peer-messages.ts';
import { describeEvent } from '../../src/telemetry/event-texts.ts';
import { KeyValue } from '../../src/state/key-value.ts';
import type { StateMachine } from '../../src/state/state-machine.ts';
import { systemTime } from '../../src/primitives/time.ts';
import { Judge } from './oracle.ts';
import { DataFolder, openRealm, simulatedKeys, type Life } from './machine.ts';
import { mechanismsAt, type Installed } from './mechanisms.ts';
import { SimulatedNetwork } from './network.ts';
import { SEED, Simulation, type Conditions, type Simulated } from './simulation.ts';

/** What a node is about to do that others, or its next incarnation, can notice; `about`: the kind of message, or the epoch of a disk. */
export type Boundary = (node: NodeId, what: string, about?: string) => void;

export interface Letter {
  readonly from: NodeId;
  readonly to: NodeId;
  /** The epoch that it belongs to. */
  readonly channel: number;
  readonly bytes: Uint8Array;
}

export interface WorldOptions extends Partial<Conditions> {
  /** Those that are installed; the cluster is founded with the first. */
  readonly mechanisms: readonly string[];
  readonly nodes: readonly NodeId[];
  /** Default: keys and values. */
  readonly machine?: () => StateMachine;
  /** Default: one vote, and no public key, so that it signs no beginning of an epoch. */
  readonly member?: (id: NodeId) => Partial<ClusterMember>;
  /** What some nodes run in place of the mechanism. */
  readonly faulty?: Readonly<Record<NodeId, (honest: MechanismPlugin) => MechanismPlugin>>;
}

/** Starts a cluster in a simulation of its own, plays `scenario` with it and stops it. The same options give the same run. */
export async function inWorld<T>(options: WorldOptions, scenario: (world: World) => Promise<T>): Promise<Simulated<T>> {
  const installed = await mechanismsAt(options.mechanisms);
  return Simulation.run({ ...options, seed: options.seed ?? SEED }, async (simulation) => {
    const world = new World(simulation, installed, options);
    await world.start();
    const value = await scenario(world);
    await world.stop();
    return value;
  });
}

/** A cluster whose nodes can crash between any two of their effects: what was not flushed is lost, and they start again. */
export class World {
  readonly simulation: Simulation;
  readonly installed: Installed;
  readonly notifier = new ChangeNotifier();
  /** Sees every event of the honest nodes. */
  readonly judge = new Judge();
  onBoundary: Boundary = () => {};
  onEvent: (event: NodeEvent) => void = () => {};
  /** Some of what mechanisms said lately, to be said again when it is out of date. */
  readonly letters: Letter[] = [];
  readonly #options: WorldOptions;
  readonly #network: SimulatedNetwork;
  readonly #nodes = new Map<NodeId, Node>();
  readonly #folders: ReadonlyMap<NodeId, DataFolder>;
  readonly #lives = new Map<NodeId, Life>();
  readonly #transports = new Map<NodeId, Transport>();
  #sent = 0;

  constructor(simulation: Simulation, installed: Installed, options: WorldOptions) {
    this.simulation = simulation;
    this.installed = installed;
    this.#options = options;
    this.#network = new SimulatedNetwork(simulation);
    this.#folders = new Map(options.nodes.map((id) => [id, new DataFolder(simulation)]));
  }

  /** Its latest incarnation. */
  node(id: NodeId): Node {
    return this.#nodes.get(id)!;
  }

  /** Those of which its data folder holds something. */
  epochsOf(id: NodeId): readonly number[] {
    return [...this.#folders.get(id)!.epochs];
  }

  isDead(id: NodeId): boolean {
    return this.#lives.get(id)!.isOver;
  }

  async start(): Promise<void> {
    const nodes = await Promise.all(this.#options.nodes.map((id) => this.#load(id)));
    await Promise.all(nodes.map((node) => node.run()));
  }

  /** From now on nothing of this incarnation reaches disk or network. */
  kill(id: NodeId): void {
    this.simulation.note(`${id} dies`);
    this.#lives.get(id)!.isOver = true;
    void this.#transports.get(id)?.close();
    queueMicrotask(() => this.notifier.notify());
  }

  /** For this incarnation, until what it returns is called. */
  fillDisk(id: NodeId): () => void {
    const life = this.#lives.get(id)!;
    this.simulation.note(`the disk of ${id} is full`);
    life.isFull = true;
    return () => void (life.isFull = false);
  }

  async restart(id: NodeId): Promise<void> {
    this.kill(id);
    await this.node(id).stop({ drainMs: 0 });
    await this.simulation.take('start');
    this.judge.startsAgain(id);
    const node = await this.#load(id);
    const life = this.#lives.get(id)!;
    await node.run().catch((thrown: unknown) => {
      if (!life.isOver) throw thrown;
    });
  }

  /** Nothing passes between these and the others, and nobody is told. */
  separate(ids: readonly NodeId[]): void {
    this.simulation.note(`${ids.join(', ')} cut off`);
    for (const other of this.#options.nodes.filter((id) => !ids.includes(id)))
      for (const id of ids) this.#network.cut(id, other);
  }

  heal(): void {
    this.simulation.note('the network heals');
    this.#network.heal();
  }

  /** As if it had been under way all the time, and belonged to this epoch. */
  sayAgain({ from, to, bytes }: Letter, channel: number): void {
    this.#transports.get(from)!.send(to, channel, bytes, 'control');
  }

  /** Asks as many nodes as it takes. */
  async migrate(target: MigrationTarget, options: Parameters<Migration['start']>[1]): Promise<void> {
    const nodes = this.#options.nodes.map((id) => this.node(id));
    const [{ descriptor, epoch }] = nodes as [Node];
    const asked = nodes.slice(0, requiredAuthorizers(descriptor, epoch.members, epoch.config));
    await Promise.all(asked.map((node) => node.migration.start(target, options)));
  }

  /** Throws `broken`, and where everybody is, unless `condition` holds within so many simulated milliseconds. */
  async demand(condition: () => boolean, withinMs: number, broken: string): Promise<void> {
    if (await this.notifier.until(condition, withinMs)) return;
    const lines = [...this.#nodes].map(async ([id, node]) => {
      const status = await node.status().catch((error: Error) => error.message);
      const where = this.isDead(id) ? 'dead' : `epoch ${node.epoch.number}, ${node.migration.phase}`;
      return `\n${id}: ${where}, ${JSON.stringify(status)}`;
    });
    throw new Error(`${broken} within ${withinMs} ms${(await Promise.all(lines)).join('')}`);
  }

  async stop(): Promise<void> {
    this.onBoundary = () => {};
    await Promise.all([...this.#nodes.values()].map((node) => node.stop({ drainMs: 0 })));
  }

  async #load(id: NodeId): Promise<Node> {
    const { mechanisms, nodes, machine = () => new KeyValue(), member, faulty } = this.#options;
    const { simulation } = this;
    const { host, plugins } = this.installed;
    const life: Life = { isOver: false, isFull: false, step: (what, about) => this.#step(id, life, what, about) };
    this.#lives.set(id, life);
    const members = nodes.map((one) => ({ id: one, address: '', weight: 1, publicKey: '', ...member?.(one) }));
    const mechanism = mechanisms[0]!;
    const epoch = { number: 1, mechanism, config: host.plugin(mechanism).entry.config as Epoch['config'], members };
    const wrap = faulty?.[id] ?? ((honest) => honest);
    const node = new Node(
      {
        self: id,
        bootstrap: { epoch, transferred: { kind: 'nothing' } },
        joins: false,
        plugin: (wanted) => host.plugin(wanted),
        admit: () => {},
        openRealm: (plugin) => openRealm(simulation, wrap(plugins.get(plugin.id)!)),
        storage: await this.#folders.get(id)!.open(life),
        addressOf: () => '',
        network: async (handlers) => this.#noticed(life, this.#network.open(id, handlers)),
        keys: () => simulatedKeys(simulation),
        machine: machine(),
        time: systemTime,
        random: { bytes: (length) => Uint8Array.from({ length }, () => simulation.random.nextInt(256)) },
        autoRestart: true,
        // An epoch that it begins as it dies is durable, and counts.
        onEvent: (event) => void ((life.isOver && event.type !== 'epoch') || this.#saw(event)),
      },
      new EventStream(1),
      this.notifier,
    );
    await node.load();
    this.#nodes.set(id, node);
    return node;
  }

  #step(id: NodeId, life: Life, what: string, about?: string, letter?: Letter): void {
    if (life.isOver) return;
    const more = letter && (() => this.#describe(letter));
    this.simulation.note(`${id} ${what}${about === undefined ? '' : ` (${about})`}`, letter?.bytes, more);
    this.onBoundary(id, what, about);
    // No node has a reason to tell anybody.
    if (what.startsWith('after it dropped')) this.notifier.notify();
  }

  #describe({ channel, bytes }: Letter): string {
    const mechanism = this.judge.mechanismOf(channel);
    return mechanism === undefined ? '' : this.installed.plugins.get(mechanism)!.describeMessage(bytes);
  }

  #saw(event: NodeEvent): void {
    const { simulation } = this;
    if (event.type !== 'decision') simulation.note(`${event.node}: ${describeEvent(event).text}`);
    else simulation.note(`${event.node} decides ${JSON.stringify(event.decision.position)}`, event.decision.value);
    try {
      if (this.#options.faulty?.[event.node] === undefined) this.judge.saw(event);
      this.onEvent(event);
    } catch (thrown) {
      simulation.fail(thrown);
    }
  }

  #noticed(life: Life, transport: Transport): Transport {
    const from = transport.self;
    this.#transports.set(from, transport);
    if (life.isOver) void transport.close();
    return {
      ...transport,
      send: (to, channel, bytes, lane) => {
        const letter = { from, to, channel, bytes };
        if (channel === PEER_CHANNEL) this.#step(from, life, `tells ${to}`, decodePeerMessage(bytes)?.t, letter);
        else {
          this.#step(from, life, `sends to ${to}`, `epoch ${channel}`, letter);
          this.#keep(letter);
        }
        return !life.isOver && transport.send(to, channel, bytes, lane);
      },
    };
  }

  #keep(letter: Letter): void {
    if (this.#sent++ % 17 !== 0) return;
    this.letters.push({ ...letter, bytes: letter.bytes.slice() });
    if (this.letters.length > 400) this.letters.splice(0, 100);
  }
}
