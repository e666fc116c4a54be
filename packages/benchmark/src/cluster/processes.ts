/** @file Ports and child processes for the clusters of a benchmark. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { constants } from 'node:os';
import { hasSystemCode } from '@hypersync/base/system-error';
import { cleanEnvironment } from '../lab.ts';

/**
 * The next port to try. The ports are below Linux's ephemeral range, so no outgoing connection takes a member's port
 * while the member restarts. The process ID gives concurrent benchmarks different ranges.
 */
let nextPort = 10_000 + (process.pid % 100) * 200;

/** Returns loopback addresses on which nothing listens. */
export async function freeAddresses(count: number): Promise<readonly string[]> {
  const addresses: string[] = [];
  while (addresses.length < count) {
    const port = nextPort++;
    const server = createServer().listen(port, '127.0.0.1');
    try {
      await once(server, 'listening');
      await once(server.close(), 'close');
      addresses.push(`127.0.0.1:${port}`);
    } catch (error) {
      if (!hasSystemCode(error, 'EADDRINUSE')) throw error;
    }
  }
  return addresses;
}

/** Returns the environment of a measured process. With a directory, Node writes a CPU profile there when it exits. */
export function environmentFor(profiles?: string): NodeJS.ProcessEnv {
  const profiling = profiles !== undefined && { NODE_OPTIONS: `--cpu-prof --cpu-prof-dir=${JSON.stringify(profiles)}` };
  return { ...cleanEnvironment(), ...profiling };
}

interface ServerOptions {
  readonly log: string;
  readonly profiles?: string | undefined;
  /** Further environment variables. */
  readonly environment?: NodeJS.ProcessEnv | undefined;
}

const servers: ChildProcess[] = [];

/**
 * Starts a server that ends with this process, and waits for `untilReady`.
 * @throws If the server exits first. The error contains the end of the server's log.
 */
export async function startServer(
  [program = '', ...args]: readonly string[],
  { log, profiles, environment }: ServerOptions,
  untilReady: (child: ChildProcess) => Promise<void>,
): Promise<ChildProcess> {
  if (servers.length === 0) {
    // The listener is prepended, so that the servers are killed before other listeners remove their files.
    process.prependOnceListener('exit', () => servers.forEach((server) => server.kill('SIGKILL')));
    for (const name of ['SIGINT', 'SIGTERM'] as const)
      process.once(name, () => process.exit(128 + constants.signals[name]));
  }
  const file = openSync(log, 'a');
  const child = spawn(program, args, {
    stdio: ['ignore', 'pipe', file],
    env: { ...environmentFor(profiles), ...environment },
  });
  closeSync(file);
  servers.push(child);
  await Promise.race([untilReady(child), once(child, 'exit')]);
  if (!isRunning(child)) throw new Error(`${program} did not start:\n${readFileSync(log, 'utf8').slice(-2000)}`);
  return child;
}

export const isRunning = (child: ChildProcess): boolean => child.exitCode === null && child.signalCode === null;

/** Sends a signal and waits until the process has exited. */
export async function stop(child: ChildProcess, signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
  if (child.kill(signal)) await once(child, 'exit');
}
