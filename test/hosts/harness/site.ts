import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { BackgroundProcess, runToCompletion } from '../../harness/process.ts';
import { Host, SITE_SCRIPT, type HostOptions } from './host.ts';

/** The address at which the hosts reach the programs of `Site.onBridge`. */
export const BRIDGE_ADDRESS = '10.0.0.254';

/** A tuple of `N` hosts. */
type Hosts<N extends number, Found extends Host[] = []> = number extends N
  ? Host[]
  : Found['length'] extends N
    ? Found
    : Hosts<N, [...Found, Host]>;

/** A private network of hosts, without a route out. It is removed when it is closed, or when this process dies. */
export class Site implements AsyncDisposable {
  /** A folder of this machine that is removed with the site. */
  readonly folder: string;
  readonly #image: string;
  readonly #holder: BackgroundProcess;
  #hostCount = 0;

  private constructor(folder: string, image: string, holder: BackgroundProcess) {
    this.folder = folder;
    this.#image = image;
    this.#holder = holder;
  }

  /** Creates a site whose hosts have these Debian packages in addition to the minimal system. */
  static async create({ packages = [] }: { readonly packages?: readonly string[] } = {}): Promise<Site> {
    if (process.getuid?.() !== 0) throw new Error('The test hosts need root.');
    const image = await runToCompletion(fileURLToPath(new URL('image.sh', import.meta.url)), [packages.join()]);
    if (image.code !== 0) throw new Error(image.stderr);

    const folder = mkdtempSync(join(tmpdir(), 'hypersync-site-'));
    // In its own session, the holder outlives a signal to the test's process group, and can clean up.
    const holder = new BackgroundProcess(SITE_SCRIPT, [folder, 'hold'], { stdio: 'pipe', detached: true });
    try {
      await holder.firstLine();
    } catch (cause) {
      rmSync(folder, { recursive: true, force: true });
      throw new Error('The test hosts need namespaces, cgroup v2 and iproute2.', { cause });
    }
    return new Site(folder, image.stdout.trim(), holder);
  }

  /** Boots further hosts. The first one of a site is h1 at 10.0.0.1. */
  async boot<N extends number>(count: N, options: HostOptions = {}): Promise<Hosts<N>> {
    const first = this.#hostCount + 1;
    this.#hostCount += count;
    const hosts = Array.from(
      { length: count },
      (_, index) => new Host(this.folder, this.#image, first + index, options),
    );
    await Promise.all(hosts.map((host) => host.start()));
    return hosts as Hosts<N>;
  }

  /** Starts a program of this machine in the hosts' network. It is killed with the site. */
  onBridge(command: string, args: readonly string[]): BackgroundProcess {
    return new BackgroundProcess(SITE_SCRIPT, [this.folder, 'on_bridge', command, ...args]);
  }

  async close(): Promise<void> {
    this.#holder.child.stdin?.end();
    const { code } = await this.#holder.closed;
    if (code !== 0) throw new Error(`The site was not removed:\n${this.#holder.output()}`);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
