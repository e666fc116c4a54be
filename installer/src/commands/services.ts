import { codes, HyperSyncError } from '@hypersync/base';
import type { Context } from '../context.ts';
import { describeShadow, findManualCopies, type ManualCopy } from '../services/adopt.ts';
import { applyUnits, isInPlace, needsRoot, removeServices } from '../services/apply.ts';
import { followGeneration, LOCK_WAIT_MS } from '../services/follow.ts';
import { addUnitLoader } from '../services/late-units.ts';
import { addLinks } from '../services/links.ts';
import { instancesOf, UNIT_FOLDER, UPDATER_UNIT, USERS_FILE } from '../services/paths.ts';
import { hasServices, hasUnitsOf, readRecord } from '../services/record.ts';
import { releaseUnits, type ReleaseUnits } from '../services/release-units.ts';
import { findUnmetRequirements, refuseUnmet } from '../services/requirements.ts';
import { labelLaunchers } from '../services/selinux.ts';
import { isSystemdRunning, runningUnits, systemctl } from '../services/systemd.ts';
import { refuseDuringUpgrade } from '../updater/journal.ts';
import { completeCommands } from '../suggest.ts';
import { generationNumber } from './verify.ts';

/** The action and the flags of `hyper-install services`. */
export interface ServicesFlags {
  readonly action: 'status' | 'install' | 'remove';
  readonly replaceEdited: boolean;
  /** The generation whose units an updater asks for, or `active`. */
  readonly follow: string | null;
}

interface Outcome {
  readonly text: string;
  readonly changed: boolean;
  readonly current: boolean;
  readonly adopted?: readonly ManualCopy[];
  readonly shadowed?: readonly ManualCopy[];
}

/** `hyper-install services`: installs, shows or removes the systemd units of the active generation. */
export async function services(context: Context, flags: ServicesFlags): Promise<number> {
  const { action } = flags;
  if (action !== 'install' && (flags.replaceEdited || flags.follow !== null))
    throw new HyperSyncError(
      codes.invalidUsage,
      `"services ${action}" does not take the options of "services install".`,
    );
  const { text, changed, current, adopted = [], shadowed = [] } = await perform(context, flags);
  const installed = hasServices(context);
  const files = installed ? (readRecord(context.environment.fs)?.files ?? []) : [];
  const units = [...new Set(files.map(({ name }) => name))].filter((name) => name !== USERS_FILE);
  for (const copy of shadowed)
    if (copy.edits.kind === 'other')
      context.report.progress({ event: 'warning', message: completeCommands(context, describeShadow(copy)) });
  const lines = [
    text,
    ...(action === 'status' ? units.map((name) => `  ${name}`) : []),
    ...adopted.map(({ path }) => `Replaced the copy ${path}.`),
    ...shadowed.map(({ path }) => `${path} hides the release's file.`),
  ];
  const paths = { adopted: adopted.map(({ path }) => path), shadowed: shadowed.map(({ path }) => path) };
  const { root } = context.store;
  context.report.result(
    { schemaVersion: 1, kind: 'services', action, root, installed, current, changed, units, ...paths },
    completeCommands(context, lines.join('\n')),
  );
  return 0;
}

async function perform(context: Context, { action, replaceEdited, follow }: ServicesFlags): Promise<Outcome> {
  if (action === 'status') return show(context);
  if (action === 'remove') return remove(context);
  if (follow === null) return install(context, replaceEdited);
  refuseWithoutInstallation(context);
  const changed = await followGeneration(
    context,
    follow === 'active' ? null : generationNumber(follow),
    waitOf(context),
  );
  // Generations start at 1, so no units belong to generation 0.
  const current = hasServices(context) && hasUnitsOf(context, context.store.state().current ?? 0);
  return { text: changed ? 'Updated the units.' : 'Nothing to do.', changed, current };
}

async function show(context: Context): Promise<Outcome> {
  const units = await releaseUnits(context, null);
  const current = isInPlace(context, units);
  const text = current
    ? `The units of generation ${units.generation} are installed in ${UNIT_FOLDER}.`
    : describeMismatch(context, units);
  return { text, changed: false, current, shadowed: findManualCopies(context, units) };
}

