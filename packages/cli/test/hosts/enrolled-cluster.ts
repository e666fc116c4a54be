/** @file A cluster as `init` and `join` make it, with real nodes and a real issuer in this process, but no systemd. */
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { systemClock, systemRandom } from '@hypersync/base';
import { authorityHash, IssuerClient, type Invitation } from '@hypersync/base/enrollment';
import { reserveName } from '@hypersync/base/platform';
import { createInvitation, IssuerFolder, requestSync, Signer, writeRecord } from '@hypersync/enrollment';
import { API_PORT_OFFSET, probe } from '@hypersync/enrollment/ports';
import { openIssuer, type Issuer } from '@hypersync/enrollment/server';
import { loadCatalog } from '@hypersync/manifest';
import { freePort, type Credentials } from '@hypersync/network';
import { newTlsKeys, pemOf } from '@hypersync/network/issuing';
import { newSigningKey } from '@hypersync/server/configuration';
import { onTestFinished, vi } from 'vitest';
import { clusterAccess } from '../../src/commands/hosts/cluster-access.ts';
import { HostNode } from '../../src/commands/hosts/host-node.ts';
import { switchTo } from '../../src/commands/hosts/issuer.ts';
import { renewCertificate } from '../../src/commands/hosts/renew.ts';
import type { Context } from '../../src/context.ts';
import { Workspace, type ServedNode, type Variables } from '../served-nodes.ts';

const YEAR_MS = 365 * 86_400_000;
const NEVER = new AbortController().signal;
const catalog = loadCatalog();

export type Ports = Readonly<Record<'peer' | 'client' | 'etcd' | 'rest', number>>;

export class TestHost extends HostNode {
  readonly ports: Ports;
  served: ServedNode | null = null;

  constructor(name: string, folder: string, ports: Ports) {
    super(name);
    this.ports = ports;
    Object.assign(this, {
      folder,
      configuration: `${folder}/node.yaml`,
      dataDir: `${folder}/data`,
      clusterFile: `${folder}/cluster.json`,
    });
  }

  get env(): Variables {
    return { CONSENSUS_CONFIG: this.configuration };
  }

  get credentials(): Credentials {
    return { ca: this.read('ca.crt'), certificate: this.read('node.crt'), key: this.read('node.key') };
  }

  get issuer() {
    return this.issuerClient(NEVER);
  }

  /** It spares the test the node's polling. */
  override write(file: string, content: string): void {
    super.write(file, content);
    this.served?.hangUp();
  }

  async stop(): Promise<void> {
    await this.served?.stop();
    this.served = null;
  }
}

