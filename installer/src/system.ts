import os from 'node:os';
import { join } from 'node:path';
import tty from 'node:tty';
import { readUserFile, systemClock } from '@hypersync/base';
import { nodeFileSystem } from '@hypersync/store';
import { anchor } from './anchor.ts';
import type { CommandLine } from './program.ts';
import { runCommand } from './run.ts';

/** Runs a command with the real file system, clock, terminal, registry and child processes. */
export function runOnThisMachine(line: CommandLine): Promise<number> {
  const interrupted = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, () => interrupted.abort());
  // Check the file descriptors directly, because initializing the stdin stream would slow down startup.
  const canAsk = tty.isatty(0) && tty.isatty(2);
  return runCommand(
    {
      argv: process.argv.slice(2),
      env: process.env,
      cwd: process.cwd(),
      stdout: process.stdout,
      stderr: process.stderr,
      fs: nodeFileSystem,
      readUserFile,
      clock: systemClock,
      anchor,
      machine: {
        node: process.version,
        cores: os.availableParallelism(),
        memoryBytes: os.totalmem(),
        home: os.homedir(),
        isAdministrator: process.getuid?.() === 0,
      },
      nodePath: process.execPath,
      // The single-file installer unpacks its Node.js binary next to the bundle.
      bringsNode: process.execPath === join(import.meta.dirname, '..', 'node'),
      interrupted: interrupted.signal,
      openRegistry: async (options, unpack) =>
        (await import('@hypersync/registry-client')).openRegistry(options, unpack),
      spawnSelfTest: async (request) => (await import('./spawn-self-test.ts')).spawnSelfTest(request),
      confirm: canAsk ? async (question) => (await import('./confirm.ts')).confirm(question) : null,
    },
    line,
  );
}
