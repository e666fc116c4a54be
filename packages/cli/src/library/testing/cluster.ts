import { generateKeyPairSync } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { codes, HyperSyncError } from '@hypersync/base';
import { checkOptions, type OptionRules } from '@hypersync/base/options';
import { connect, type Client } from '@hypersync/client';
import {
  checkNodes,
  createNode,
  publicKeyOf,
  requireValidConfig,
  type Host,
  type Node,
  type StateMachine,
} from '@hypersync/host';
import { tierName } from '@hypersync/manifest';
import { formatAddress, freePort, loopbackHost } from '@hypersync/network';
import type { NodeServices } from '@hypersync/server';
import { serveNode } from '../embedded-node.ts';
import { Relay } from './relay.ts';

/** Options for `startTestCluster`. */
export interface TestClusterOptions {
  /** Returns a new, empty state machine for each start of a member. The default is the built-in store. */
  readonly stateMachine?: () => StateMachine;
  /** The number of members, which are named n1, n2 and so on. The default is 3, or the mechanism's minimum. */
  readonly members?: number;
  /** The default is `simple-bft`, which is the mechanism with total order in the tier CORE. */
  readonly mechanism?: string;
  /** Mechanism settings, which override the defaults of the mechanism and tier. */
  readonly config?: Readonly<Record<string, unknown>>;
  /** An installation from `openHost`, for the mechanisms of a licensed tier. */
  readonly host?: Host;
}

interface Member {
  readonly id: string;
  readonly peerPort: number;
  readonly clientAddress: string;
  readonly signingKey: string;
  readonly publicKey: string;
  /** The relays of the connections that this member opens, by peer. */
  readonly relays: Map<string, Relay>;
  create: (() => StateMachine) | undefined;
  running: { readonly node: Node; readonly services: NodeServices } | null;
  /** Settles once the kills and restarts that have been asked for have ended. */
  changes: Promise<unknown>;
}

const USUAL_MEMBERS = 3;
const WAIT_MS = 30_000;
const POLL_MS = 10;

const addressOf = (port: number): string => formatAddress({ host: loopbackHost(), port });

/** A cluster whose members run in this process, each with its own data directory and loopback ports. */
export class TestCluster {
  readonly #host: Host;
  readonly #settings: Pick<TestClusterOptions, 'config'> & { readonly mechanism: string };
  readonly #folder = mkdtempSync(join(tmpdir(), 'hypersync-test-'));
  readonly #members: Member[] = [];
  readonly #clients: Client[] = [];
  readonly #machines = new WeakSet<StateMachine>();
  /** Keeps other processes from taking the ports, also while their member is down. */
  readonly #ports = new AbortController();
  #stopped: Promise<void> | null = null;

  /** @internal */
  static async start(host: Host, options: TestClusterOptions): Promise<TestCluster> {
    const { mechanism = 'simple-bft', config, stateMachine } = options;
    const { entry } = pluginOf(host, mechanism);
    const { members = Math.max(USUAL_MEMBERS, entry.profile.minNodes) } = options;
    checkNodes(members, entry, host.limits);
    if (config !== undefined) await requireValidConfig(host, mechanism, config, members);
    const cluster = new TestCluster(host, { mechanism, ...(config && { config }) });
    try {
      await cluster.#prepare(members, stateMachine);
      await Promise.all(cluster.members.map((id) => cluster.restart(id)));
      await cluster.ready();
      return cluster;
    } catch (thrown) {
      await cluster.stop();
      throw thrown;
    }
  }

  private constructor(host: Host, settings: Pick<TestClusterOptions, 'config'> & { readonly mechanism: string }) {
    this.#host = host;
    this.#settings = settings;
  }

  /** The names of the members, including those that are down. */
  get members(): readonly string[] {
    return this.#members.map(({ id }) => id);
  }

  /** The client addresses, in the order of `members`. They have no TLS, and a restart does not change them. */
  get addresses(): readonly string[] {
    return this.#members.map(({ clientAddress }) => clientAddress);
  }

