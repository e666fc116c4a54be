import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { Client } from '@hypersync/client';
import { clientOf, ours, type OurOptions, type HyperSyncCluster } from '../cluster/contestants.ts';
import type { Installation } from '../cluster/installation.ts';
import { stop } from '../cluster/processes.ts';
import { serverCpu } from '../cluster/rounds.ts';
import { cleanEnvironment, megabytesOf } from '../lab.ts';

export const MIB = 2 ** 20;
const QUIET_MS = 100;
const QUIET_CPU_MICROS = 15_000;
const MAX_QUIET_POLLS = 100;

/** The `hypersync serve` processes of one mechanism, with its default settings. Commands go to the first member. */
export class RunningCluster implements AsyncDisposable {
  readonly store: HyperSyncCluster;
  readonly folder: string;
  readonly #root: string;
  readonly #clients = new Map<number, Client>();

  private constructor(store: HyperSyncCluster, root: string, folder: string) {
    this.store = store;
    this.folder = folder;
    this.#root = root;
  }

  static async start(
    installation: Installation,
    mechanism: string,
    size: number,
    options: Pick<OurOptions, 'servesEtcdApi' | 'environment'> = {},
  ): Promise<RunningCluster> {
    const folder = mkdtempSync(join(installation.folder, `${mechanism}-`));
    const members = Array.from({ length: size }, (_, i) => `n${i + 1}`);
    const store = await ours(installation.root, folder, { ...options, mechanism, members });
    store.processes.push(...(await Promise.all(members.map((_, memberIndex) => store.start(memberIndex)))));
    return new RunningCluster(store, installation.root, folder);
  }

  client(memberIndex = 0): Client {
    const [address, credentials] = this.store.target([memberIndex]);
    const client = this.#clients.get(memberIndex) ?? clientOf([address], credentials);
    this.#clients.set(memberIndex, client);
    return client;
  }

  dataDirectory(memberIndex: number): string {
    return join(this.folder, `data-n${memberIndex + 1}`);
  }

  logFile(memberIndex: number): string {
    return join(this.folder, `n${memberIndex + 1}.log`);
  }

  async command(...args: readonly string[]): Promise<void> {
    const program = join(this.#root, 'bin/hypersync');
    await promisify(execFile)(program, [...args, '--api', this.store.api(0)], { env: cleanEnvironment() });
  }

  /** Returns the current or the peak resident memory of the largest member, in bytes. */
  memory(field: 'VmRSS' | 'VmHWM'): number {
    return 1e6 * Math.max(...this.store.processes.map(({ pid }) => megabytesOf(pid!, field)));
  }

  /** Returns the size of the state as its limit counts it. */
  async stateBytes(): Promise<number> {
    const response = await fetch(`${this.store.api(0)}/v1/cluster`);
    const { state } = (await response.json()) as { readonly state: { readonly bytes: number } };
    return state.bytes;
  }

  /** Waits until the members use little CPU time, so that replication counts toward the load that has caused it. */
  async untilQuiet(): Promise<void> {
    for (let poll = 0; poll < MAX_QUIET_POLLS; poll++) {
      const before = serverCpu(this.store);
      await setTimeout(QUIET_MS);
      if (serverCpu(this.store) - before < QUIET_CPU_MICROS) return;
    }
  }

  async restart(): Promise<void> {
    await stop(this.store.processes[0]!);
    this.store.processes[0] = await this.store.start(0);
  }

  /** Returns the logs' lines on failures of the mechanism, which a restart can hide from clients. */
  failures(): readonly string[] {
    const logs = this.store.processes.map((_, memberIndex) => readFileSync(this.logFile(memberIndex), 'utf8'));
    const lines = logs.flatMap((log) => log.split('\n'));
    return lines.filter((line) => /node\.failed|FATAL/.test(line));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.#clients.values()) client.close();
    await Promise.all(this.store.processes.map((child) => stop(child)));
    rmSync(this.folder, { recursive: true, force: true });
  }
}

/** Makes the requests 0 to `count` - 1 with `depth` in flight. After a failure, it waits for the others and throws. */
export async function pipeline(count: number, depth: number, request: (i: number) => Promise<unknown>): Promise<void> {
  const failures: unknown[] = [];
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < count && failures.length === 0) {
      const i = next;
      next++;
      await request(i).catch((thrown: unknown) => failures.push(thrown));
    }
  };
  await Promise.all(Array.from({ length: depth }, work));
  if (failures.length > 0) throw failures[0];
}
