import { chmodSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { BackgroundProcess, type CompletedProcess } from '../../harness/process.ts';
import { BRIDGE_ADDRESS } from '../../hosts/harness/site.ts';
import { COMPILE_CACHE } from '../../runner/compile-cache.ts';
import { CHECKOUT, linkPrograms, requirePrograms } from './programs.ts';

/** The sandbox's own address. It is the one for which the vendor of the hosts suite has a certificate. */
export const NODE_ADDRESS = BRIDGE_ADDRESS;
const SCRIPT = join(import.meta.dirname, 'sandbox.sh');

type Variables = Readonly<Record<string, string>>;

export interface ScriptOptions {
  /** The script's standard input. */
  readonly input?: string | Uint8Array;
  readonly env?: Variables;
}

/** Namespaces and control groups without a route out. They are removed on `close`, or when this process dies. */
export class Sandbox implements AsyncDisposable {
  /** Holds all of the sandbox's files. It has the same path inside and outside. */
  readonly folder: string;
  readonly #env: Variables;
  readonly #holder: BackgroundProcess;
  readonly #servers = new Map<string, BackgroundProcess>();

  /** Starts to create the sandbox. Nothing can run in it before `untilOpen` has resolved. */
  constructor() {
    requirePrograms();
    this.folder = mkdtempSync(join(tmpdir(), 'hypersync-sandbox-'));
    chmodSync(this.folder, 0o755);
    for (const name of ['work', 'tmp']) mkdirSync(join(this.folder, name));
    const home = join(this.folder, 'home');
    // Nothing of the caller's environment may lead to another cluster or engine.
    this.#env = {
      PATH: linkPrograms(home),
      HOME: home,
      TMPDIR: join(this.folder, 'tmp'),
      LANG: 'C.UTF-8',
      DOCKER_BUILDKIT: '1',
      NODE_COMPILE_CACHE: COMPILE_CACHE,
      // Go's default collects garbage many times while these programs start.
      GOGC: '800',
      // With one thread for Go code, a program that mostly waits does not spin in search of work.
      GOMAXPROCS: '1',
    };
    // In its own session, the holder outlives a signal to the test's process group, and can clean up.
    const options = { stdio: 'pipe', detached: true, env: this.#env } as const;
    this.#holder = new BackgroundProcess(SCRIPT, [this.folder, 'hold', NODE_ADDRESS], options);
  }

  async untilOpen(): Promise<void> {
    await this.#holder.firstLine();
  }

  /** Resolves a path against the work folder, in which all scripts and programs start. */
  path(...parts: readonly string[]): string {
    return resolve(this.folder, 'work', ...parts);
  }

  /** Writes a file of the work folder, and creates its folder. */
  write(path: string, content: string | Uint8Array): void {
    mkdirSync(dirname(this.path(path)), { recursive: true });
    writeFileSync(this.path(path), content);
  }

  read(path: string): string {
    return readFileSync(this.path(path), 'utf8');
  }

  /** Starts a program. Whatever signal `stop` is given, the program gets SIGKILL. */
  spawn(command: string, args: readonly string[], env: Variables = {}): BackgroundProcess {
    const options = { stdio: 'pipe', env: { ...this.#env, ...env } } as const;
    const running = new BackgroundProcess(SCRIPT, [this.folder, 'run', command, ...args], options);
    // A program need not read all of its input.
    running.child.stdin?.on('error', () => {});
    return running;
  }

  /** Starts a Node.js program, whose path is absolute or relative to the repository. */
  spawnNode(program: string, args: readonly string[] = []): BackgroundProcess {
    return this.spawn('node', [resolve(CHECKOUT, program), ...args]);
  }

  /** Starts a server. If it ends, `until` fails with its log. */
  serve(command: string, args: readonly string[]): void {
    this.#servers.set(command, this.spawn(command, args));
  }

  /** Returns the last lines that a server has logged. */
  serverLog(command: string, lines = 15): string {
    const output = this.#servers.get(command)?.output() ?? '';
    return output.trimEnd().split('\n').slice(-lines).join('\n');
  }

  /** Runs a Bash script with `set -e -o pipefail`. Resolves whatever its exit code is. */
  async attempt(script: string, { input = '', env = {} }: ScriptOptions = {}): Promise<CompletedProcess> {
    const running = this.spawn('bash', ['--norc', '-e', '-o', 'pipefail', '-c', script], env);
    running.child.stdin?.end(input);
    const status = await running.closed;
    return { ...status, stdout: running.output('stdout'), stderr: running.output('stderr') };
  }

  /** Runs a script that must succeed, and returns its output without the final line break. */
  async run(script: string, options: ScriptOptions = {}): Promise<string> {
    const { code, signal, stdout, stderr } = await this.attempt(script, options);
    if (code !== 0) throw new Error(`This ended with ${code ?? signal}: ${script}\n${stdout}${stderr}`);
    return stdout.trimEnd();
  }

  /** Runs a script that must succeed, and parses its output. */
  async json<T = unknown>(script: string, options: ScriptOptions = {}): Promise<T> {
    return JSON.parse(await this.run(script, options)) as T;
  }

  /** Repeats a script, with growing pauses, until it succeeds. Returns its output, or rejects with the last failure. */
  async until(script: string, timeoutSeconds = 180): Promise<string> {
    const deadline = performance.now() + timeoutSeconds * 1000;
    for (let pauseMs = 250; ; pauseMs = Math.min(pauseMs * 1.3, 2000)) {
      try {
        return await this.run(script);
      } catch (failure) {
        if (performance.now() > deadline || !this.#holder.isRunning) throw failure;
      }
      for (const [name, server] of this.#servers) {
        if (!server.isRunning) throw new Error(`${name} has ended:\n${this.serverLog(name)}`);
      }
      await sleep(pauseMs);
    }
  }

  async close(): Promise<void> {
    this.#holder.child.stdin?.end();
    const { code } = await this.#holder.closed;
    if (code !== 0) throw new Error(`The sandbox could not be created or removed:\n${this.#holder.output()}`);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