  /** Returns a client of the named members, or of all. `stop` closes it. */
  connect(...members: readonly string[]): Client {
    this.#requireOpen();
    const addresses = members.length === 0 ? this.addresses : members.map((id) => this.#member(id).clientAddress);
    const client = connect({ addresses, insecure: true });
    this.#clients.push(client);
    return client;
  }

  /** Returns a member's node, as `createNode` gives it to an application. A restart replaces it. */
  node(member: string): Node {
    const { running } = this.#member(member);
    if (running !== null) return running.node;
    throw new HyperSyncError(codes.nodeNotRunning, `Member "${member}" is down.`, { hint: 'Call restart first.' });
  }

  /** Waits until more than half of the members follow the same running leader, and returns its name. */
  async leader(): Promise<string> {
    const elected = (): Node | undefined =>
      this.#nodes.find(({ id }) => 2 * this.#nodes.filter(({ leader }) => leader === id).length > this.#members.length);
    await this.#until(() => (elected() === undefined ? 'no running member is the leader of a majority.' : null));
    return elected()!.id;
  }

  /** Waits until every member that runs is ready, which means that it has a quorum and has caught up. */
  async ready(): Promise<void> {
    await this.#until(() => {
      const node = this.#nodes.find(({ isReady }) => !isReady);
      return node === undefined ? null : `member "${node.id}" is not ready: ${node.unreadiness?.message}`;
    });
  }

  /** Stops a member without a handover or a word to its peers. It keeps its data. */
  async kill(member: string): Promise<void> {
    this.#requireOpen();
    await this.#change(this.#member(member), (one) => this.#kill(one));
  }

  /**
   * Starts a member from its own data, with a new state machine. A member that runs is killed first.
   * @param options `stateMachine` replaces this member's factory from now on, as a deploy does.
   */
  async restart(member: string, options: Pick<TestClusterOptions, 'stateMachine'> = {}): Promise<void> {
    checkOptions('cluster.restart', options, { stateMachine: 'function?' } satisfies OptionRules<typeof options>);
    this.#requireOpen();
    await this.#change(this.#member(member), async (one) => {
      await this.#kill(one);
      one.create = options.stateMachine ?? one.create;
      await this.#start(one);
    });
  }

  /**
   * Lets members reach only those in their own group. The members that no group names form one more group. Clients
   * still reach all members. It replaces an earlier partition.
   */
  partition(...groups: readonly (readonly string[])[]): void {
    const named = groups.flat().map((id) => this.#member(id));
    const groupOf = (id: string): number => groups.findIndex((group) => group.includes(id));
    if (
      !groups.every(Array.isArray) ||
      new Set(named).size < named.length ||
      new Set(this.members.map(groupOf)).size < 2
    )
      throw new HyperSyncError(codes.invalidArgument, 'A partition needs two sides, and each member on only one.', {
        hint: "Pass lists of members, as in partition(['n1']) or partition(['n1', 'n2'], ['n3', 'n4']).",
      });
    for (const { id, relays } of this.#members)
      for (const [peer, relay] of relays) relay.setCut(groupOf(id) !== groupOf(peer));
  }

  /** Ends the partition. */
  heal(): void {
    for (const { relays } of this.#members) for (const relay of relays.values()) relay.setCut(false);
  }

  /** Closes the clients from `connect`, stops the members, frees their ports and deletes their data. */
  stop(): Promise<void> {
    return (this.#stopped ??= this.#stop());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #stop(): Promise<void> {
    await using steps = new AsyncDisposableStack();
    // The steps run from last to first, and a failure skips none of them.
    // Node.js releases a closed handle on the next turn of its event loop.
    steps.defer(() => sleep(1));
    steps.defer(() => rmSync(this.#folder, { recursive: true, force: true }));
    steps.defer(() => this.#ports.abort());
    for (const { relays } of this.#members) for (const relay of relays.values()) steps.defer(() => relay.close());
    for (const member of this.#members) steps.defer(() => this.#change(member, (one) => this.#kill(one)));
    for (const client of this.#clients) steps.use(client);
  }

  async #prepare(count: number, create: Member['create']): Promise<void> {
    const { signal } = this.#ports;
    setMaxListeners(0, signal);
    for (let number = 1; number <= count; number++) {
      const { privateKey } = generateKeyPairSync('ed25519');
      this.#members.push({
        id: `n${number}`,
        peerPort: await freePort(signal),
        clientAddress: addressOf(await freePort(signal)),
        signingKey: privateKey.export({ type: 'pkcs8', format: 'pem' }),
        publicKey: publicKeyOf(privateKey),
        relays: new Map(),
        create,
        running: null,
        changes: Promise.resolve(),
      });
    }
    for (const member of this.#members)
      for (const { id, peerPort } of this.#peersOf(member)) member.relays.set(id, await Relay.open(peerPort));
  }

  /** Runs a change after the member's earlier ones, whose failures their own callers get. */
  #change(member: Member, change: (member: Member) => Promise<void>): Promise<void> {
    const done = member.changes.then(() => change(member));
    member.changes = Promise.allSettled([done]);
    return done;
  }

  async #start(member: Member): Promise<void> {
    const { id, signingKey, clientAddress, relays } = member;
    const prepared = createNode({
      ...this.#settings,
      host: this.#host,
      nodeId: id,
      signingKey,
      bindAddress: addressOf(member.peerPort),
      peers: this.#peersOf(member).map(({ id, peerPort, publicKey }) => ({
        id,
        address: addressOf(peerPort),
        publicKey,
      })),
      relayTo: (peer) => relays.get(peer)?.address,
      dataDir: join(this.#folder, id),
      credentials: null,
    });
    if (member.create !== undefined) {
      const machine = member.create();
      if (this.#machines.has(machine))
        throw new HyperSyncError(codes.invalidArgument, 'The function stateMachine has returned one object twice.', {
          hint: 'Return a new state machine on every call, as in () => new Ledger().',
        });
      prepared.registerStateMachine(machine);
      this.#machines.add(machine);
    }
    const node = await prepared.start();
    try {
      member.running = {
        node,
        services: await serveNode(node, { host: this.#host, clientAddress, credentials: null }),
      };
    } catch (thrown) {
      await node.stop({ drainMs: 0 });
      throw thrown;
    }
  }

  async #kill(member: Member): Promise<void> {
    const { running } = member;
    if (running === null) return;
    member.running = null;
    for (const peer of this.#peersOf(member)) {
      member.relays.get(peer.id)?.reset();
      peer.relays.get(member.id)?.reset();
    }
    await Promise.all([running.node.stop({ drainMs: 0 }), running.services.close()]);
  }

  /** Waits until `problem` returns null. */
  async #until(problem: () => string | null): Promise<void> {
    for (const deadline = performance.now() + WAIT_MS; ; await sleep(POLL_MS)) {
      this.#requireOpen();
      const found = this.#nodes.length === 0 ? 'no member runs.' : problem();
      if (found === null) return;
      if (performance.now() > deadline)
        throw new HyperSyncError(codes.requestTimeout, `After ${WAIT_MS / 1000} s, ${found}`, {
          hint: 'Heal the partition, and restart enough members for a quorum.',
        });
    }
  }

  get #nodes(): readonly Node[] {
    return this.#members.flatMap(({ running }) => running?.node ?? []);
  }

  #peersOf(member: Member): readonly Member[] {
    return this.#members.filter((other) => other !== member);
  }

  #member(id: string): Member {
    const member = this.#members.find((one) => one.id === id);
    if (member !== undefined) return member;
    throw new HyperSyncError(codes.invalidArgument, `The cluster has no member ${JSON.stringify(id)}.`, {
      hint: `Its members are: ${this.members.join(', ')}.`,
    });
  }

  #requireOpen(): void {
    if (this.#stopped !== null) throw new HyperSyncError(codes.clusterStopped, 'The cluster has been stopped.');
  }
}

function pluginOf(host: Host, mechanism: string): ReturnType<Host['plugin']> {
  const ids = host.mechanisms.map(({ id }) => id);
  if (ids.includes(mechanism)) return host.plugin(mechanism);
  const message = `The tier ${tierName(host.tier)} has no mechanism ${JSON.stringify(mechanism.slice(0, 64))}.`;
  throw new HyperSyncError(codes.mechanismNotInstalled, message, {
    hint: `Use one of ${ids.join(', ')}, or pass an installation of a higher tier as the option host.`,
  });
}
