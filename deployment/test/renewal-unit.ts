/** @file Runs the renewal unit's command under the unit's settings, without systemd. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseEnv } from 'node:util';
import { PACKAGE_DIR } from './programs.ts';

export const RENEWAL_UNIT = 'hyper-publish-renew.service';
const PUBLISHER = join(PACKAGE_DIR, '../packages/delivery/publisher/src/main.ts');

/** Returns the text of the unit, followed by that of the named drop-ins. */
export function renewalUnit(dropIns: readonly string[]): string {
  const files = [RENEWAL_UNIT, ...dropIns.map((name) => `renew/${name}.conf`)];
  return files.map((name) => readFileSync(join(PACKAGE_DIR, 'registry', name), 'utf8')).join('\n');
}

/** Returns the values of a setting. An empty assignment discards the earlier ones. */
function valuesOf(unit: string, name: string): readonly string[] {
  const values = [...unit.matchAll(new RegExp(`^${name}=(.*)$`, 'gm'))].map(([, value = '']) => value);
  return values.slice(values.lastIndexOf('') + 1);
}

function reachesLoopback(unit: string): boolean {
  const isDenied = valuesOf(unit, 'IPAddressDeny').includes('any');
  const isAllowed = valuesOf(unit, 'IPAddressAllow').includes('localhost');
  const families = valuesOf(unit, 'RestrictAddressFamilies').join(' ').split(' ');
  return valuesOf(unit, 'PrivateNetwork').at(-1) === 'no' && families.includes('AF_INET') && (isAllowed || !isDenied);
}

/** Mounts `$1` read-only except for the folders before `--`, and runs the command after it. */
const SANDBOX = `set -e
root=$1; shift
mount --bind "$root" "$root"
while [ "$1" != -- ]; do mount --bind "$1" "$1"; shift; done
mount -o remount,bind,ro "$root"
shift; exec "$@"`;

/**
 * Returns the unit's command and environment for a machine whose `/etc`, `/run` and `/var` are below `root`. Namespaces
 * stand in for the unit's limits on the network and on writable paths. The system call filter is not applied.
 * @param loadCredential Copies a credential, as systemd does before it starts the command.
 */
export function sandboxedRenewal(
  unit: string,
  root: string,
  loadCredential: (source: string, target: string) => void,
): { readonly args: readonly string[]; readonly env: Readonly<Record<string, string | undefined>> } {
  const credentials = `/run/credentials/${RENEWAL_UNIT}`;
  const rooted = (text: string): string =>
    text
      .replace('%n', RENEWAL_UNIT)
      .replace('${CREDENTIALS_DIRECTORY}', credentials)
      .replace(/^\/(?=etc|run|var)/, `${root}/`);
  const paths = (name: string): string[] =>
    valuesOf(unit, name).flatMap((value) => {
      const path = rooted(value.replace(/^-/, ''));
      return value.startsWith('-') && !existsSync(path) ? [] : [path];
    });
  for (const [name = '', source = ''] of valuesOf(unit, 'LoadCredential').map((value) => value.split(':')))
    loadCredential(rooted(source), rooted(`${credentials}/${name}`));
  const env: Record<string, string | undefined> = { PATH: process.env['PATH'] };
  for (const [name = '', value = ''] of valuesOf(unit, 'Environment').map((pair) => pair.split('=')))
    env[name] = rooted(value);
  // The originals stand in for the checked copies that systemd reads.
  for (const [, file = ''] of unit.matchAll(/^ +(\S+) \/run\/%n\.\w+\.env$/gm))
    if (existsSync(rooted(file))) Object.assign(env, parseEnv(readFileSync(rooted(file), 'utf8')));
  const state = valuesOf(unit, 'StateDirectory').map((name) => rooted(`/var/lib/${name}`));
  const [, , ...words] = (valuesOf(unit, 'ExecStart')[0] ?? '').split(' ');
  const namespaces = ['--map-root-user', '--mount', ...(reachesLoopback(unit) ? [] : ['--net'])];
  const sandbox = ['sh', '-c', SANDBOX, 'sh', root, ...state, ...paths('ReadWritePaths'), '--'];
  return { args: [...namespaces, ...sandbox, process.execPath, PUBLISHER, ...words.map(rooted)], env };
}
