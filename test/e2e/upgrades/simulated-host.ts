/** @file A host with the real state machines of a node and its updater. Everything around them is simulated. */
import type { NodeState, UpdaterState } from '@hypersync/base/updater';
import type { Job } from '../../../installer/src/updater/journal.ts';
import { Updater, type Installation } from '../../../installer/src/updater/updater.ts';
import { UpgradeMember } from '../../../packages/runtime/host/src/upgrade/member.ts';
import type { Part, Report } from '../../../packages/runtime/host/src/upgrade/part.ts';
import type { ClusterView } from '../../../packages/runtime/host/src/upgrade/turn.ts';

/** The two releases. Each is installed as the generation of the same number. */
export const OLD = 1;
export const NEW = 2;
export const TICK_MS = 100;
const START_TIMEOUT_MS = 4000;
const HEARTBEAT_MS = 1000;
const REPEAT_MS = 500;
/** How long the service manager waits before it starts a process that has died. */
const RESPAWN_MS = 2000;

const DISK_FULL = new Error('The disk is full.');

/** Both programs log such an error, and try again. */
export function ignoreFullDisk(thrown: unknown): void {
  if (thrown !== DISK_FULL) throw thrown;
}

export type Defect =
  | 'prepare fails'
  | 'crashes before its socket'
  | 'crashes while soaking'
  | 'restart fails'
  | 'restart does nothing'
  | 'previous cannot start';

/** What a host needs from the rest of the simulation. */
export interface World {
  readonly now: number;
  /** Runs an action after a random delay in the given range. */
  after(minMs: number, maxMs: number, action: () => void): void;
  view(host: SimulatedHost): ClusterView;
  broadcast(from: SimulatedHost, report: Report): void;
  handOver(): boolean;
  /** Checks the invariants of a restart that an updater is about to run. */
  checkRestart(host: SimulatedHost): void;
  log(host: SimulatedHost, message: string): void;
}

interface NodeProcess {
  state: NodeState;
  member: UpgradeMember | null;
  isCaughtUp: boolean;
  /** The updater's last report. */
  heard: UpdaterState | null;
  sent: { at: number; part: Part | null };
}

interface UpdaterProcess {
  readonly machine: Updater;
  isStepping: boolean;
  socket: { readonly node: NodeProcess; toldAt: number } | null;
}

export class SimulatedHost {
  readonly id: string;
  readonly defects = new Set<Defect>();
  readonly disk = {
    part: null as Part | null,
    journal: null as Job | null,
    active: OLD,
    hasNew: false,
    declines: false,
  };
  /** The record that cannot be written, as on a full disk. */
  unwritable: 'part' | 'journal' | null = null;
  /** Whether the two releases have the same contents. */
  hasSameContents = false;
  /** What its installation says about a return to the old release, after a switch and without one. */
  warnings: { readonly switched?: string; readonly unchanged?: string } = {};
  hasPrepared = false;
  /** The number of restart commands that have been run. */
  restarts = 0;
  /** Whether an updater has taken a healthy node out of service, and the node has neither returned nor failed. */
  isInPlannedRestart = false;
  /** When a node that was up last died. */
  diedAt = -Infinity;
  readonly #world: World;
  #node: NodeProcess | null = null;
  #updater: UpdaterProcess | null = null;
  /** Identifies the current boot; null while the host is off. */
  #boot: object | null = null;
  #hasSocket = false;
  #runs = 0;

  constructor(id: string, world: World) {
    this.id = id;
    this.#world = world;
  }

  get member(): UpgradeMember | null {
    return this.#node?.member ?? null;
  }

  get release(): number | null {
    return this.#node?.state.generation ?? null;
  }

  get isUp(): boolean {
    return this.#node?.isCaughtUp === true && this.#node.state.phase === 'running';
  }

