import { errorFrom, type HyperSyncError } from '@hypersync/base';
import type { Descriptor } from '@hypersync/interface';
import type { Node } from '../../packages/runtime/host/src/node/node.ts';
import type { HostFiles, SimulatedHost } from '../world/host.ts';
import type { World } from '../world/world.ts';
import { Violation, type Promised } from './judge/violation.ts';
import { Tally } from './tally.ts';

/** How long a service manager waits before it starts a process again that has failed to start. */
const RESTART_MS = 5000;
const POLL_MS = 50;

/** The hosts of a life as their operator sees them, and the story of what happens to them. */
export class Site {
  readonly world: World;
  readonly tally = new Tally();
  readonly story: string[] = [];
  /** The error with which each host's process has last failed to start, until it starts. */
  readonly startErrors = new Map<string, HyperSyncError>();
  onStartFailed: (name: string, error: HyperSyncError) => void = () => {};
  /** The hosts whose service is enabled. */
  readonly #enabled = new Set<string>();
  /** The hosts that have been given up. */
  readonly retired = new Set<string>();
  /** The faults of the network that also hit each host that is created before it heals. */
  readonly #standingFaults: ((host: string) => void)[] = [];
  #hasFailed = false;

  constructor(world: World) {
    this.world = world;
  }

  get now(): number {
    return this.world.simulation.ms;
  }

  get names(): readonly string[] {
    return this.world.hosts.map(({ name }) => name).filter((name) => !this.retired.has(name));
  }

  /** The hosts whose node has loaded and not crashed. */
  get running(): readonly string[] {
    return this.names.filter((name) => this.nodeOf(name) !== null);
  }

  /** The first host that is ready and takes itself for the leader. */
  get leader(): string | undefined {
    return this.names.find((name) => this.isReady(name) && this.nodeOf(name)!.leader === name);
  }

  /** Whether all hosts can reach each other, and could reach a new one. */
  get isConnected(): boolean {
    return this.world.network.isWhole && this.#standingFaults.length === 0;
  }

  /** Applies a fault of the network to every host, including those that are created before it heals. */
  impairAll(impair: (host: string) => void): void {
    this.#standingFaults.push(impair);
    for (const { name } of this.world.hosts) impair(name);
  }

  heal(): void {
    this.#standingFaults.length = 0;
    this.world.network.heal();
  }

  /** Creates a host that is not running yet. It takes the place and the address of a retired one of that name. */
  create(name: string, files: HostFiles): void {
    if (this.retired.delete(name)) return void Object.assign(this.world.host(name), files);
    this.world.addHost(name, files);
    for (const impair of this.#standingFaults) impair(name);
  }

  isOn(name: string): boolean {
    return this.#enabled.has(name);
  }

  /** Returns null unless the host runs a node. */
  nodeOf(name: string): Node | null {
    const host = this.world.host(name) as SimulatedHost | undefined;
    return host?.nodeRun?.isOver === false ? (host.nodeRun.node ?? null) : null;
  }

  isReady(name: string): boolean {
    return this.nodeOf(name)?.isReady === true;
  }

  descriptorOf(mechanism: string): Descriptor {
    return this.world.installed.host.plugin(mechanism).descriptor;
  }

  /** Returns all that `hypersync status` and the journal say about a host's trouble. */
  statusOf(name: string): string {
    const node = this.nodeOf(name);
    const error = node === null ? this.startErrors.get(name) : (node.ended ?? (node.isMember ? node.fault : null));
    if (node === null) return error == null ? 'It is not running.' : `${error.code}: ${error.message} ${error.hint}`;
    const { waiting, alarms } = node.identity;
    const said = [
      node.unreadiness?.message ?? 'It is ready.',
      waiting,
      error?.hint,
      ...alarms.map((one) => one.message),
    ];
    const text = said.reduce<string>((all, one) => (one == null || all.includes(one) ? all : `${all} ${one}`), '');
    return `(epoch ${node.isMember ? node.epoch.number : 'none'})${text}`;
  }

  /** Starts a host's service, unless it is enabled already. */
  start(name: string): void {
    if (this.#enabled.has(name)) return;
    this.#enabled.add(name);
    this.#launch(name);
  }

  /** Ends a host's process at once. It stays off until it is started. */
  kill(name: string): void {
    const node = this.nodeOf(name);
    this.#enabled.delete(name);
    this.startErrors.delete(name);
    this.world.kill(name);
    this.world.volumeOf(name).release();
    if (node !== null) this.spawn(node.stop({ drainMs: 0 }));
  }

  restart(name: string): void {
    this.kill(name);
    this.start(name);
  }

  retire(name: string): void {
    this.kill(name);
    this.retired.add(name);
  }

  tell(line: string): void {
    this.story.push(`${(this.now / 1000).toFixed(3).padStart(8)} s  ${line}`);
    this.world.simulation.note(line);
  }

  /** Tells of a check that has passed. */
  checked(promise: Promised, finding: string): void {
    if (!this.#hasFailed) this.tell(`  checked ${promise}: ${finding}`);
  }

  fail(promise: Promised, message: string): void {
    this.#hasFailed = true;
    this.world.simulation.fail(new Violation(promise, message));
  }

  /** Lets work go on in the background. Its failure ends the life. */
  spawn(work: Promise<unknown>): void {
    work.catch((thrown: unknown) => this.world.simulation.fail(thrown));
  }

  pass(ms: number): Promise<void> {
    return this.world.simulation.pass(ms);
  }

  /** Polls, because readiness also changes with time alone. Resolves to false on timeout. */
  async until(condition: () => boolean, withinMs: number): Promise<boolean> {
    for (const end = this.now + withinMs; !condition(); await this.pass(POLL_MS)) if (this.now >= end) return false;
    return true;
  }

  #launch(name: string): void {
    const starting = this.world.restart(name);
    const host = this.world.host(name);
    starting.then(
      () => this.startErrors.delete(name),
      async (thrown: unknown) => {
        const [error, { nodeRun }] = [errorFrom(thrown), host];
        if (!['HS-2024', 'HS-2027', 'HS-2064', 'HS-2065'].includes(error.code))
          return this.world.simulation.fail(thrown);
        if (!this.startErrors.has(name)) this.tell(`  ${name} fails to start: ${error.code}: ${error.message}`);
        this.startErrors.set(name, error);
        this.onStartFailed(name, error);
        await this.pass(RESTART_MS);
        if (this.#enabled.has(name) && host.nodeRun === nodeRun) this.#launch(name);
      },
    );
  }
}