function describeMismatch(context: Context, { generation }: ReleaseUnits): string {
  const owner = otherOwner(context);
  if (owner !== null) return `The services of this host belong to the installation in ${owner}.`;
  const state = hasServices(context) ? 'out of date' : 'not installed';
  return `The units of generation ${generation} are ${state}. To install them, run: sudo hyper-install services install`;
}

async function install(context: Context, replaceEdited: boolean): Promise<Outcome> {
  const { store, report } = context;
  refuseWithoutInstallation(context);
  refuseUnmet(codes.servicesRefused, await findUnmetRequirements(context));
  refuseOtherOwner(context);
  const isReplaced = ({ edits }: ManualCopy): boolean => replaceEdited || edits.kind !== 'other';
  let units = await releaseUnits(context, null);
  let adopted = findManualCopies(context, units).filter(isReplaced);
  const isOutdated = !isInPlace(context, units) || adopted.length > 0;
  if (isOutdated) {
    refuseDuringUpgrade(context);
    const write = async (current: number | null): Promise<void> => {
      if (current !== units.generation) units = await releaseUnits(context, null);
      adopted = findManualCopies(context, units).filter(isReplaced);
      await applyUnits(context, units, adopted);
    };
    await store.write('services', (session) => write(session.state.current), { waitMs: waitOf(context) });
    await restartUpdaters(context);
  }
  const additions = [await addLinks(context), await addUnitLoader(context), await labelLaunchers(context)];
  if (!isSystemdRunning(context))
    report.progress({ event: 'note', message: 'note: systemd is not running, and will load the units at boot' });
  const text = isOutdated
    ? `Installed the units of generation ${units.generation} in ${UNIT_FOLDER}. They now follow every upgrade and rollback.`
    : `The units of generation ${units.generation} are already installed in ${UNIT_FOLDER}.`;
  return {
    text,
    changed: isOutdated || additions.includes(true),
    current: true,
    adopted,
    shadowed: findManualCopies(context, units),
  };
}

/**
 * Restarts the running updaters, but not their nodes. An updater that was started from an earlier installer would not
 * update the units during an upgrade.
 */
async function restartUpdaters(context: Context): Promise<void> {
  const updaters = await runningUnits(context, [instancesOf(UPDATER_UNIT)]);
  if (updaters.length > 0) await systemctl(context, 'try-restart', '--', ...updaters);
}

async function remove(context: Context): Promise<Outcome> {
  const { store } = context;
  refuseOtherOwner(context);
  if (!hasServices(context)) return { text: 'No services are installed.', changed: false, current: false };
  if (!context.environment.machine.isAdministrator) throw needsRoot();
  refuseDuringUpgrade(context);
  // If the installation has been deleted, taking the lock would create it again.
  if (store.isInstallation()) await store.write('services', () => removeServices(context), { waitMs: waitOf(context) });
  else await removeServices(context);
  const text = 'Removed the units and the links on the PATH. Drop-ins, configuration and data were kept.';
  return { text, changed: true, current: false };
}

const waitOf = ({ settings }: Context): number => settings.waitMs || LOCK_WAIT_MS;

/** Returns the root of another installation that owns this host's units, or null if there is none. */
function otherOwner(context: Context): string | null {
  return hasServices(context) ? null : (readRecord(context.environment.fs)?.root ?? null);
}

function refuseOtherOwner(context: Context): void {
  const owner = otherOwner(context);
  if (owner === null) return;
  throw new HyperSyncError(codes.servicesRefused, `The services of this host belong to the installation in ${owner}.`, {
    hint: `To give them to ${context.store.root}, first run: hyper-install services remove --root ${owner}`,
  });
}

function refuseWithoutInstallation({ store }: Context): void {
  if (store.state().current === null)
    throw new HyperSyncError(codes.notInstalled, `Nothing is installed in ${store.root}.`);
}
