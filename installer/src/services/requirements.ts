/** @file What a host needs for the services. It is checked before anything changes, and reported all at once. */
import { HyperSyncError, type ErrorCode } from '@hypersync/base';
import type { Context } from '../context.ts';
import { hasServices } from './record.ts';
import { rootProblem, servicesRoot } from './root.ts';
import { LABELING_PROGRAMS, selinuxMode } from './selinux.ts';
import { isSystemdRunning, systemctl } from './systemd.ts';

/** One thing that the host lacks, and what to do about it. Both are sentences. */
export interface UnmetRequirement {
  readonly problem: string;
  readonly remedy: string;
}

/**
 * The oldest supported systemd. Older versions refuse the unit that renews certificates, because that unit has both
 * `Type=oneshot` and `Restart=`.
 */
const MIN_SYSTEMD = 244;
/** The first package release of RHEL 8's systemd 239 that accepts `Type=oneshot` together with `Restart=`. */
const MIN_RHEL_8_RELEASE = 61;

/**
 * Lists what keeps this host from running the services.
 * @param programs What the command runs in addition to the installer's own programs.
 */
export async function findUnmetRequirements(
  context: Context,
  programs: readonly string[] = [],
): Promise<readonly UnmetRequirement[]> {
  const { machine, hasProgram = () => true } = context.environment;
  const isRunning = isSystemdRunning(context);
  const absent = [
    'systemd-sysusers',
    ...(isRunning ? ['systemctl', 'systemd-run'] : []),
    ...(selinuxMode(context) === 'enforcing' ? LABELING_PROGRAMS : []),
    ...programs,
  ].filter((program) => !hasProgram(program));
  // A host that has the services already must remain able to repair them.
  const checksVersion = isRunning && hasProgram('systemctl') && !hasServices(context);
  return [
    machine.isAdministrator ? null : { problem: 'The command needs root.', remedy: 'Run it with sudo.' },
    rootProblem(servicesRoot(context)),
    checksVersion ? await systemdProblem(context) : null,
    absent.length === 0 ? null : programsProblem(absent),
  ].filter((lack) => lack !== null);
}

/** Throws one error that names every unmet requirement, if there is any. */
export function refuseUnmet(code: ErrorCode, unmet: readonly UnmetRequirement[]): void {
  if (unmet.length === 0) return;
  throw new HyperSyncError(code, `${unmet.map(({ problem }) => problem).join(' ')} Nothing was changed.`, {
    hint: unmet.map(({ remedy }) => remedy).join(' '),
  });
}

async function systemdProblem(context: Context): Promise<UnmetRequirement | null> {
  const banner = await systemctl(context, '--version');
  const version = /^systemd (\d+)/.exec(banner)?.[1];
  const release = /\(239-(\d+)\S*\.el8/.exec(banner)?.[1] ?? 0;
  if (version === undefined || Number(version) >= MIN_SYSTEMD || Number(release) >= MIN_RHEL_8_RELEASE) return null;
  return {
    problem: `The services need systemd ${MIN_SYSTEMD} or newer, or 239-${MIN_RHEL_8_RELEASE} on RHEL 8, but this host has ${version}.`,
    remedy: 'Update the operating system.',
  };
}

function programsProblem(absent: readonly string[]): UnmetRequirement {
  const isForSelinux = absent.some((program) => LABELING_PROGRAMS.includes(program));
  return {
    problem: `These programs are not on the PATH: ${absent.join(', ')}.`,
    remedy: `Install the missing programs.${isForSelinux ? ' Those for SELinux are in the package policycoreutils.' : ''}`,
  };
}
