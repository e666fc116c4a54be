import { createPublicKey, generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { codes, HyperSyncError, systemRandom } from '@hypersync/base';
import { DESCRIPTION, IssuerClient, type Invitation } from '@hypersync/base/enrollment';
import { mergeKeyRecords, type KeyRecord } from '@hypersync/base/key-records';
import { newTlsKeys } from '@hypersync/network/issuing';
import { onTestFinished, vi } from 'vitest';
import {
  createInvitation,
  IssuerFolder,
  MemberClient,
  requestClientRenewal,
  Signer,
  type ClusterAccess,
  type Member,
} from '../src/index.ts';
import { API_PORT_OFFSET } from '../src/ports.ts';
import { openIssuer, type Issuer } from '../src/server.ts';

export const DAY = 86_400_000;
export const NEVER = new AbortController().signal;

/** A real issuer on loopback, in front of a cluster that is only a list of members. */
export class Fixture {
  readonly folder = new IssuerFolder(mkdtempSync(join(tmpdir(), 'issuer-')));
  now = Date.now();
  members: Member[] = [];
  isDown = false;
  epoch = 1;
  hasQuorum = true;
  /** The members that do not answer. */
  lost: string[] = [];
  maxMembers = 100;
  keys: readonly KeyRecord[] = [];
  revoked: readonly KeyRecord[] = [];
  readonly requiredKeys = { auditCheckpoints: false, multiSignatures: false };
  /** Runs before the cluster adds a member, and may throw or wait. */
  beforeAdding: () => Promise<void> = async () => {};
  #issuer: Issuer | null = null;
  readonly #clock = { now: () => this.now };

  static async create(expect = 1): Promise<Fixture> {
    const fixture = new Fixture();
    onTestFinished(async () => {
      await fixture.#issuer?.[Symbol.asyncDispose]();
      rmSync(fixture.folder.path, { recursive: true });
    });
    await fixture.createAuthority({ expect });
    return fixture;
  }

  /** Creates an issuer whose cluster has the founder "a". */
  static async founded(): Promise<[Fixture, TestHost]> {
    const fixture = await Fixture.create();
    const a = await fixture.host('a');
    await a.enroll(fixture.invite());
    fixture.members = [a.member];
    await a.place();
    return [fixture, a];
  }

  async createAuthority(options: { expect: number; previousAuthorities?: string }): Promise<void> {
    const settings = { address: '127.0.0.1:0', certificateLifetimeMs: 365 * DAY };
    const state = { mechanism: 'raft', members: this.members, localMember: null };
    this.folder.create({ ...options, ...state, settings }, this.#clock, systemRandom);
    await this.restart();
  }

  async restart(): Promise<void> {
    await this.#issuer?.[Symbol.asyncDispose]();
    const options = { folder: this.folder, clock: this.#clock, random: systemRandom, log: () => {} };
    const cluster = () => this.#access();
    this.#issuer = await openIssuer({ ...options, listen: '127.0.0.1:0', cluster, isLocal: () => false });
    this.folder.writeSettings({ ...this.folder.readSettings(), address: this.address });
  }

  sync(): Promise<void> {
    return this.#issuer!.refresh();
  }

  /** Returns a function that puts the issuer's directory back to its present state. */
  copy(): () => Promise<void> {
    const files = readdirSync(this.folder.path).map((name) => [name, readFileSync(this.folder.file(name))] as const);
    return () => {
      this.folder.clear();
      for (const [name, bytes] of files) writeFileSync(this.folder.file(name), bytes);
      return this.restart();
    };
  }

  /** Issues a client, whose `renew` stores and confirms what it gets. */
  issue(name: string, lifetimeMs = 365 * DAY, isTemporary?: true) {
    const files = {
      ...new Signer(this.folder, this.#clock, systemRandom).issueClient(
        { name, role: 'read', isTemporary },
        lifetimeMs,
      ),
    };
    const ask = (isForced: boolean) =>
      requestClientRenewal(
        new IssuerClient(this.address, files.ca, NEVER),
        { certificate: files.certificate, authorities: files.ca, isForced },
        files.key,
      );
    const renew = async (isForced = false) => {
      const answer = await ask(isForced);
      Object.assign(files, { ca: answer.authorities, certificate: answer.certificate ?? files.certificate });
      await ask(false);
      return answer;
    };
    return Object.assign(files, { ask, renew });
  }

  get address(): string {
    return `127.0.0.1:${this.#issuer!.port}`;
  }

  invite(uses = 1, replaces?: Member): Invitation {
    return createInvitation(this.folder, { uses, now: this.now, lifetimeMs: DAY, replaces }, systemRandom);
  }

  client(): IssuerClient {
    return new IssuerClient(this.address, this.folder.readTrusted(), NEVER);
  }

  describe({ id, secret }: Invitation) {
    return this.client().post('/v1/describe', { id, secret }, DESCRIPTION);
  }

  async host(name: string): Promise<TestHost> {
    return new TestHost(this, name, await listenOnBothPorts());
  }

  async joined(name: string): Promise<TestHost> {
    const host = await this.host(name);
    await host.enroll(this.invite());
    await host.place();
    await host.admit();
    await host.renew(true);
    return host;
  }

  #access(): ClusterAccess {
    return {
      view: async () => {
        if (this.isDown) throw new HyperSyncError(codes.connectionLost, 'No member answers.');
        const { epoch, members, hasQuorum, keys, revoked } = this;
        const up = members.map(({ id }) => id).filter((id) => !this.lost.includes(id));
        return { epoch, mechanism: 'raft', members, up, hasQuorum, keys, revoked };
      },
      release: async () => ({ tier: 'pro', release: 7, channel: 'beta', license: 'license' }),
      checkSize: async (_known, size) => {
        if (size > this.maxMembers) throw new HyperSyncError(codes.nodeLimitExceeded, 'The cluster is full.');
      },
      requiredKeys: async () => this.requiredKeys,
      add: async (_view, member, _onProgress, keys = []) => {
        await this.beforeAdding();
        this.members = [...this.members.filter(({ id }) => id !== member.id), member];
        this.lost = this.lost.filter((id) => id !== member.id);
        this.keys = mergeKeyRecords(this.keys, keys);
        this.epoch++;
      },
      record: async (_known, _view, keys) => {
        this.keys = mergeKeyRecords(this.keys, keys);
        this.epoch++;
      },
      refuses: async () => false,
    };
  }
}

export class TestHost {
  readonly signingKey = generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' });
  tlsKey = newTlsKeys().publicKey.export({ type: 'spki', format: 'pem' });
  readonly name: string;
  address: string;
  certificate = '';
  authorities = '';
  readonly #fixture: Fixture;

  constructor(fixture: Fixture, name: string, address: string) {
    this.#fixture = fixture;
    this.name = name;
    this.address = address;
  }

  get member(): Member {
    const { x } = createPublicKey(this.signingKey).export({ format: 'jwk' });
    return { id: this.name, address: this.address, publicKey: Buffer.from(x!, 'base64url').toString('hex') };
  }

  get client(): MemberClient {
    return new MemberClient(this.#fixture.client(), this.signingKey);
  }

  enroll({ id, secret }: Invitation): Promise<void> {
    return this.client.enroll({ invitation: { id, secret }, name: this.name, address: this.address });
  }

  async place() {
    const answer = await this.client.place({ tlsKey: this.tlsKey });
    if (answer.place !== null) ({ certificate: this.certificate, authorities: this.authorities } = answer.place);
    return answer;
  }

  /** Resolves when the host is a member, and rejects with the cluster's refusal. */
  async admit(): Promise<void> {
    await vi.waitUntil(async () => (await this.client.admit()).isMember, { interval: 5, timeout: 20_000 });
  }

  async renew(isForced = false) {
    const { tlsKey, certificate, authorities } = this;
    const answer = await this.client.renew({ tlsKey, certificate, authorities, isForced });
    this.certificate = answer.certificate ?? certificate;
    this.authorities = answer.authorities;
    return answer;
  }
}

/** Listens on a peer port and on its API port until the test ends, and returns the peer address. */
async function listenOnBothPorts(): Promise<string> {
  const listen = (port: number) =>
    new Promise<number | null>((resolve) => {
      const server = createServer((socket) => socket.destroy());
      onTestFinished(() => void server.close());
      server.once('error', () => resolve(null));
      server.listen(port, '127.0.0.1', () => resolve((server.address() as { port: number }).port));
    });
  for (;;) {
    const port = (await listen(0))!;
    if ((await listen(port + API_PORT_OFFSET)) !== null) return `127.0.0.1:${port}`;
  }
}
