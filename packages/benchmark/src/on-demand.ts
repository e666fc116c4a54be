import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { sha256Hex } from '@hypersync/base';

/** A cache that outlives `npm ci` and that all checkouts of this user share. */
export const TOOL_CACHE = join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'hypersync-test-tools');

/**
 * Installs the dependencies of `manifest` (a package.json) into `cache` on first use and returns the directory. Install
 * scripts do not run. Versions are exact, and there is no lock file, because `npm ci` rejects a lock that lists
 * platform binaries the registry lacks.
 */
export function installedOnDemand(cache: string, manifest: Uint8Array): string {
  const home = join(cache, sha256Hex(manifest).slice(0, 16));
  if (!existsSync(join(home, 'ready'))) install(home, manifest);
  return home;
}

function install(home: string, manifest: Uint8Array): void {
  process.stderr.write('Installing the packages to compare with (first run only) ...\n');
  const partial = `${home}.partial-${process.pid}`;
  mkdirSync(partial, { recursive: true });
  writeFileSync(join(partial, 'package.json'), manifest);
  const npm = join(dirname(process.env['npm_execpath'] ?? ''), 'npm-cli.js');
  const args = ['install', '--ignore-scripts', '--no-package-lock', '--no-audit', '--no-fund', '--loglevel=error'];
  const result = existsSync(npm)
    ? spawnSync(process.execPath, [npm, ...args], { cwd: partial, encoding: 'utf8' })
    : spawnSync('npm', args, { cwd: partial, encoding: 'utf8' });
  if (result.status !== 0) throw new TypeError(`npm could not install the packages to compare with:\n${result.stderr}`);
  writeFileSync(join(partial, 'ready'), '');
  try {
    renameSync(partial, home);
  } catch (error) {
    // The rename fails if another process has finished the same installation first, which is harmless.
    rmSync(partial, { recursive: true, force: true });
    if (!existsSync(join(home, 'ready'))) throw error;
  }
}
