/** @file Keeps the units in step with the active generation, on a host whose services belong to the installation. */
import { codes, errorFrom } from '@hypersync/base';
import type { Context } from '../context.ts';
import { completeCommands, suggest } from '../suggest.ts';
import { describeShadow, findManualCopies } from './adopt.ts';
import { applyUnits, needsRoot } from './apply.ts';
import { addLinks } from './links.ts';
import { hasServices, hasUnitsOf } from './record.ts';
import { releaseUnits } from './release-units.ts';
import { labelLaunchers } from './selinux.ts';

/**
 * How long to wait for the installation's lock. The updaters of several nodes may share an installation, and each holds
 * the lock for a download and a self-test.
 */
export const LOCK_WAIT_MS = 10 * 60_000;

/** Installs the units of a generation, by default the active one. Returns whether anything had to be done. */
export function followGeneration(context: Context, generation: number | null, waitMs: number): Promise<boolean> {
  const { store, environment, report } = context;
  const follow = async (current: number | null): Promise<boolean> => {
    const target = generation ?? current;
    if (target === null || !hasServices(context) || hasUnitsOf(context, target)) return false;
    if (!environment.machine.isAdministrator) throw needsRoot();
    const units = await releaseUnits(context, target);
    // An earlier installer may have set up the services without these.
    await labelLaunchers(context);
    await addLinks(context);
    await applyUnits(context, units, []);
    for (const copy of findManualCopies(context, units))
      report.progress({ event: 'warning', message: completeCommands(context, describeShadow(copy)) });
    return true;
  };
  return store.write('services', (session) => follow(session.state.current), { waitMs });
}

/**
 * Runs after a command that may have switched generations. Its result has been reported, so this only warns.
 * @param mustFinish Waits for a process that has taken the lock since, because the caller may restart a node next.
 */
export async function followActiveGeneration(context: Context, mustFinish: boolean): Promise<void> {
  const { store, settings, report } = context;
  const waitMs = Math.max(settings.waitMs, mustFinish ? LOCK_WAIT_MS : 0);
  try {
    const { current } = store.state();
    if (current === null || hasUnitsOf(context, current)) return;
    if (!(await followGeneration(context, null, waitMs))) return;
    report.progress({ event: 'note', message: 'Updated the systemd units. A service uses them from its next start.' });
  } catch (thrown) {
    const { code, message } = errorFrom(thrown);
    // The command that holds the lock does the same when it ends.
    if (code === codes.installationLocked && !mustFinish) return;
    report.progress({
      event: 'warning',
      message: `the systemd units are not those of the active generation. ${message} To update them, run: sudo ${suggest(context, 'services', 'install')}`,
    });
  }
}
