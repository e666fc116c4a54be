import os from 'node:os';
import { basename, dirname } from 'node:path';
import { isatty } from 'node:tty';
import { fileURLToPath } from 'node:url';
import { errorFrom, systemClock, systemRandom } from '@hypersync/base';
import { allowedMemory } from '@hypersync/base/memory-limit';
import { findSite, useSite } from '@hypersync/base/steps';
import { anchor } from './anchor.ts';
import { readStandardInput } from './files/standard-input.ts';
import { confineHeapFlags } from './heap-flags.ts';
import { findConfiguration } from './host-nodes.ts';
import { offer } from './offer.ts';
import type { CommandLine } from './program.ts';
import { runCommand } from './run.ts';
import { leadsToJournal, stderrAt } from './service/journal.ts';

/** The commands that run until they are stopped. */
const SERVICES = new Set(['serve', 'federation agent', 'federation run', 'federation forge']);
const EXIT_GRACE_MS = 3000;

/**
 * Composition root: runs a command with the real clock, terminal and signals.
 * @param hasHungUp Whether SIGHUP arrived while the program was loading.
 */
export async function runOnThisMachine(line: CommandLine, hasHungUp = (): boolean => false): Promise<number> {
  confineHeapFlags();
  const isService = SERVICES.has(line.name);
  const interrupted = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => interrupted.abort());
  // A closing terminal sends SIGHUP, possibly twice, which ends a command. A service reloads its secrets instead.
  if (!isService) process.on('SIGHUP', () => interrupted.abort());
  if (!isService && hasHungUp()) interrupted.abort();
  // When the event loop ends, Node.js restores the default action of SIGHUP before it exits. `process.exit` does not.
  if (isService) process.once('beforeExit', () => process.exit());
  // A closed pipe (`| head`) ends a command, but a service keeps running without a reader for its log.
  for (const stream of [process.stdout, process.stderr]) {
    stream.on('error', () => {
      if (!isService) interrupted.abort();
    });
  }
  const output = { stderr: process.stderr, hasJournal: leadsToJournal(2, process.env) };
  // Node.js prints a crash without a priority.
  if (output.hasJournal)
    process.on('uncaughtExceptionMonitor', (thrown) => {
      stderrAt(output, 'fatal').write(`The process has crashed: ${errorFrom(thrown).message}\n`);
    });
  const environment = { env: process.env, cwd: process.cwd() };
  useSite(() => findSite(findConfiguration({ environment }, line.flags as object), process.env));
  const exitCode = await runCommand(line, {
    ...environment,
    stdout: process.stdout,
    ...output,
    stdin: () => readStandardInput(interrupted.signal),
    isInteractive: () => isatty(0) && isatty(2),
    clock: systemClock,
    random: systemRandom,
    anchor,
    ownRoot: ownRoot(),
    self: [process.execPath, ...process.execArgv, process.argv[1] ?? ''],
    machine: {
      node: process.version,
      platform: `${process.platform} ${process.arch} ${os.release()}`,
      cores: os.availableParallelism(),
      memoryBytes: allowedMemory(),
    },
    catalog: offer,
    paceCollection: async () => (await import('./service/main-thread-pacer.ts')).paceMainThread(),
    interrupted: interrupted.signal,
    onHangUp: (listener) => {
      process.on('SIGHUP', listener);
      return () => void process.removeListener('SIGHUP', listener);
    },
  });
  if (isService) setTimeout(exitAnyway, EXIT_GRACE_MS).unref();
  return exitCode;
}

/** Ends a service that has stopped, because its service manager waits for the process before it starts the next. */
function exitAnyway(): void {
  const resources = [...new Set(process.getActiveResourcesInfo())].join(', ');
  process.stderr.write(`hypersync: the service has stopped, and exits with resources still open: ${resources}.\n`);
  process.exit();
}

/**
 * Derives `<root>` from this module's path, `<root>/store/sha512-<hex>/runtime.mjs`. Returns null if the module lies
 * elsewhere.
 */
function ownRoot(): string | null {
  const store = dirname(dirname(fileURLToPath(import.meta.url)));
  return basename(store) === 'store' ? dirname(store) : null;
}
