import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { errorFrom, type fixedClock } from '@hypersync/base';
import { openRegistry, type TransferTimeouts } from '@hypersync/registry-client';
import { nodeFileSystem, nodeLockFiles, type FileSystem } from '@hypersync/store';
import { createFakeVendor, fakeRegistry, type FakeVendor } from '@hypersync/testkit';
import { Host, ROOT, type Run } from '../../installer/test/fixture.ts';
import { bytesAt } from '../../installer/test/vendor-server.ts';
import { serve, type Handler, type TestServer } from '../../packages/delivery/registry-client/test/servers.ts';

/** One attack in the catalog, with one or more cases and their required outcomes. */
export interface AttackRow {
  readonly id: string;
  readonly name: string;
  readonly cases: readonly AttackCase[];
}

export interface AttackCase {
  readonly label: string;
  /** `installed` means that the host installs the genuine release before the attack. The default is a fresh host. */
  readonly before?: 'fresh' | 'installed';
  /** What the attacker does. */
  readonly arrange?: (bench: Bench) => unknown;
  /** The command under attack; default `--tier PRO` with a PRO license. */
  readonly command?: (bench: Bench) => Promise<Run>;
  /** The expected error code, or `accepted` if the command must succeed. */
  readonly expected: string;
  /** Text that the error must contain, if another check would give the same code for this input. */
  readonly saying?: RegExp;
  /** `current` lets the command write, provided that the active generation stays. By default nothing may change. */
  readonly leaves?: 'everything' | 'current';
  /** Additional assertions. */
  readonly check?: (bench: Bench, run: Run) => unknown;
}

/** Handles a request, or returns false to leave it to the genuine vendor. */
export type Tamper = (...exchange: Parameters<Handler>) => boolean;

/** A vendor, and a host (disk in memory) on which the real installer runs. */
export class Bench {
  readonly vendor: FakeVendor;
  readonly host: Host;
  tier = 'PRO';
  license: string | null = null;
  /** Arguments added to the default command. */
  readonly extra: string[] = [];
  root = ROOT;
  /** Called at every request for trust metadata. */
  onRequest: (path: string) => void = () => {};
  readonly folder = mkdtempSync(join(tmpdir(), 'hypersync-attack-'));
  readonly #closing: (() => unknown)[] = [];

  private constructor(vendor: FakeVendor) {
    this.vendor = vendor;
    this.host = new Host(vendor);
    const anchor = vendor.anchorAt(1);
    this.host.overrides = { anchor };
    this.host.registry = () => {
      const honest = fakeRegistry(vendor);
      const metadata = (path: string, maxBytes: number): Promise<Uint8Array | null> => {
        this.onRequest(path);
        return honest.metadata(path, maxBytes);
      };
      return { ...honest, metadata };
    };
  }

  static async create(): Promise<Bench> {
    const vendor = await createFakeVendor();
    return new Bench(vendor);
  }

  get clock(): ReturnType<typeof fixedClock> {
    return this.host.clock;
  }

  /** The installer's disk, without any faults that a case injects. */
  get fs(): FileSystem {
    return this.root === ROOT ? this.host.disk : nodeFileSystem;
  }

  async close(): Promise<void> {
    for (const close of this.#closing.reverse()) await close();
    rmSync(this.folder, { recursive: true, force: true });
  }

  async installOnce(): Promise<void> {
    const run = await this.install();
    if (run.code !== 0) throw new Error(`the honest release was refused:\n${run.stderr}${run.stdout}`);
  }

  async install(): Promise<Run> {
    const path = join(this.folder, 'license.jwt');
    writeFileSync(path, this.license ?? (await this.vendor.license('pro')), { mode: 0o600 });
    return this.host.json('--tier', this.tier, '--license', path, ...this.extra);
  }

  /** Whatever was opened for a case is closed after it. */
  closing(close: () => unknown): void {
    this.#closing.push(close);
  }

  /** Switches to serving the vendor over loopback HTTP, through the real registry client. */
  async online(tamper: Tamper = () => false, patience?: TransferTimeouts): Promise<TestServer> {
    const server = await serve((request, response) => {
      if (tamper(request, response)) return;
      const bytes = bytesAt(this.vendor, decodeURIComponent(request.url ?? '').slice(1));
      response.writeHead(bytes === null ? 404 : 200, { 'content-length': bytes?.length ?? 0 });
      response.end(bytes ?? undefined);
    });
    this.closing(() => server[Symbol.asyncDispose]());
    this.reach(server.address, patience);
    return server;
  }

  /** Uses the real registry client for this URL, without delays between retries. */
  reach(address: string, patience?: TransferTimeouts): void {
    this.extra.push('--registry', address);
    this.host.overrides = {
      ...this.host.overrides,
      openRegistry: (options, unpack) =>
        openRegistry(
          {
            ...options,
            // The host's disk is in memory; partial downloads of the real client are not.
            partials: options.partials === null ? null : join(this.folder, 'partial'),
            wait: async () => undefined,
            ...(patience === undefined ? {} : { patience }),
          },
          unpack,
        ),
    };
  }

  /** Replaces the in-memory disk. */
  useRealDisk(): void {
    this.root = join(this.folder, 'root');
    this.extra.push('--root', this.root);
    this.host.overrides = { ...this.host.overrides, fs: nodeFileSystem, locks: nodeLockFiles };
  }

  overwriteTrustFile(name: string, bytes: Uint8Array): void {
    const { disk } = this.host;
    const files = disk.readDirectory(`${ROOT}/trust`).filter((file) => file.includes(name));
    if (files.length === 0) throw new Error(`no ${name} in the trust folder`);
    for (const file of files) {
      disk.remove(`${ROOT}/trust/${file}`);
      disk.writeFile(`${ROOT}/trust/${file}`, bytes, 0o644);
    }
  }

  /** The target of `current`, or null if nothing is installed. */
  get current(): string | null {
    const path = `${this.root}/current`;
    return this.fs.stat(path) === null ? null : this.fs.readLink(path);
  }

  /** Captures what a rejected command must not change: trees, generations and `current`. */
  installation(): readonly string[] {
    const { fs: disk, root } = this;
    const below = (path: string): string[] => {
      const stat = disk.stat(path);
      if (stat === null) return [];
      if (stat.kind === 'symlink') return [`${path} -> ${disk.readLink(path)}`];
      if (stat.kind === 'file') return [`${path} ${Buffer.from(disk.readFile(path, 1e9)).toString('base64url')}`];
      return [path, ...disk.readDirectory(path).flatMap((name) => below(`${path}/${name}`))];
    };
    // Ignore the layout's empty directories.
    return ['store', 'generations', 'current']
      .flatMap((name) => below(`${root}/${name}`))
      .filter((line) => !/\/(store|generations)$/.test(line));
  }
}

/** An assertion for use in additional checks. */
export function demand(holds: boolean, otherwise: string): void {
  if (!holds) throw new Error(otherwise);
}

/** Runs a step outside the installer and reports its error as if it were a command's result. */
export async function asRun(work: () => unknown): Promise<Run> {
  try {
    await work();
    return { code: 0, stdout: '', stderr: '', json: null };
  } catch (thrown) {
    const error = errorFrom(thrown);
    return { code: error.exitCode, stdout: '', stderr: error.message, json: { error } };
  }
}

/** `accepted`, or the error code. */
export function outcomeOf(run: Run): string {
  if (run.code === 0) return 'accepted';
  const { error } = (run.json ?? {}) as { error?: { code?: string } };
  return error?.code ?? `exit ${run.code} without a code: ${run.stderr}`;
}
