/**
 * @file `--dry-run` executes the real command with dependencies that change nothing, so that it takes the same
 * decisions and meets the same refusals.
 */
import { nodeLockFiles, type LockFiles } from '@hypersync/store';
import type { InstallerEnvironment } from '../environment.ts';
import type { Reporter } from '../report.ts';
import { overlayFileSystem } from './overlay-file-system.ts';

/** The calls of systemd's and SELinux's programs that only ask. */
const QUERY = /^(systemctl list-units|semodule --list-modules|stat) /;

/** Returns an environment that reads this host, and keeps every change in memory. */
export function withoutEffects(real: InstallerEnvironment): InstallerEnvironment {
  const { fs, runProgram, canExecute } = real;
  return {
    ...real,
    fs: overlayFileSystem(fs, real.checkWritable),
    locks: probingLocks(real),
    // The real command would ask, and this one shows what follows from a yes.
    confirm: real.confirm && (async () => true),
    openRegistry: async (options, unpack) => {
      const registry = await real.openRegistry({ ...options, partials: null }, unpack);
      return { ...registry, ...(registry.sendReport !== undefined && { sendReport: async () => {} }) };
    },
    ...(canExecute && { canExecute: (path) => fs.stat(path) === null || canExecute(path) }),
    ...(runProgram && {
      runProgram: async (program, args) =>
        QUERY.test(`${[program, ...args].join(' ')} `) ? runProgram(program, args) : { ok: true, output: '' },
    }),
  };
}

/** Finds out whether a lock is free, without creating its file or keeping another command waiting. */
function probingLocks({ fs, locks = nodeLockFiles }: InstallerEnvironment): LockFiles {
  return {
    acquire(path, mode) {
      const stat = fs.stat(path);
      const release = stat?.kind === 'file' && stat.size === 0 ? locks.acquire(path, mode) : () => {};
      release?.();
      return release && (() => {});
    },
  };
}

/** Returns a reporter that does not let a dry run's messages pass for facts. */
export function markedAsDryRun(report: Reporter): Reporter {
  return {
    ...report,
    progress: (event) => {
      if (event.event === 'phase' && (event.phase === 'write' || event.phase === 'switch')) return;
      report.progress(event.event === 'note' ? { ...event, message: `dry run: ${event.message}` } : event);
    },
    result: (value, text) => {
      const verdict = value['changed'] === true ? 'would change this host' : 'would change nothing';
      const lines = text.replaceAll(/^(?=.)/gm, '  ');
      report.result(value, `This was a dry run. The command ${verdict}, and print:\n${lines}`);
    },
  };
}
