/** @file How an updater, whose sandbox can write only to the installation, has the host's units changed. */
import { randomUUID } from 'node:crypto';
import type { Context } from '../context.ts';
import { followGeneration, LOCK_WAIT_MS } from '../services/follow.ts';
import { hasServices, hasUnitsOf } from '../services/record.ts';
import { isSystemdRunning, runSystemProgram } from '../services/systemd.ts';

/**
 * Makes the units those of a generation, by default the active one. It does nothing on a host whose services do not
 * belong to the installation. The caller must not hold the installation's lock.
 * @throws HS-1661.
 */
export async function ensureUnits(context: Context, generation: number | null = null): Promise<void> {
  const { root } = context.store;
  const target = lackingUnits(context, generation);
  if (target === null) return;
  context.report.progress({ event: 'note', message: `Installing the units of generation ${target}.` });
  if (!isSystemdRunning(context)) {
    await followGeneration(context, generation, LOCK_WAIT_MS);
    return;
  }
  // A temporary unit works under every version of the updater's own unit, and may also create users in /etc.
  const unit = [`--unit=hypersync-services-${randomUUID().slice(0, 8)}`, '--description=HyperSync units'];
  const options = ['--quiet', '--collect', '--service-type=oneshot', '--property=SyslogIdentifier=hypersync-services'];
  const command = [`${root}/bin/hyper-install`, 'services', 'install', '--root', root];
  const follow = ['--follow', String(generation ?? 'active')];
  await runSystemProgram(context, 'systemd-run', ...unit, ...options, '/bin/sh', ...command, ...follow);
}

/** Returns a generation, by default the active one, if its units have yet to be installed. Otherwise returns null. */
export function lackingUnits(context: Context, generation: number | null = null): number | null {
  if (!hasServices(context)) return null;
  const target = generation ?? context.store.state().current;
  return target === null || hasUnitsOf(context, target) ? null : target;
}
