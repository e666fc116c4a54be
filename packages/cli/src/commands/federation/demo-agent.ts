import { spawn, type ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import { codes, HyperSyncError } from '@hypersync/base';
import type { Environment } from '../../environment.ts';

/** The variables that would configure an agent, which the demo's agents must not inherit. */
const CONFIGURATION = /^(BRH_|FORGE_|DOMINION_|DOCKER_|HYPERSYNC_|NOTIFY_SOCKET$)/;

/** One agent process of the demo. */
export class DemoAgent {
  readonly nodeId: string;
  /** Null until it has started. */
  url: string | null = null;
  readonly #process: ChildProcess;
  readonly #ended: Promise<void>;
  #stderr = '';
  #hasEnded = false;

  /** @param folder The working directory, which has no configuration file. */
  constructor({ self, env }: Environment, nodeId: string, folder: string, variables: Readonly<Record<string, string>>) {
    const [interpreter = '', ...program] = self;
    const inherited = Object.fromEntries(Object.entries(env).filter(([name]) => !CONFIGURATION.test(name)));
    this.nodeId = nodeId;
    this.#process = spawn(interpreter, [...program, 'federation', 'agent', '--output', 'json'], {
      cwd: folder,
      env: { ...inherited, ...variables, BRH_NODE_ID: nodeId },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.#process.on('error', ({ message }) => (this.#stderr += message));
    this.#process.stderr!.setEncoding('utf8').on('data', (text) => (this.#stderr = (this.#stderr + text).slice(-2000)));
    createInterface({ input: this.#process.stdout! }).once('line', (line) => {
      this.url = (JSON.parse(line) as { readonly url?: string }).url ?? null;
    });
    this.#ended = new Promise((resolve) => {
      this.#process.once('close', () => {
        this.#hasEnded = true;
        resolve();
      });
    });
  }

  /** @throws HS-2562 if the process has exited. */
  assertRunning(): void {
    if (this.#hasEnded)
      throw new HyperSyncError(codes.federationDemoFailed, `Agent "${this.nodeId}" exited:\n${this.#stderr}`);
  }

  /** Kills the process without warning, and waits until it is gone. */
  kill(): Promise<void> {
    this.#process.kill('SIGKILL');
    return this.#ended;
  }
}
