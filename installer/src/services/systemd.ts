/** @file What the installer asks of systemd. */
import { codes, HyperSyncError } from '@hypersync/base';
import { namesIn, type FileSystem } from '@hypersync/store';
import type { Context } from '../context.ts';
import { OPERATOR_UNIT_FOLDER, templateOf } from './paths.ts';

type Host = Pick<Context, 'environment'>;

/** Whether systemd runs on this host. It does not in a container, or in an image that is being built. */
export const isSystemdRunning = ({ environment }: Host): boolean => environment.fs.stat('/run/systemd/system') !== null;

/**
 * Runs a program of systemd or SELinux, and returns its output.
 * @throws HS-1661.
 */
export async function runSystemProgram({ environment }: Host, program: string, ...args: string[]): Promise<string> {
  const outcome = (await environment.runProgram?.(program, args)) ?? { ok: false, output: 'It is not available.' };
  if (outcome.ok) return outcome.output;
  const command = [program, ...args].join(' ');
  throw new HyperSyncError(codes.systemdFailed, `"${command}" failed: ${outcome.output.slice(0, 1000)}`);
}

/**
 * Runs systemctl and returns its output. Without a running systemd nothing is done, because systemd reads the unit
 * files when it starts.
 */
export async function systemctl(host: Host, ...args: string[]): Promise<string> {
  return isSystemdRunning(host) ? runSystemProgram(host, 'systemctl', ...args) : '';
}

/** Lists the units that match a pattern and are running or starting. */
export async function runningUnits(host: Host, patterns: readonly string[]): Promise<readonly string[]> {
  if (patterns.length === 0) return [];
  const options = ['--plain', '--full', '--no-legend', '--state=active,activating,reloading'];
  const table = await systemctl(host, 'list-units', ...options, ...patterns);
  return table.match(/^\S+/gm) ?? [];
}

/** Lists the links by which `systemctl enable` has enabled the units of a file. */
export function enablementLinks(fs: FileSystem, name: string): readonly string[] {
  return namesIn(fs, OPERATOR_UNIT_FOLDER)
    .filter((folder) => /\.(wants|requires)$/.test(folder))
    .map((folder) => `${OPERATOR_UNIT_FOLDER}/${folder}`)
    .flatMap((folder) =>
      namesIn(fs, folder)
        .filter((unit) => templateOf(unit) === name)
        .map((unit) => `${folder}/${unit}`),
    );
}
