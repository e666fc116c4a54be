import { seededRandom } from '@hypersync/base';
import { BorderWriter, type MechanismPlugin, type NodeId } from '@hypersync/interface';
import { effectiveConfig, loadCatalog } from '@hypersync/manifest';
import { MemoryNetwork, type Transport } from '@hypersync/network';
import type { AdmittedPlugin } from '../../src/admit-plugin.ts';
import { EventStream } from '../../src/event-stream.ts';
import type { Host } from '../../src/host.ts';
import { createKeyRing } from '../../src/key-ring.ts';
import { MemoryDisk } from '../../src/memory-disk.ts';
import { News } from '../../src/news.ts';
import type { ClusterMember, Epoch } from '../../src/node/epoch.ts';
import type { Migration, MigrationTarget } from '../../src/node/migration.ts';
import { askersOf } from '../../src/node/moves.ts';
import type { NodeEvent } from '../../src/node/node-event.ts';
import { memoryStorage, type NodeStorage } from '../../src/node/node-storage.ts';
import { Node } from '../../src/node/node.ts';
import { decodePeerMessage } from '../../src/node/peer-messages.ts';
import type { Realm } from '../../src/plugin-worker.ts';
import { Desk } from '../../src/prelude/desk.ts';
import { OPERATIONS } from '../../src/border.ts';
import type { StateMachine } from '../../src/state/state-machine.ts';
import type { Disk } from '../../src/storage/disk.ts';
import { systemTime } from '../../src/time.ts';
import { handMadeHost, type HandMade } from '../hand-made.ts';
import { realMechanism } from '../real.ts';

const catalog = loadCatalog();

/** Mechanisms of this repository with a tier's configuration, every time in it a fifth: within a process messages take no time. */
export async function mechanismsAt(
  ids: readonly string[],
): Promise<{ host: Host; plugins: Map<string, MechanismPlugin> }> {
  const made = await Promise.all(
    ids.map(async (id): Promise<HandMade> => {
      const { profile } = catalog.mechanisms.find((mechanism) => mechanism.id === id)!;
      const config = quick(effectiveConfig(catalog, 'qm-venture', id));
      return { ...(await realMechanism(id)), edit: (entry) => ({ ...entry, config, profile }) };
    }),
  );
  const modules = made.map(async ({ source }) => {
    const module: unknown = await import(`data:text/javascript;base64,${Buffer.from(source).toString('base64')}`);
    return (module as { default: MechanismPlugin }).default;
  });
  const plugins = await Promise.all(modules);
  return { host: await handMadeHost(made), plugins: new Map(plugins.map((plugin) => [plugin.descriptor.id, plugin])) };
}

function quick<T extends Readonly<Record<string, unknown>>>(config: T): T {
  const times = Object.entries(config).filter(([key, value]) => key.endsWith('Ms') && Number(value) >= 100);
  return { ...config, ...Object.fromEntries(times.map(([key, value]) => [key, Math.ceil(Number(value) / 5)])) };
}

/** What a node is about to do that others, or its next incarnation, can notice; `about`: the kind of message, or the epoch of a disk. */
export type Boundary = (node: NodeId, what: string, about?: string) => void;

export interface Letter {
  readonly from: NodeId;
  readonly to: NodeId;
  /** The epoch that it belongs to. */
  readonly channel: number;
  readonly bytes: Uint8Array;
}

export interface WorldOptions {
  readonly host: Host;
  readonly plugins: ReadonlyMap<string, MechanismPlugin>;
  readonly mechanism: string;
  readonly nodes: readonly NodeId[];
  readonly machine: () => StateMachine;
  /** Default: one vote, and no public key, so that it signs no beginning of an epoch. */
  readonly member?: (id: NodeId) => Partial<ClusterMember>;
  /** What some nodes run in place of the mechanism. */
  readonly faulty?: Readonly<Record<NodeId, (honest: MechanismPlugin) => MechanismPlugin>>;
}

/** A cluster whose nodes can crash between any two of their effects: what was not flushed is lost, and they start again. */
export class World {
  readonly nodes = new Map<NodeId, Node>();
  readonly machines = new Map<NodeId, StateMachine>();
  readonly news = new News();
  readonly events = new EventStream<NodeEvent>(100_000);
  onBoundary: Boundary = () => {};
  onEvent: (event: NodeEvent) => void = () => {};
  /** Some of what mechanisms said lately, to be said again when it is out of date. */
  readonly letters: Letter[] = [];
  readonly #options: WorldOptions;
  readonly #network = new MemoryNetwork();
  readonly #storage = new Map<NodeId, { readonly kept: NodeStorage; alive: { value: boolean }; disks: Set<Disk> }>();
  readonly #transports = new Map<NodeId, Transport>();
  readonly #keys;
  #seed = 1;
  #sent = 0;

  constructor(options: WorldOptions) {
    this.#options = options;
    this.#keys = createKeyRing(options.nodes);
  }

  async start(): Promise<void> {
    const nodes = this.#options.nodes.map((id) => this.#make(id));
    for (const node of nodes) await node.load();
    await Promise.all(nodes.map((node) => node.run()));
  }

  /** From now on nothing of this incarnation reaches disk or network. */
  kill(id: NodeId): void {
    this.#storage.get(id)!.alive.value = false;
    void this.#transports.get(id)?.close();
  }

