import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { connect, type Client } from '@hypersync/client';
import { publicKeyOf } from '../../../packages/runtime/server/src/configuration/signing-key.ts';
import { freePort } from '../../../packages/runtime/network/src/primitives/free-port.ts';
import { LoopbackLan } from '../../chaos/network/loopback-lan.ts';
import { copyTree, type Run } from '../harness/vendor.ts';
import { Host } from '../upgrades/hosts.ts';
import { resultOf, tryCommand } from './command.ts';
import { CERTIFIED_CLIENTS, newToken, readIdentity, tokensFile, type ClientName, type Identity } from './identities.ts';
import { Member, type Addresses } from './member.ts';
import { FIRST_MECHANISM, type Releases } from './releases.ts';
import { removeFolder } from './remove-folder.ts';
import { forAll, until } from './wait.ts';

/** The fewest members of a Byzantine cluster. */
const SIZE = 4;

/** Returns the lines that the features add below `consensus` in the configuration of a new member. */
type Configure = (member: Member) => string;

/** The hosts of one cluster, and what its operator knows about it. */
export class Cluster {
  readonly folder: string;
  /** The output directory of `hypersync certs`. */
  readonly files: string;
  /** The members reach each other through its proxies. */
  readonly lan = new LoopbackLan();
  /** From the oldest to the newest. */
  readonly members: Member[] = [];
  /** The members that an event has taken out of service. Requests go to the others. */
  readonly impaired = new Set<Member>();
  /** The stakes that the operator has set, by member. */
  readonly stakes = new Map<string, number>();
  mechanism = FIRST_MECHANISM;
  /** Whether the security settings are in the log, so that the members' files need not have them. */
  ownsSettings = false;
  /** The token of the client `clinic`. */
  token = newToken();
  readonly #releases: Releases;
  readonly #configure: Configure;
  /** Every host that has not been retired, including one that is yet to be admitted. */
  readonly #hosts = new Set<Member>();
  /** A new host takes addresses that are not in use, so applications need no new list when members change. */
  readonly #addresses: Addresses[] = [];
  readonly #clients = new Map<ClientName, Client>();
  #hostCount = 0;

  /** The members are named after the folder: those in `a` are a1, a2 and so on. */
  constructor(releases: Releases, folder: string, configure: Configure) {
    this.folder = folder;
    this.files = join(folder, 'cluster');
    this.#releases = releases;
    this.#configure = configure;
  }

  get serving(): Member[] {
    return this.members.filter((member) => !this.impaired.has(member));
  }