  powerOn(): void {
    if (this.#boot !== null) return;
    this.#boot = {};
    this.#launchNode();
    this.#launchUpdater();
  }

  powerOff(): void {
    this.#world.log(this, 'loses power');
    this.#boot = null;
    this.killUpdater();
    this.killNode();
  }

  killNode(downMs = RESPAWN_MS): void {
    if (this.#node === null && this.#boot !== null) return;
    this.#world.log(this, 'node dies');
    if (this.isUp) this.diedAt = this.#world.now;
    this.isInPlannedRestart = false;
    this.#exitNode();
    this.#later(downMs, downMs, () => this.#launchNode());
  }

  killUpdater(downMs = RESPAWN_MS): void {
    this.#world.log(this, 'updater dies');
    this.#updater = null;
    if (this.#node !== null) this.#node.heard = null;
    this.#later(downMs, downMs, () => this.#launchUpdater());
  }

  /** Runs one round of both processes' loops. */
  tick(): void {
    if (this.#node !== null) this.#tickNode(this.#node);
    if (this.#updater !== null) this.#tickUpdater(this.#updater);
  }

  /** Like {@link World.after}, but the action is lost with the host's power. */
  #later(minMs: number, maxMs: number, action: () => void): void {
    const boot = this.#boot;
    this.#world.after(minMs, maxMs, () => {
      if (boot !== null && boot === this.#boot) action();
    });
  }

  /** Performs I/O for a process, which can die before the effect, or between the effect and its result. */
  #perform(isAlive: () => boolean, maxMs: number, effect: () => void): Promise<void> {
    return new Promise((resolve) => {
      this.#later(0, maxMs, () => {
        if (!isAlive()) return;
        effect();
        this.#later(0, TICK_MS, () => {
          if (isAlive()) resolve();
        });
      });
    });
  }

  async #write(record: 'part' | 'journal', isAlive: () => boolean, effect: () => void): Promise<void> {
    const isFull = this.unwritable === record;
    await this.#perform(isAlive, TICK_MS, isFull ? () => {} : effect);
    if (isFull) throw DISK_FULL;
  }

  #launchNode(): void {
    if (this.#node !== null) return;
    const generation = this.disk.active;
    const start = { phase: 'starting', failure: null, mayRestart: true, order: null } as const;
    const state: NodeState = { type: 'node', run: ++this.#runs, installation: null, generation, ...start };
    const node: NodeProcess = { state, member: null, isCaughtUp: false, heard: null, sent: { at: 0, part: null } };
    this.#node = node;
    this.#world.log(this, `node starts with release ${generation}`);
    const isAlive = (): boolean => this.#node === node && node.state.phase !== 'stopping';
    const pause = (): Promise<void> => this.#perform(isAlive, 2 * TICK_MS, () => {});
    const has = (defect: Defect): boolean => generation === NEW && this.defects.has(defect);
    const run = async (): Promise<void> => {
      await pause();
      if (has('crashes before its socket')) return this.killNode();
      this.#hasSocket = true;
      await pause();
      node.member = this.#createMember(node);
      this.#tell(node, { phase: 'running', ...node.member.instruct() });
      await pause();
      node.isCaughtUp = true;
      this.isInPlannedRestart = false;
      if (!has('crashes while soaking')) return;
      await pause();
      this.killNode();
    };
    void run();
  }

  #exitNode(): void {
    this.#node = null;
    this.#hasSocket = false;
    const updater = this.#updater;
    if (updater?.socket == null) return;
    updater.socket = null;
    updater.machine.disconnected();
  }

  #createMember(node: NodeProcess): UpgradeMember {
    const world = this.#world;
    const { run, generation } = node.state;
    const isAlive = (): boolean => this.#node === node;
    return new UpgradeMember(
      {
        self: this.id,
        run,
        generation,
        release: generation,
        tier: 'pro',
        cluster: () => world.view(this),
        updater: () => node.heard,
        save: (part) => this.#write('part', isAlive, () => (this.disk.part = part)),
        handOver: () => world.handOver(),
        onChange: (_, { step, stop, end }) => world.log(this, `${step} ${end?.outcome ?? ''} ${stop ?? ''}`),
        monotonic: () => world.now,
        wall: () => world.now,
      },
      this.disk.part,
    );
  }

  #tell(node: NodeProcess, change: Partial<NodeState>): void {
    if (node.state.phase === 'stopping') return;
    const last = node.state;
    const next = { ...last, ...change };
    node.state = next;
    const isSameOrder = next.order?.upgrade === last.order?.upgrade && next.order?.action === last.order?.action;
    if (isSameOrder && next.phase === last.phase && next.mayRestart === last.mayRestart) return;
    if (this.#updater?.socket?.node === node) this.#updater.machine.receive(next);
  }

  #tickNode(node: NodeProcess): void {
    const { member } = node;
    if (member === null || node.state.phase === 'stopping') return;
    void member
      .tick()
      .catch(ignoreFullDisk)
      .then(() => {
        if (this.#node !== node) return;
        const { now } = this.#world;
        this.#tell(node, member.instruct());
        if (member.part === node.sent.part && now - node.sent.at < REPEAT_MS) return;
        node.sent = { at: now, part: member.part };
        this.#world.broadcast(this, member.report());
      });
  }

  #launchUpdater(): void {
    if (this.#updater !== null) return;
    const world = this.#world;
    const isAlive = (): boolean => this.#updater?.machine === machine;
    const machine: Updater = new Updater(
      {
        installation: this.#createInstallation(isAlive),
        restart: () => this.#runRestartCommand(),
        save: (job) => this.#write('journal', isAlive, () => (this.disk.journal = job)),
        now: () => world.now,
        startTimeoutMs: START_TIMEOUT_MS,
        log: (message) => world.log(this, `updater: ${message}`),
      },
      this.disk.journal,
    );
    this.#updater = { machine, isStepping: false, socket: null };
  }

  #tickUpdater(updater: UpdaterProcess): void {
    const { machine } = updater;
    const { now } = this.#world;
    const sendState = (): void => {
      if (updater.socket !== null) updater.socket.node.heard = { type: 'updater', job: machine.status };
    };
    if (this.#node !== null && this.#hasSocket && now - (updater.socket?.toldAt ?? -Infinity) >= HEARTBEAT_MS) {
      updater.socket = { node: this.#node, toldAt: now };
      machine.receive(this.#node.state);
      sendState();
    }
    if (updater.isStepping) return;
    updater.isStepping = true;
    void machine
      .step()
      .catch(ignoreFullDisk)
      .then(() => {
        updater.isStepping = false;
        if (this.#updater === updater) sendState();
      });
  }

  #createInstallation(isAlive: () => boolean): Installation {
    const { disk, defects } = this;
    const perform = (effect: () => void): Promise<void> => this.#perform(isAlive, 2 * TICK_MS, effect);
    return {
      prepare: async ({ selector }, onWrite) => {
        const isOwnGeneration = disk.active !== NEW;
        if (isOwnGeneration) await onWrite(NEW);
        await perform(() => (disk.hasNew = true));
        if (defects.has('prepare fails')) throw new Error('The self-test failed.');
        this.hasPrepared = true;
        const equivalent = this.hasSameContents && selector.byContents === true ? OLD : undefined;
        return { generation: NEW, isOwnGeneration, equivalent, choice: null, previousChoice: null };
      },
      activate: async () => {
        if (!disk.hasNew) throw new Error('The generation does not exist.');
        await perform(() => (disk.active = NEW));
      },
      checkPrevious: async ({ previous }) => {
        await perform(() => {});
        if (previous === OLD && defects.has('previous cannot start')) throw new Error('The data is too new.');
      },
      describeReturn: async ({ previous }) => (previous === null ? this.warnings.unchanged : this.warnings.switched),
      restore: ({ previous }) => perform(() => (disk.active = previous ?? disk.active)),
      discard: ({ isOwnGeneration }, { declines }) =>
        perform(() => {
          disk.hasNew &&= !isOwnGeneration || disk.active === NEW;
          disk.declines ||= declines;
        }),
    };
  }

  /** Stops the node gracefully and starts the active generation. The command outlives the updater. */
  #runRestartCommand(): Promise<string | null> {
    this.#world.checkRestart(this);
    this.restarts++;
    if (this.defects.has('restart fails')) return Promise.resolve('The restart command ended with 1.');
    if (this.defects.has('restart does nothing')) return Promise.resolve(null);
    this.isInPlannedRestart ||= this.isUp;
    return new Promise((resolve) => {
      const start = (): void => {
        this.#launchNode();
        resolve(null);
      };
      this.#later(0, TICK_MS, () => {
        const node = this.#node;
        if (node !== null) this.#tell(node, { phase: 'stopping' });
        this.#later(TICK_MS, 2 * TICK_MS, () => {
          if (this.#node === node) this.#exitNode();
          this.#later(0, 3 * TICK_MS, start);
        });
      });
    });
  }
}
