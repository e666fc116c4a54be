import { readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { BackgroundProcess, runToCompletion, type CompletedProcess } from '../../harness/process.ts';

export const SITE_SCRIPT = fileURLToPath(new URL('site.sh', import.meta.url));

export interface ScriptOptions {
  /** The default is root. Every host has `admin`, who may use sudo, and `guest`, who may not. */
  readonly user?: string;
  /** The script's standard input. */
  readonly input?: string | Uint8Array;
}

export interface HostOptions {
  /** A folder of this machine that the host has at `/volume`. */
  readonly volume?: string;
  /**
   * Gives the host the traits of a minimal, hardened RHEL: sudo does not search /usr/local/bin, no user namespace can
   * be created, and `tar` has been moved to /opt. `put` and `get` work only once it is back.
   */
  readonly likeRhel?: boolean;
}

/** Quotes a word for the shell. */
export function quote(word: string): string {
  return `'${word.replaceAll("'", "'\\''")}'`;
}

/** A Debian host without Node.js, whose PID 1 is systemd. `Site.boot` creates it. */
export class Host {
  /** The host name, such as `h1`. */
  readonly name: string;
  readonly address: string;
  readonly #number: string;
  readonly #site: string;
  readonly #image: string;
  readonly #volume: string;
  readonly #variant: 'debian' | 'rhel';

  constructor(site: string, image: string, number: number, { volume = '', likeRhel = false }: HostOptions = {}) {
    this.name = `h${number}`;
    this.address = `10.0.0.${number}`;
    this.#number = String(number);
    this.#site = site;
    this.#image = image;
    this.#volume = volume;
    this.#variant = likeRhel ? 'rhel' : 'debian';
  }

  /** Runs a Bash script in the user's home, with `set -e -o pipefail`. Resolves whatever its exit code is. */
  async attempt(script: string, { user = 'root', input = '' }: ScriptOptions = {}): Promise<CompletedProcess> {
    // Linux shares the cores among sessions, and each service of a host is one. In the session of the other tests, the
    // script would get a fraction of that share, and the services would use CPU time while they wait for it.
    const running = new BackgroundProcess(SITE_SCRIPT, [this.#site, 'run', this.#number, user, script], {
      stdio: 'pipe',
      detached: true,
    });
    // A script need not read all of its input.
    running.child.stdin?.on('error', () => {}).end(input);
    const status = await running.closed;
    return { ...status, stdout: running.output('stdout'), stderr: running.output('stderr') };
  }

  /** Runs a script that must succeed, and returns its output without the final line break. */
  async run(script: string, options: ScriptOptions = {}): Promise<string> {
    const { code, signal, stdout, stderr } = await this.attempt(script, options);
    if (code !== 0)
      throw new Error(`On ${this.name}, this ended with ${code ?? signal}: ${script}\n${stdout}${stderr}`);
    return stdout.trimEnd();
  }

  /** Runs a script that must succeed, and parses its output. */
  async json<T = unknown>(script: string, options: ScriptOptions = {}): Promise<T> {
    return JSON.parse(await this.run(script, options)) as T;
  }

  /** Repeats a script until it succeeds, and returns its output. Rejects with the last failure and the journal. */
  async until(script: string, timeoutSeconds = 120): Promise<string> {
    try {
      return await repeat(() => this.run(script), timeoutSeconds);
    } catch (cause) {
      const { stdout } = await this.attempt('journalctl --no-pager --lines 40');
      throw new Error(`${(cause as Error).message}\nThe journal of ${this.name} ends with:\n${stdout}`, { cause });
    }
  }

  /** Writes a file, and creates its folder. A relative path starts at the user's home. */
  async write(path: string, content: string | Uint8Array, { user = 'root', mode = 0o644 } = {}): Promise<void> {
    await this.run(`install -D -m ${mode.toString(8)} <(cat) ${quote(path)}`, { user, input: content });
  }

  /** Reads a text file. */
  async read(path: string): Promise<string> {
    return Buffer.from(await this.run(`base64 ${quote(path)}`), 'base64').toString();
  }

  /** Copies a file or folder of this machine into a folder of the host. */
  put(local: string, folder: string): Promise<void> {
    const unpack = `mkdir -p ${quote(folder)}; tar -C ${quote(folder)} -x --no-same-owner`;
    return pipe(['tar', '-C', dirname(local), '-c', basename(local)], this.#commandFor(unpack));
  }

  /** Copies a file or folder of the host into an existing folder of this machine. */
  get(path: string, localFolder: string): Promise<void> {
    const pack = `tar -C ${quote(dirname(path))} -c ${quote(basename(path))}`;
    return pipe(this.#commandFor(pack), ['tar', '-C', localFolder, '-x', '--no-same-owner']);
  }

  /** Returns a property of a unit, such as `ActiveState` or `NRestarts`. */
  unit(name: string, property: string): Promise<string> {
    return this.run(`systemctl show --value --property ${quote(property)} ${quote(name)}`);
  }

  /** Boots the host, and resolves when systemd takes commands. Enabled services may still be starting. */
  async start(): Promise<void> {
    await this.#control('start', this.#image, this.#volume, this.#variant);
    try {
      await repeat(() => this.run('systemctl is-active basic.target'), 90);
    } catch (cause) {
      const log = readFileSync(join(this.#site, this.name, 'boot.log'), 'utf8');
      throw new Error(`Host ${this.name} did not boot:\n${log}`, { cause });
    }
  }

  /** Stops the services in order, and turns the host off. */
  async shutDown(): Promise<void> {
    // The shutdown may end this command too.
    await this.attempt('systemctl --no-block poweroff');
    await repeat(() => this.#control('is_off'), 150);
  }

  async reboot(): Promise<void> {
    await this.shutDown();
    await this.start();
  }

  /** Kills the host at once. Unlike in a real power cut, writes that were not flushed survive. */
  cutPower(): Promise<void> {
    return this.#control('cut');
  }

  #commandFor(script: string): readonly string[] {
    return [SITE_SCRIPT, this.#site, 'run', this.#number, 'root', script];
  }

  async #control(command: string, ...args: readonly string[]): Promise<void> {
    const { code, stderr } = await runToCompletion(SITE_SCRIPT, [this.#site, command, this.#number, ...args]);
    if (code !== 0) throw new Error(`"${command}" failed for host ${this.name}. ${stderr}`);
  }
}

/**
 * Calls `probe` until it succeeds. Rejects with its last failure when the time has run out. The pauses grow, because a
 * probe such as `hypersync status` takes the CPU time that the awaited service needs.
 */
async function repeat<T>(probe: () => Promise<T>, timeoutSeconds: number): Promise<T> {
  const deadline = performance.now() + timeoutSeconds * 1000;
  for (let pauseMs = 500; ; pauseMs = Math.min(pauseMs * 1.3, 3000)) {
    try {
      return await probe();
    } catch (failure) {
      if (performance.now() > deadline) throw failure;
    }
    await sleep(pauseMs);
  }
}

async function pipe(from: readonly string[], to: readonly string[]): Promise<void> {
  const script = [from, to].map((words) => words.map(quote).join(' ')).join(' | ');
  const { code, stderr } = await runToCompletion('bash', ['-o', 'pipefail', '-c', script]);
  if (code !== 0) throw new Error(`This ended with ${code}: ${script}\n${stderr}`);
}