  async restart(id: NodeId): Promise<void> {
    this.kill(id);
    await this.nodes.get(id)!.stop({ drainMs: 0 });
    for (const disk of this.#storage.get(id)!.disks) await disk.close();
    await this.#make(id).start();
  }

  /** Nothing passes between these and the others, and nobody is told. */
  separate(ids: readonly NodeId[]): void {
    for (const other of this.#options.nodes.filter((id) => !ids.includes(id)))
      for (const id of ids) {
        this.#network.cut(id, other);
        this.#network.cut(other, id);
      }
  }

  heal(): void {
    this.#network.heal();
  }

  #keep(letter: Letter): void {
    if (this.#sent++ % 17 !== 0) return;
    this.letters.push({ ...letter, bytes: letter.bytes.slice() });
    if (this.letters.length > 400) this.letters.splice(0, 100);
  }

  /** As if it had been under way all the time, and belonged to this epoch. */
  sayAgain({ from, to, bytes }: Letter, channel: number): void {
    this.#transports.get(from)!.send(to, channel, bytes, 'control');
  }

  /** Asks as many nodes as it takes. */
  async migrate(target: MigrationTarget, options: Parameters<Migration['start']>[1]): Promise<void> {
    const [first] = [...this.nodes.values()] as [Node];
    const asked = [...this.nodes.values()].slice(
      0,
      askersOf(first.descriptor, first.epoch.members, first.epoch.config),
    );
    await Promise.all(asked.map((node) => node.migration.start(target, options)));
  }

  async stop(): Promise<void> {
    await Promise.all([...this.nodes.values()].map((node) => node.stop({ drainMs: 0 })));
  }

  #make(id: NodeId): Node {
    const { host, mechanism, nodes, machine, member } = this.#options;
    const alive = { value: true };
    const kept = this.#storage.get(id)?.kept ?? memoryStorage();
    this.#storage.set(id, { kept, alive, disks: new Set() });
    const members = nodes.map((one) => ({ id: one, address: '', weight: 1, publicKey: '', ...member?.(one) }));
    const epoch: Epoch = {
      number: 1,
      mechanism,
      config: host.plugin(mechanism).entry.config as Epoch['config'],
      members,
    };
    this.machines.set(id, machine());
    const node = new Node(
      {
        self: id,
        founding: { epoch, carried: { kind: 'nothing' } },
        joins: false,
        plugin: (wanted) => host.plugin(wanted),
        admit: () => {},
        openRealm: async (plugin) => this.#realm(id, plugin),
        storage: this.#mortal(id, kept, alive),
        addressOf: () => '',
        network: async (handlers) => this.#noticed(id, alive, this.#network.open(id, handlers)),
        keys: () => this.#keys,
        machine: this.machines.get(id)!,
        time: systemTime,
        random: seededRandom(this.#seed++),
        heals: false,
        witness: (event) => this.onEvent(event),
      },
      this.events,
      this.news,
    );
    this.nodes.set(id, node);
    return node;
  }

  /** The border without its walls: the same bytes, on this thread. */
  #realm(id: NodeId, plugin: AdmittedPlugin): Realm {
    const honest = this.#options.plugins.get(plugin.id)!;
    const desk = new Desk(this.#options.faulty?.[id]?.(honest) ?? honest);
    const writer = new BorderWriter(64 * 1024 * 1024);
    return {
      call: async (operation, request) => {
        writer.reset();
        desk.ask(OPERATIONS[operation], request)(writer);
        return writer.written().slice();
      },
      release: async () => {},
    };
  }

  #noticed(id: NodeId, alive: { value: boolean }, transport: Transport): Transport {
    this.#transports.set(id, transport);
    return {
      self: id,
      connect: (peers) => transport.connect(peers),
      peers: () => transport.peers(),
      close: (options) => transport.close(options),
      send: (to, channel, bytes, lane) => {
        if (channel === 0) this.onBoundary(id, `tells ${to}`, decodePeerMessage(bytes)?.t);
        else this.#keep({ from: id, to, channel, bytes });
        return alive.value && transport.send(to, channel, bytes, lane);
      },
    };
  }

  #mortal(id: NodeId, kept: NodeStorage, alive: { value: boolean }): NodeStorage {
    const off = (): never => {
      throw new Error('the machine is off');
    };
    return {
      lives: kept.lives,
      latest: () => kept.latest(),
      begin: async (entrance) => {
        const what = `epoch ${entrance.beginning.epoch.number}`;
        this.onBoundary(id, `before it keeps ${what}`);
        if (!alive.value) off();
        await kept.begin(entrance);
        this.onBoundary(id, `after it kept ${what}`);
        if (!alive.value) off();
      },
      openDisk: async (epoch) => {
        const disk = (await kept.openDisk(epoch)) as MemoryDisk;
        this.#storage.get(id)!.disks.add(disk);
        return this.#mortalDisk(id, epoch, disk, alive, off);
      },
      retire: async (before) => {
        this.onBoundary(id, 'before it drops the last epoch');
        if (!alive.value) return;
        await kept.retire(before);
        this.onBoundary(id, 'after it dropped the last epoch');
      },
    };
  }

  #mortalDisk(id: NodeId, epoch: number, disk: MemoryDisk, alive: { value: boolean }, off: () => never): Disk {
    return {
      get newest() {
        return disk.newest;
      },
      get durable() {
        return disk.durable;
      },
      write: (batch) => {
        if (alive.value) disk.write(batch);
      },
      flush: async () => {
        this.onBoundary(id, 'before a flush', `epoch ${epoch}`);
        if (!alive.value) off();
        const tokens = await disk.flush();
        this.onBoundary(id, 'after a flush', `epoch ${epoch}`);
        return alive.value ? tokens : off();
      },
      image: () => disk.image(),
      close: async () => (alive.value ? disk.close() : undefined),
    };
  }
}