export class EnrolledCluster extends Workspace {
  readonly issuerFolder = new IssuerFolder(join(this.folder, 'issuer'));
  readonly issuerLog: string[] = [];
  members: TestHost[] = [];
  #issuer: Issuer | null = null;
  readonly #context = {
    root: null,
    environment: {
      env: {},
      cwd: '/',
      clock: systemClock,
      random: systemRandom,
      interrupted: NEVER,
      catalog: () => catalog,
    },
    report: { note() {} },
  } as unknown as Context;

  async found(names: readonly string[], mechanism: string): Promise<void> {
    onTestFinished(() => this.#issuer?.[Symbol.asyncDispose]());
    mkdirSync(this.issuerFolder.path);
    const settings = { address: `127.0.0.1:${await freePort()}`, certificateLifetimeMs: YEAR_MS };
    const state = { mechanism, expect: names.length, members: [], localMember: null };
    await this.restartIssuer(() => this.issuerFolder.create({ ...state, settings }, systemClock, systemRandom));
    for (const name of names) this.members.push(await this.enroll(name, this.invite()));
    await Promise.all(this.members.map((host) => this.place(host).then(() => this.start(host))));
    await this.settle();
    await this.renew(this.members[0]!);
  }

  get address(): string {
    return this.issuerFolder.readSettings().address;
  }

  get caHash(): string {
    return authorityHash(this.issuerFolder.readAuthority().certificate);
  }

  /** @param change Runs while the issuer is stopped. */
  async restartIssuer(change: () => void): Promise<void> {
    await this.#issuer?.[Symbol.asyncDispose]();
    change();
    this.#issuer = await openIssuer({
      folder: this.issuerFolder,
      listen: this.address,
      cluster: (credentials) => clusterAccess(this.#context, this.folder, credentials),
      clock: systemClock,
      random: systemRandom,
      log: (_event, message) => this.issuerLog.push(message),
      isLocal: () => false,
    });
  }

  /** Returns a function that puts the issuer's directory back to its present state. */
  copyIssuer(): () => void {
    const [{ path }, copy] = [this.issuerFolder, mkdtempSync(join(this.folder, 'copy-'))];
    cpSync(path, copy, { recursive: true });
    return () => {
      rmSync(path, { recursive: true });
      cpSync(copy, path, { recursive: true });
    };
  }

  sync() {
    const { certificate, key } = this.issuerFolder.readAuthority();
    return requestSync(new IssuerClient(this.address, certificate, NEVER), key);
  }

  invite(replaced?: string): Invitation {
    const replaces = this.issuerFolder.readState().members.find(({ id }) => id === replaced);
    return createInvitation(
      this.issuerFolder,
      { uses: 1, now: Date.now(), lifetimeMs: YEAR_MS, replaces },
      systemRandom,
    );
  }

  /** Creates a host with new keys, which uses the invitation. */
  async enroll(name: string, invitation: Invitation, ports?: Ports): Promise<TestHost> {
    const host = new TestHost(name, mkdtempSync(join(this.folder, `${name}-`)), ports ?? (await freePorts()));
    const address = `127.0.0.1:${host.ports.peer}`;
    host.write('ca.crt', (await IssuerClient.pinned(this.address, invitation.authority, NEVER)).authorities);
    host.write('signing.key', newSigningKey());
    host.write('node.key', pemOf(newTlsKeys().privateKey));
    host.write('api.tokens', '');
    writeRecord(host.path('enrollment.json'), {
      address,
      issuer: this.address,
      command: 'join',
      firstAuthority: '',
      stage: 'member',
    });
    await using held = new AsyncDisposableStack();
    for (const port of [host.ports.peer, host.ports.rest])
      held.use(createServer((socket) => socket.destroy()).listen(port, '127.0.0.1'));
    await host.issuer.enroll({ invitation, name, address });
    return host;
  }

  async place(host: TestHost): Promise<void> {
    host.configure((await host.issuer.place({ tlsKey: host.tlsKey })).place!);
    const { client, etcd } = host.ports;
    const addresses = `client_address: 127.0.0.1:${client}\n  etcd_address: 127.0.0.1:${etcd}`;
    host.write(
      'node.yaml',
      host
        .read('node.yaml')
        .replaceAll('[::]', '127.0.0.1')
        .replace(/client_address:.*/, addresses),
    );
  }

  async start(host: TestHost): Promise<void> {
    host.served = this.serve(host.env);
    const line = await host.served.started;
    if (line.startsWith('The node ended')) throw new Error(line);
  }

  async join(name: string, invitation: Invitation, ports?: Ports): Promise<TestHost> {
    const host = await this.enroll(name, invitation, ports);
    await this.place(host);
    await this.start(host);
    await vi.waitUntil(async () => (await host.issuer.admit()).isMember, { interval: 100, timeout: 120_000 });
    this.members = [...this.members.filter((member) => member.name !== name), host];
    await this.settle();
    await this.renew(host, true);
    return host;
  }

  renew(host: TestHost, isForced = false) {
    return renewCertificate(this.#context, host, { isForced });
  }

  useIssuer(host: TestHost) {
    return switchTo(this.#context, host, this.address, this.caHash);
  }

  /** Returns the directory with the client's credentials. */
  async issueClient(name: string): Promise<string> {
    const folder = mkdtempSync(join(this.folder, `${name}-`));
    const { ca, certificate, key } = new Signer(this.issuerFolder, systemClock, systemRandom).issueClient(
      { name, role: 'write' },
      YEAR_MS,
    );
    for (const [file, text] of Object.entries({ 'ca.crt': ca, 'client.crt': certificate, 'client.key': key }))
      writeFileSync(join(folder, file), text);
    await this.sync();
    return folder;
  }

  async settle(): Promise<void> {
    for (const host of this.members) await this.succeed(host.env, 'status --wait 90');
  }
}

async function freePorts(): Promise<Ports> {
  for (;;) {
    const rest = await freePort();
    const peer = rest - API_PORT_OFFSET;
    if ((await reserveName(`hypersync-port-${peer}`)) && (await probe(`127.0.0.1:${peer}`)).kind === 'refused')
      return { peer, rest, client: await freePort(), etcd: await freePort() };
  }
}
