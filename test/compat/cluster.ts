/** @file A cluster of processes on loopback in which each node can run from a different installation. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Client } from '@hypersync/client';
import { expect, onTestFinished } from 'vitest';
import { freePort } from '../../packages/runtime/network/src/index.ts';
import { temporaryDirectory } from './deployment.ts';
import { output, runtimeOf, startServer, type Stop } from './programs.ts';

/** How long a node may take to start, catch up or converge on a busy machine. */
export const EVENTUALLY = { timeout: 60_000, interval: 100 };

interface Member {
  readonly config: string;
  readonly clientAddress: string;
  readonly apiAddress: string;
  stop?: Stop;
}

const freeAddress = async (): Promise<string> => `127.0.0.1:${await freePort()}`;

export class Cluster {
  readonly directory = temporaryDirectory();
  readonly #releasedRoot: string;
  readonly #members = new Map<string, Member>();

  private constructor(releasedRoot: string) {
    this.#releasedRoot = releasedRoot;
  }

  /** Writes certificates and configuration with the released runtime. The cluster stops when the running test ends. */
  static async configure(releasedRoot: string, mechanism: string, size: number): Promise<Cluster> {
    const cluster = new Cluster(releasedRoot);
    onTestFinished(() => cluster.stop(cluster.ids, 'SIGKILL'));
    const peers: string[] = [];
    for (let i = 1; i <= size; i++) {
      const config = join(cluster.directory, `n${i}/node.yaml`);
      cluster.#members.set(`n${i}`, { config, clientAddress: await freeAddress(), apiAddress: await freeAddress() });
      peers.push(`n${i}=${await freeAddress()}`);
    }
    const flags = ['--nodes', peers.join(), '--clients', 'app=admin', '--mechanism', mechanism];
    await output(runtimeOf(releasedRoot), 'certs', ...flags, '--out', cluster.directory);
    // `certs` derives these two ports from the peer port, where another test may already be listening.
    for (const { config, clientAddress, apiAddress } of cluster.#members.values()) {
      const text = readFileSync(config, 'utf8')
        .replace(/(?<=client_address: ).*/, JSON.stringify(clientAddress))
        .replace(/(?<=api_address: ).*/, JSON.stringify(apiAddress));
      writeFileSync(config, text);
    }
    return cluster;
  }

  get ids(): readonly string[] {
    return [...this.#members.keys()];
  }

  /** Starts nodes from the installation at `root` and waits until each is ready. */
  async start(ids: readonly string[], root: string): Promise<void> {
    const startOne = async (id: string): Promise<void> => {
      const member = this.#member(id);
      // A read under proof-of-stake waits for finality, which takes longer than the default timeout of one attempt.
      const flags = ['--protocol-timeout', '30s'];
      member.stop = await startServer(runtimeOf(root), 'serve', '--config', member.config, ...flags);
    };
    // Wait for every start before failing, so that no process is left running.
    for (const result of await Promise.allSettled(ids.map(startOne))) {
      if (result.status === 'rejected') throw result.reason;
    }
    for (const id of ids) await expect.poll(async () => (await this.get(id, '/readyz')).status, EVENTUALLY).toBe(200);
  }

  async stop(ids: readonly string[], signal?: NodeJS.Signals): Promise<void> {
    await Promise.all(ids.flatMap((id) => this.#member(id).stop?.(signal) ?? []));
  }

  get(id: string, path: string): Promise<Response> {
    return fetch(`http://${this.#member(id).apiAddress}${path}`);
  }

  /** The flags that direct a `hypersync` command to a node. */
  configFlags(id: string): readonly string[] {
    return ['--config', this.#member(id).config];
  }

  /** Connects the released client library to these nodes. The client is closed when the running test ends. */
  async releasedClient(ids: readonly string[]): Promise<Client> {
    const library = pathToFileURL(join(this.#releasedRoot, 'current/runtime/client.mjs')).href;
    const { connect } = (await import(library)) as typeof import('@hypersync/client');
    const file = (name: string): string => readFileSync(join(this.directory, 'clients/app', name), 'utf8');
    const client = connect({
      addresses: ids.map((id) => this.#member(id).clientAddress),
      credentials: { ca: file('ca.crt'), certificate: file('client.crt'), key: file('client.key') },
      timeoutMs: EVENTUALLY.timeout,
    });
    onTestFinished(() => client.close());
    return client;
  }

  /** Asserts that each of these nodes returns every entry. Replicas of a convergent mechanism get time to catch up. */
  async expectEntries(ids: readonly string[], entries: ReadonlyMap<string, string>): Promise<void> {
    expect(entries.size).toBeGreaterThan(0);
    const check = async (id: string): Promise<void> => {
      const client = await this.releasedClient([id]);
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
      await expect.poll(wrongKeys, { ...EVENTUALLY, message: `keys that node "${id}" lost` }).toEqual([]);
    };
    await Promise.all(ids.map(check));
  }

  #member(id: string): Member {
    return this.#members.get(id)!;
  }
}
