/** @file Runs child processes for tests, either to completion or in the background. */
import { spawn, type ChildProcess, type SpawnOptions } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';

/** The options of `spawn`. By default the process has no input, and both of its output streams are collected. */
export interface ProcessOptions extends SpawnOptions {
  /** Keeps only this many of the latest characters of the output. */
  readonly maxOutputLength?: number;
}

export interface ExitStatus {
  /** Null if a signal ended the process. */
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export interface CompletedProcess extends ExitStatus {
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs a program with empty input until it ends. Rejects only if the program cannot be started. */
export async function runToCompletion(
  command: string,
  args: readonly string[],
  options: ProcessOptions = {},
): Promise<CompletedProcess> {
  const running = new BackgroundProcess(command, args, options);
  running.child.stdin?.end();
  const status = await running.closed;
  return { ...status, stdout: running.output('stdout'), stderr: running.output('stderr') };
}

/** A running child process. Its promises and waits reject if the program cannot be started. */
export class BackgroundProcess implements AsyncDisposable {
  readonly child: ChildProcess;
  /** Resolves when the process has exited. Some of its output may not have arrived yet. */
  readonly exited: Promise<ExitStatus>;
  /** Resolves when the process has exited and its pipes have closed. Its own children can keep them open. */
  readonly closed: Promise<ExitStatus>;
  readonly #commandLine: string;
  readonly #output = { stdout: '', stderr: '', both: '' };
  readonly #outputListeners = new Set<() => void>();
  #firstLine: string | undefined;

  constructor(command: string, args: readonly string[], options: ProcessOptions = {}) {
    const { maxOutputLength = Infinity, ...spawnOptions } = options;
    this.#commandLine = [command, ...args].join(' ');
    this.child = spawn(command, args, { stdio: ['ignore', 'pipe', 'pipe'], ...spawnOptions });
    this.exited = this.#statusAt('exit');
    this.closed = this.#statusAt('close');
    for (const stream of ['stdout', 'stderr'] as const) {
      this.child[stream]?.setEncoding('utf8').on('data', (text: string) => this.#record(stream, text, maxOutputLength));
    }
  }

  get isRunning(): boolean {
    return this.child.pid !== undefined && this.child.exitCode === null && this.child.signalCode === null;
  }

  /** Returns the output so far: by default both streams, in the order of arrival. */
  output(stream: 'stdout' | 'stderr' | 'both' = 'both'): string {
    return this.#output[stream];
  }

  /** Resolves when the output contains the text. Rejects with the output if the process ends first. */
  until(text: string): Promise<void> {
    return this.#untilOutput(`it printed "${text}"`, () => this.output().includes(text));
  }

  /** Resolves to the first line of stdout. Rejects with the output if the process ends first. */
  async firstLine(): Promise<string> {
    await this.#untilOutput('it printed a line', () => this.#firstLine !== undefined);
    return this.#firstLine!;
  }

  /** Calls `probe` until it succeeds. Rejects with the output if the process ends or the time runs out first. */
  async untilReady(
    probe: () => Promise<unknown>,
    { intervalMs, timeoutMs = Infinity }: { readonly intervalMs: number; readonly timeoutMs?: number },
  ): Promise<void> {
    const deadline = performance.now() + timeoutMs;
    const ended = this.#rejectOnClose('it was ready');
    for (;;) {
      const attempt = probe().then(
        () => null,
        (cause: unknown) => ({ cause }),
      );
      const failure = await Promise.race([ended, attempt]);
      if (failure === null) return;
      if (performance.now() > deadline)
        throw new Error(`${this.#commandLine} was not ready within ${timeoutMs} ms:\n${this.output()}`, failure);
      await sleep(intervalMs);
    }
  }

  /** Sends the signal if the process is still running, and waits for `closed`. */
  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    if (this.child.pid === undefined) return;
    this.child.kill(signal);
    await this.closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  #statusAt(event: 'exit' | 'close'): Promise<ExitStatus> {
    const status = new Promise<ExitStatus>((resolve, reject) => {
      this.child.once(event, (code: number | null, signal: NodeJS.Signals | null) => resolve({ code, signal }));
      this.child.once('error', (cause: NodeJS.ErrnoException) => {
        const reason = cause.code === 'ENOENT' ? 'The program or its working directory is missing.' : cause.message;
        reject(new Error(`Cannot run ${this.#commandLine}. ${reason}`, { cause }));
      });
    });
    // Most callers await only one of the two promises.
    status.catch(() => {});
    return status;
  }

  #record(stream: 'stdout' | 'stderr', text: string, maxLength: number): void {
    this.#output[stream] += text;
    this.#output.both += text;
    if (stream === 'stdout' && this.#firstLine === undefined && text.includes('\n'))
      this.#firstLine = this.#output.stdout.split('\n', 1)[0];
    for (const listener of this.#outputListeners) listener();
    for (const name of [stream, 'both'] as const) {
      if (this.#output[name].length > maxLength) this.#output[name] = this.#output[name].slice(-maxLength);
    }
  }

  async #untilOutput(goal: string, isReached: () => boolean): Promise<void> {
    if (isReached()) return;
    let listener = (): void => {};
    try {
      await new Promise<void>((resolve, reject) => {
        listener = () => {
          if (isReached()) resolve();
        };
        this.#outputListeners.add(listener);
        this.#rejectOnClose(goal).catch(reject);
      });
    } finally {
      this.#outputListeners.delete(listener);
    }
  }

  async #rejectOnClose(goal: string): Promise<never> {
    const { code, signal } = await this.closed;
    throw new Error(`${this.#commandLine} ended with ${code ?? signal} before ${goal}:\n${this.output()}`);
  }
}
