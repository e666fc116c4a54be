import { accessSync, constants, realpathSync } from 'node:fs';
import os from 'node:os';
import { delimiter, isAbsolute, join } from 'node:path';
import tty from 'node:tty';
import { readUserFile, systemClock } from '@hypersync/base';
import { allowedMemory } from '@hypersync/base/memory-limit';
import { describePlatform, machineId } from '@hypersync/base/platform';
import { findSite, useSite } from '@hypersync/base/steps';
import { isSystemCallError } from '@hypersync/base/system-error';
import { nodeFileSystem } from '@hypersync/store';
import { anchor } from './anchor.ts';
import { isProtected } from './input-file.ts';
import type { CommandLine } from './program.ts';
import { runCommand } from './run.ts';

/** Runs a command with the real file system, clock, terminal, registry and child processes. */
export function runOnThisMachine(line: CommandLine): Promise<number> {
  const interrupted = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, () => interrupted.abort());
  // Check the file descriptors directly, because initializing the stdin stream would slow down startup.
  const canAsk = tty.isatty(0) && tty.isatty(2);
  const platform = describePlatform();
  useSite(() => findSite(null, process.env));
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
        // In a container or service, the cgroup's limit is what a node can use.
        memoryBytes: allowedMemory(),
        home: homeDirectory(),
        unsupportedPlatform: platform.support === 'none' ? platform.name : null,
        isForDevelopment: platform.support === 'development',
        isAdministrator: process.getuid?.() === 0,
        identity: () => `${machineId() ?? ''}\n${os.hostname()}`,
      },
      nodePath: process.execPath,
      nodeLink: nodeLink(),
      // The single-file installer unpacks its Node.js binary next to the bundle, and an installation keeps it in `bin`.
      bringsNode: ['../node', '../../bin/nodejs'].some((path) => process.execPath === join(import.meta.dirname, path)),
      programDirectory: import.meta.dirname,
      canExecute,
      checkWritable: (folder) => accessSync(folder, constants.W_OK),
      isProtected,
      versionOfNode,
      realPath,
      interrupted: interrupted.signal,
      openRegistry: async (options, unpack) =>
        (await import('@hypersync/registry-client')).openRegistry(options, unpack),
      spawnSelfTest: async (request) => (await import('./activation/spawn-self-test.ts')).spawnSelfTest(request),
      nodeUptimes: async (root) => (await import('./nodes/processes.ts')).nodeUptimes(root),
      nodeLaunches: async (root) => (await import('./nodes/processes.ts')).nodeLaunches(root),
      runningDataDirs: async (root) => (await import('./nodes/processes.ts')).runningDataDirs(root),
      hasProgram,
      runProgram: async (program, args) => (await import('./services/run-program.ts')).runProgram(program, args),
      runRuntime: async (request) => (await import('./setup/run-runtime.ts')).runRuntime(request),
      readStdin: async (maxBytes) => (await import('./setup/run-runtime.ts')).readStdin(maxBytes, interrupted.signal),
      confirm: canAsk ? async (question) => (await import('./confirm.ts')).confirm(question) : null,
    },
    line,
  );
}

/** Returns '' for a user with neither HOME nor a passwd entry, which is common in containers. */
function homeDirectory(): string {
  try {
    return os.homedir();
  } catch (thrown) {
    if (!isSystemCallError(thrown)) throw thrown;
    return '';
  }
}

/** Finds the path by which the shell started Node.js. `process.execPath` has its symbolic links resolved. */
function nodeLink(): string | null {
  const { argv0, env, execPath } = process;
  const paths = isAbsolute(argv0) ? [argv0] : (env['PATH'] ?? '').split(delimiter).map((folder) => join(folder, argv0));
  return paths.find((path) => isAbsolute(path) && path !== execPath && realPath(path) === execPath) ?? null;
}

/** Whether a program is on the PATH. If PATH is unset, the search covers the same folders as `execFile`. */
function hasProgram(name: string): boolean {
  return (process.env['PATH'] ?? '/usr/bin:/bin').split(delimiter).some((folder) => canExecute(join(folder, name)));
}

function canExecute(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch (thrown) {
    if (!isSystemCallError(thrown)) throw thrown;
    return false;
  }
}

function versionOfNode(path: string): string | null {
  const options = { encoding: 'utf8', env: {}, timeout: 30_000 } as const;
  const { status, stdout } = process.getBuiltinModule('node:child_process').spawnSync(path, ['--version'], options);
  return status === 0 ? (/^v([\d.]+)/.exec(stdout)?.[1] ?? null) : null;
}

function realPath(path: string): string {
  try {
    return realpathSync(path);
  } catch (thrown) {
    if (!isSystemCallError(thrown)) throw thrown;
    return path;
  }
}
