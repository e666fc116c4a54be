import { spawn, type ChildProcessByStdio } from 'node:child_process';
import type { Writable } from 'node:stream';
import { errorFrom } from '@hypersync/base';
import { interpreter } from '@hypersync/base/platform';
import type { Log } from '../../protocol/log.ts';
import { requestOptionsFor, type EngineAddress } from '../engine/address.ts';
import type { Owner } from '../engine/labels.ts';
import { RESCUE_SOURCE } from './rescue-source.ts';
import type { Stop } from './stop.ts';

/** A deploy that is about to stop the previous container. */
export interface Swap extends Stop {
  readonly owner: Owner;
  readonly replacement: { readonly id: string; readonly stopSeconds: number };
}

type RescueProcess = ChildProcessByStdio<Writable, null, null>;

/** How long the process stays after the last deploy, so that a series of deploys starts only one. */
const IDLE_MS = 10_000;

/** Tells a detached process about the deploys in progress, so that it can roll them back if the agent dies. */
export class Rescuer {
  readonly #address: EngineAddress;
  readonly #log: Log;
  readonly #swaps = new Map<string, Swap & { readonly apiVersion: string }>();
  #process: RescueProcess | null = null;
  #idleTimer: NodeJS.Timeout | undefined;

  constructor(address: EngineAddress, log: Log) {
    this.#address = address;
    this.#log = log;
  }

  /**
   * Tells the process about a swap. Once this resolves, the process learns of the swap even if the agent dies at once.
   */
  async watch(swap: Swap, apiVersion: string): Promise<void> {
    clearTimeout(this.#idleTimer);
    this.#swaps.set(swap.record.finalName, { ...swap, apiVersion });
    await this.#send();
  }

  cancel(name: string): void {
    if (!this.#swaps.delete(name) || this.#process === null) return;
    void this.#send();
    if (this.#swaps.size === 0) this.#idleTimer = setTimeout(() => this.close(), IDLE_MS).unref();
  }

  /** Ends the process. If the agent could not finish a rollback, the process is left running to finish it. */
  close(): void {
    clearTimeout(this.#idleTimer);
    if (this.#swaps.size === 0) this.#process?.kill('SIGKILL');
    this.#process?.stdin.end();
    this.#process = null;
  }

  /** Sends all swaps and the engine's address. They go through a pipe because the address can include a TLS key. */
  async #send(): Promise<void> {
    try {
      const connection = requestOptionsFor(this.#address);
      if (connection === null) return this.#logFailure('The TLS context does not come from engineAddressFrom().');
      this.#process ??= this.#start();
      const { stdin } = this.#process;
      const line = `${JSON.stringify({ connection, swaps: [...this.#swaps.values()] })}\n`;
      await new Promise((resolve) => stdin.write(line, resolve));
    } catch (thrown) {
      this.#logFailure(thrown);
    }
  }

  #start(): RescueProcess {
    const child = spawn(interpreter(), ['-e', RESCUE_SOURCE], {
      detached: true,
      env: {},
      stdio: ['pipe', 'ignore', 'ignore'],
    });
    const onError = (error: Error): void => {
      if (this.#process !== child) return;
      this.#process = null;
      this.#logFailure(error);
    };
    child.on('error', onError);
    child.stdin.on('error', onError);
    child.once('exit', (code, signal) => {
      const isNeeded = this.#process === child && this.#swaps.size > 0;
      onError(new Error(`It ended with ${signal ?? code}.`));
      // Only a process that was killed is replaced. A process that exited by itself would exit again.
      if (isNeeded && signal === 'SIGKILL') void this.#send();
    });
    child.unref();
    return child;
  }

  #logFailure(thrown: unknown): void {
    this.#log('warn', 'The process that rolls back deploys after a crash has failed.', {
      error: errorFrom(thrown).message,
    });
  }
}
