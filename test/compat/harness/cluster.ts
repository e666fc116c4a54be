/** @file A cluster of processes on loopback in which each node can run from a different installation. */
import assert from 'node:assert/strict';
import { appendFileSync, existsSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import type { Client } from '@hypersync/client';
import { freePort, issueCertificates, type KeyPair } from '../../../packages/runtime/network/src/index.ts';
import { Scratch } from './fixture.ts';
import { output, runtimeOf, Shell, type Server } from './programs.ts';

/** How long a node may take to start, catch up or converge on a busy machine. */
export const EVENTUALLY = { timeout: 180_000, interval: 100 };

interface Member {
  readonly config: string;
  readonly clientAddress: string;
  readonly apiAddress: string;
  server?: Server;
  /** The member's view of the cluster just before the cluster was disposed of. */
  lastStatus?: string;
}

/** Released plugins whose backup stays unready in a view change that it started alone. It still serves clients. */
const MAY_STAY_UNREADY = ['pbft 1.0.0', 'pbft 1.0.1'];

const DESCRIBED_LOG_LINES = 25;
const STATUS_TIMEOUT_MS = 5000;

const ADDRESS = /127\.0\.0\.1:\d+/g;
/** The setting with which `certs` closes the REST API. The tests call that of every release over plain HTTP. */
const EMPTY_TOKEN_FILE = '    api_tokens_file: api.tokens\n';

/** Repeats an assertion until it holds. The fixture generator uses it too, so it does not depend on Vitest. */
export async function eventually(check: () => unknown): Promise<void> {
  for (const deadline = performance.now() + EVENTUALLY.timeout; ; await sleep(EVENTUALLY.interval)) {
    try {
      await check();
      return;
    } catch (error) {
      if (performance.now() > deadline) throw error;
    }
  }
}

export class Cluster implements AsyncDisposable {
  readonly directory: string;
  readonly #scratch: Scratch;
  readonly #clientRoot: string;
  readonly #members = new Map<string, Member>();
  readonly #clients: Client[] = [];

  private constructor(scratch: Scratch, clientRoot: string) {
    this.#scratch = scratch;
    this.directory = scratch.path;
    this.#clientRoot = clientRoot;
  }

  /**
   * Writes certificates and configuration with the runtime at `root`, whose client library the cluster then uses.
   * @param hypersync Runs a command in place of that runtime.
   */
  static async configure(
    root: string,
    mechanism: string,
    size: number,
    hypersync = (...args: readonly string[]): Promise<unknown> => output(runtimeOf(root), ...args),
  ): Promise<Cluster> {
    const cluster = new Cluster(new Scratch(), root);
    const ids = Array.from({ length: size }, (_, i) => `n${i + 1}`);
    const nodes = ids.map((id, i) => `${id}=127.0.0.1:${7001 + i}`).join();
    const flags = ['--nodes', nodes, '--clients', 'app=admin,shop=write', '--mechanism', mechanism];
    await hypersync('certs', ...flags, '--out', cluster.directory);
    await cluster.#assignPorts(ids);
    return cluster;
  }

  /** Opens a copy of a stored cluster with new TLS certificates, because the stored ones expire. */
  static async open(stored: string, clientRoot: string): Promise<Cluster> {
    const cluster = new Cluster(new Scratch(stored), clientRoot);
    const ids = globSync('n?', { cwd: stored }).sort();
    const { authority, nodes, clients } = issueCertificates({
      nodes: ids.map((id) => ({ id, hosts: ['127.0.0.1'] })),
      clients: [
        { name: 'app', role: 'admin' },
        { name: 'shop', role: 'write' },
      ],
    });
    const replace = (folder: string, name: string, { certificate, key }: KeyPair): void => {
      const files = { 'ca.crt': authority.certificate, [`${name}.crt`]: certificate, [`${name}.key`]: key };
      for (const [file, text] of Object.entries(files)) writeFileSync(join(cluster.directory, folder, file), text);
    };
    for (const [id, pair] of nodes) replace(id, 'node', pair);
    for (const [name, pair] of clients) replace(`clients/${name}`, 'client', pair);
    // This is the changelog's upgrade step for a policy file without the key.
    const policy = join(cluster.directory, 'policy.yaml');
    if (existsSync(policy)) appendFileSync(policy, 'unlisted: credential-role\n');
    await cluster.#assignPorts(ids);
    return cluster;
  }

  /** Replaces every address in the configurations with a free one. */
  async #assignPorts(ids: readonly string[]): Promise<void> {
    const replacements = new Map<string, string>();
    for (const id of ids) {
      const config = join(this.directory, id, 'node.yaml');
      const old = readFileSync(config, 'utf8');
      for (const [address] of old.matchAll(ADDRESS)) {
        if (!replacements.has(address)) replacements.set(address, `127.0.0.1:${await freePort()}`);
      }
      const text = old.replaceAll(ADDRESS, (address) => replacements.get(address)!).replace(EMPTY_TOKEN_FILE, '');
      writeFileSync(config, text);
      const setting = (name: string): string => new RegExp(`${name}: "?([\\d.:]+)`).exec(text)![1]!;
      this.#members.set(id, { config, clientAddress: setting('client_address'), apiAddress: setting('api_address') });
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.#clients) client.close();
    await Promise.all([...this.#members.values()].map(recordStatus));
    await this.stop(this.ids, 'SIGKILL');
    this.#scratch[Symbol.dispose]();
  }

  get ids(): readonly string[] {
    return [...this.#members.keys()];
  }

  /** Starts nodes from the installation at `root` and waits until each is ready. */
  start(ids: readonly string[], root: string, ...settings: readonly string[]): Promise<void> {
    return this.startWith(ids, (...args) => new Shell().startServer(runtimeOf(root), ...args, ...settings));
  }

  /** Starts nodes with a function that runs a `hypersync` command line, and waits until each is ready. */
  async startWith(ids: readonly string[], start: (...args: readonly string[]) => Promise<Server>): Promise<void> {
    await this.launch(ids, start);
    for (const id of ids) await eventually(() => this.#assertServing(id));
  }

  /** Like `startWith`, but does not wait until the nodes are ready. */
  async launch(ids: readonly string[], start: (...args: readonly string[]) => Promise<Server>): Promise<void> {
    const startOne = async (id: string): Promise<void> => {
      const member = this.#member(id);
      // A read under proof-of-stake waits for finality, which takes longer than the default timeout of one attempt.
      member.server = await start('serve', '--config', member.config, '--protocol-timeout', '30s');
    };
    // Wait for every start before failing, so that no process is left running.
    for (const result of await Promise.allSettled(ids.map(startOne))) {
      if (result.status === 'rejected') throw result.reason;
    }
  }

  async stop(ids: readonly string[], signal?: NodeJS.Signals): Promise<void> {
    await Promise.all(ids.flatMap((id) => this.#member(id).server?.stop(signal) ?? []));
  }

  /** Returns each member's last status and the end of its log. It also works after disposal. */
  describe(): string {
    const sections = [...this.#members].map(([id, { server, lastStatus = 'unknown' }]) => {
      const log = server?.output().trimEnd().split('\n').slice(-DESCRIBED_LOG_LINES) ?? ['It has not started.'];
      return [`Node "${id}", with the status ${lastStatus}`, ...log].join('\n  ');
    });
    return sections.join('\n');
  }

  /** Proposes a value through a node's REST API, with the key as the idempotency key. */
  async proposeOnce(id: string, proposal: { readonly key: string; readonly value: string }): Promise<void> {
    const response = await fetch(`http://${this.#member(id).apiAddress}/v1/proposals`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', 'idempotency-key': proposal.key },
      body: JSON.stringify(proposal),
    });
    assert.ok(response.ok, await response.text());
  }

  /** The TLS credentials of a client. */
  credentials(identity = 'app'): Record<'ca' | 'certificate' | 'key', string> {
    const file = (name: string): string => readFileSync(join(this.directory, 'clients', identity, name), 'utf8');
    return { ca: file('ca.crt'), certificate: file('client.crt'), key: file('client.key') };
  }

  get(id: string, path: string): Promise<Response> {
    return fetch(`http://${this.#member(id).apiAddress}${path}`);
  }

  /** The flags that direct a `hypersync` command to a node. */
  configFlags(id: string): readonly string[] {
    return ['--config', this.#member(id).config];
  }

  /**
   * Connects a client to these nodes. It is closed with the cluster.
   * @param library The path of a client library to use in place of the runtime's.
   */
  async client(ids: readonly string[], identity = 'app', library?: string): Promise<Client> {
    const { href } = pathToFileURL(library ?? join(this.#clientRoot, 'current/runtime/client.mjs'));
    const { connect } = (await import(href)) as typeof import('@hypersync/client');
    const client = connect({
      addresses: ids.map((id) => this.#member(id).clientAddress),
      credentials: this.credentials(identity),
      timeoutMs: EVENTUALLY.timeout,
    });
    this.#clients.push(client);
    return client;
  }

  /** Proposes all entries at once, so that they share log entries from feature version 2 on. */
  async write(entries: ReadonlyMap<string, string>): Promise<void> {
    const client = await this.client(this.ids);
    await Promise.all([...entries].map(([key, value]) => client.propose(key, value)));
  }

  /** Asserts that each of these nodes returns every entry. Replicas of a convergent mechanism get time to catch up. */
  async expectEntries(ids: readonly string[], entries: ReadonlyMap<string, string>): Promise<void> {
    assert.ok(entries.size > 0);
    const check = async (id: string): Promise<void> => {
      const client = await this.client([id]);
      const pending = new Map(entries);
      const wrongKeys = async (): Promise<readonly string[]> => {
        for (const batch of Map.groupBy([...pending], (_, i) => Math.floor(i / 128)).values()) {
          const checks = batch.map(async ([key, expected]) => {
            if ((await client.read(key)).value?.text() === expected) pending.delete(key);
          });
          await Promise.all(checks);
        }
        return [...pending.keys()];
      };
      await eventually(async () => assert.deepEqual({ node: id, lost: await wrongKeys() }, { node: id, lost: [] }));
    };
    await Promise.all(ids.map(check));
  }

  async #assertServing(id: string): Promise<void> {
    const { status } = await this.get(id, '/readyz');
    if (status === 200) return;
    const running = (await (await this.get(id, '/v1/cluster/mechanism')).json()) as Record<string, string>;
    assert.ok(MAY_STAY_UNREADY.includes(`${running['mechanism']} ${running['version']}`), `${id} is not ready`);
    await (await this.client([id])).read('any key');
  }

  #member(id: string): Member {
    return this.#members.get(id)!;
  }
}

async function recordStatus(member: Member): Promise<void> {
  if (member.server === undefined) return;
  const signal = AbortSignal.timeout(STATUS_TIMEOUT_MS);
  member.lastStatus = await fetch(`http://${member.apiAddress}/v1/cluster`, { signal })
    .then((response) => response.text())
    .catch((thrown: unknown) => `unknown (${String(thrown)})`);
}
