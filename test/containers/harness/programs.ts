/** @file Finds the outside programs, which `.ci/tools.sh` installs, and puts them on the PATH of a sandbox. */
import { existsSync, globSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { quote } from '../../hosts/harness/host.ts';

export const CHECKOUT = fileURLToPath(new URL('../../..', import.meta.url));
const TOOLS = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'hypersync-ci');
const PREFIXES = ['kubernetes', 'engine', 'network', 'dns'].map((name) => join(TOOLS, name));
export const CNI_PLUGINS = join(TOOLS, 'network/root/usr/lib/cni');
export const BUSYBOX = join(TOOLS, 'engine/bin/busybox');

/** Throws unless this process can create a sandbox. */
export function requirePrograms(): void {
  if (process.getuid?.() !== 0) throw new Error('The container tests need root.');
  if (!PREFIXES.every((prefix) => existsSync(join(prefix, '.packages'))))
    throw new Error('Programs are missing. Run: source .ci/tools.sh && install_container_programs');
}

/** Fills a home folder with launchers, and returns the PATH that goes with it. */
export function linkPrograms(home: string): string {
  const bin = join(home, 'bin');
  const plugins = join(home, '.docker/cli-plugins');
  for (const folder of [bin, plugins]) mkdirSync(folder, { recursive: true });
  const writeLauncher = (name: string, words: readonly string[]): void =>
    writeFileSync(join(bin, name), `#!/bin/sh\nexec ${words.map(quote).join(' ')} "$@"\n`, { mode: 0o755 });

  symlinkSync(join(TOOLS, 'kubernetes/bin/docker-compose'), join(plugins, 'docker-compose'));
  symlinkSync(process.execPath, join(bin, 'node'));
  writeLauncher('hypersync', ['node', join(CHECKOUT, 'packages/cli/src/main.ts')]);

  // The legacy backend needs the module ip_tables, which a sandbox may not load.
  const backend = existsSync('/proc/net/ip_tables_names') ? 'xtables-legacy-multi' : 'xtables-nft-multi';
  const [libraries] = globSync(join(TOOLS, 'network/root/usr/lib/*-linux-gnu'));
  const xtables = [`LD_LIBRARY_PATH=${libraries}`, `XTABLES_LIBDIR=${libraries}/xtables`, backend];
  for (const family of ['iptables', 'ip6tables']) {
    for (const name of [family, `${family}-save`, `${family}-restore`]) writeLauncher(name, ['env', ...xtables, name]);
  }
  return [bin, ...PREFIXES.map((prefix) => join(prefix, 'bin')), '/usr/sbin:/usr/bin:/sbin:/bin'].join(':');
}