  get hosts(): Member[] {
    return [...this.#hosts];
  }

  identity(name: ClientName): Identity {
    return readIdentity(this.files, name, this.token);
  }

  /** Returns a long-lived client of the library that fails over between the members. */
  client(name: ClientName): Client {
    const addresses = this.#addresses.map(({ grpc }) => grpc);
    const client = this.#clients.get(name) ?? connect({ addresses, ...this.identity(name) });
    this.#clients.set(name, client);
    return client;
  }

  /** Starts the first members, each with a copy of an installation. */
  async form(installation: string): Promise<void> {
    const address = async (): Promise<string> => `127.0.0.1:${await freePort()}`;
    while (this.#addresses.length <= SIZE)
      this.#addresses.push({ grpc: await address(), rest: await address(), etcd: await address() });
    const flags = ['--mechanism', this.mechanism, '--clients', CERTIFIED_CLIENTS];
    this.members.push(...(await this.#startHosts(SIZE, installation, flags)));
    await this.untilSettled();
  }

  /** Adds a member as the manual describes. Its host gets a copy of the installation of `through`. */
  async add(through: Member): Promise<Member> {
    const [added] = (await this.#startHosts(1, join(through.host.folder, 'root'), [])) as [Member];
    await until(`"${added.id}" listens`, () => added.get('/livez'));
    const key = publicKeyOf(readFileSync(added.path('signing.key'), 'utf8'));
    await through.hypersync('members', 'add', this.#nodeFlag(added.id), '--public-key', key);
    await added.untilReady();
    this.members.push(added);
    return added;
  }

  /** Removes a member, stops its host and destroys its files. */
  async remove(removed: Member, through: Member): Promise<void> {
    this.impaired.add(removed);
    await through.hypersync('members', 'remove', removed.id);
    this.members.splice(this.members.indexOf(removed), 1);
    await removed.host.kill();
    this.#hosts.delete(removed);
    removed.disconnect();
    await removeFolder(removed.path());
  }

  /** Runs `hypersync certs`, by default into the cluster's directory. */
  async certs(ids: readonly string[], flags: readonly string[], out = this.files): Promise<Run['json']> {
    const args = ['certs', '--nodes', ids.map((id) => this.#nodeFlag(id)).join(), ...flags, '--out', out];
    return resultOf(args, await tryCommand(this.#releases.vendor.path('root'), args));
  }

  /** Waits until every member is ready and reports all others as healthy. */
  async untilSettled(): Promise<void> {
    const ids = this.members.map(({ id }) => id).toSorted();
    await forAll(this.members, async (member) => {
      await member.untilReady();
      await until(`"${member.id}" is connected to ${ids.join(', ')}`, async () => {
        const { members } = await member.get('/v1/cluster/members');
        const reached = (members as { id: string; peer: { connected: boolean } | null }[])
          .filter(({ peer }) => peer?.connected ?? true)
          .map(({ id }) => id);
        return reached.join() === ids.join();
      });
      // A gRPC channel that has failed to connect refuses calls until its backoff has passed.
      member.disconnect('etcd');
    });
  }

  /** Closes all connections of clients. */
  disconnect(): void {
    for (const client of this.#clients.values()) client.close();
    this.#clients.clear();
    for (const member of this.#hosts) member.disconnect();
  }

  /** Kills every process. */
  async stop(): Promise<void> {
    this.disconnect();
    await forAll(this.hosts, ({ host }) => host.kill());
  }

  /** Kills every process and closes the network. */
  async close(): Promise<void> {
    await this.stop();
    await this.lan.remove();
  }

  #nodeFlag(id: string): string {
    return `${id}=${this.lan.addressOf(id, 'peers')}`;
  }

  async #startHosts(count: number, installation: string, flags: readonly string[]): Promise<Member[]> {
    const ids = Array.from({ length: count }, () => `${basename(this.folder)}${++this.#hostCount}`);
    for (const id of ids) await this.lan.add(id);
    await this.certs(ids, flags);
    const members = ids.map((id) => this.#setUpHost(id, installation));
    await forAll(members, ({ host }) => host.startNode());
    return members;
  }

  #setUpHost(id: string, installation: string): Member {
    const folder = join(this.folder, `host ${id}`);
    mkdirSync(join(folder, 'root'), { recursive: true });
    copyTree(installation, join(folder, 'root'));
    const host = new Host(id, folder, join(this.files, id, 'node.yaml'), this.#releases.source);
    host.setClockAhead(0);
    host.optimizeForThroughput();
    const addresses = this.#addresses.find((one) => this.hosts.every((other) => other.addresses !== one))!;
    const member = new Member(host, addresses, (name) => this.identity(name));
    this.#hosts.add(member);

    const asReached = (line: string, peer: string): string =>
      peer === id ? line : `id: ${peer}, address: "${this.lan.addressBetween(id, peer)}"`;
    const generated = readFileSync(host.config, 'utf8')
      .replaceAll(/id: (\w+), address: "[^"]+"/g, asReached)
      .replace(/(?<=bind_address: ).*/, `"${this.lan.listenAddressOf(id, 'peers')}"`)
      .replace(/(?<=client_address: ).*/, `"${addresses.grpc}"`)
      .replace(/(?<=api_address: ).*/, `"${addresses.rest}"\n  etcd_address: "${addresses.etcd}"`);
    writeFileSync(host.config, generated);
    member.writeFile('api.tokens', tokensFile(this.token));
    // The generated file ends in the section `security`.
    appendFileSync(host.config, this.#configure(member));
    return member;
  }
}
