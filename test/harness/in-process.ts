/**
 * @file Runs the working tree's `hyper-publish` and `hyper-registry` in the test's own process. A new process would
 * spend most of its time on loading their modules.
 */
import type { Clock } from '@hypersync/base';
import { runPublisher } from '../../packages/delivery/publisher/src/cli/program.ts';
import { runProgram as runRegistry } from '../../registry/src/program.ts';

export interface Surroundings {
  readonly clock: Clock;
  readonly env: Readonly<Record<string, string>>;
}

export interface Finished {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export function publisherInProcess(args: readonly string[], surroundings: Surroundings): Promise<Finished> {
  return capture((streams) => runPublisher(args, { ...surroundings, ...streams, stdin: (async function* () {})() }));
}

/** Runs a command of `hyper-registry`. `serve` calls `whileServing` once it listens, and ends when that resolves. */
export function registryInProcess(
  argv: readonly string[],
  surroundings: Surroundings,
  whileServing: () => Promise<unknown> = async () => {},
): Promise<Finished> {
  return capture((streams) => runRegistry({ ...surroundings, ...streams, argv, stop: whileServing }));
}

/** Starts `hyper-registry serve`, and returns a function that stops it. */
export async function serveRegistryInProcess(
  flags: readonly string[],
  surroundings: Surroundings,
): Promise<() => Promise<void>> {
  const listening = Promise.withResolvers<void>();
  const stopped = Promise.withResolvers<void>();
  const ended = registryInProcess(['serve', ...flags], surroundings, () => {
    listening.resolve();
    return stopped.promise;
  });
  void ended.then(({ code, stderr }) => listening.reject(new Error(`hyper-registry exited with ${code}:\n${stderr}`)));
  await listening.promise;
  return async () => {
    stopped.resolve();
    await ended;
  };
}

type Streams = Record<'stdout' | 'stderr', { write(text: string): void }>;

/** Calls a program with streams that collect its output. */
export async function capture(program: (streams: Streams) => number | Promise<number>): Promise<Finished> {
  let stdout = '';
  let stderr = '';
  const code = await program({
    stdout: { write: (text) => void (stdout += text) },
    stderr: { write: (text) => void (stderr += text) },
  });
  return { code, stdout, stderr };
}
