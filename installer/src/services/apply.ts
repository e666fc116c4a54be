/** @file Puts a release's service files in place, and removes them. Repeating a call completes an interrupted one. */
import { basename } from 'node:path';
import { codes, HyperSyncError, sha256Hex, toUtf8 } from '@hypersync/base';
import { namesIn, writeError, type FileSystem } from '@hypersync/store';
import type { Context } from '../context.ts';
import { adoptCopy, isMask, type ManualCopy } from './adopt.ts';
import { readText, removeFile, setAside, writeText } from './files.ts';
import { removeUnitLoader } from './late-units.ts';
import { removeLinks } from './links.ts';
import {
  INSTALLED_USERS_FILE,
  installedPath,
  instancesOf,
  ISSUER_UNIT,
  NODE_UNIT,
  operatorPath,
  RECORD_FOLDER,
  UPDATER_UNIT,
  USERS_FILE,
} from './paths.ts';
import { readRecord, RECORD_PATH, writeRecord, type InstalledFile, type ServicesRecord } from './record.ts';
import type { ReleaseUnits } from './release-units.ts';
import { servicesRoot } from './root.ts';
import { labelUnits, unlabelLaunchers } from './selinux.ts';
import { enablementLinks, runningUnits, runSystemProgram, systemctl } from './systemd.ts';

const digestOf = (text: string): string => sha256Hex(toUtf8(text));
const namesOf = (files: readonly InstalledFile[]): readonly string[] => [...new Set(files.map(({ name }) => name))];

/** Checks whether these files are in place, and systemd has loaded them. */
export function isInPlace(context: Context, { runtime, files }: ReleaseUnits): boolean {
  const { fs } = context.environment;
  const record = readRecord(fs);
  if (record?.root !== servicesRoot(context) || record.runtime !== runtime || record.added.length > 0) return false;
  return [...files].every(([name, text]) => readText(fs, installedPath(name)) === text);
}

/**
 * Installs a release's service files, and takes the operator's `copies` out of use. The caller holds the installation's
 * lock.
 */
export async function applyUnits(context: Context, units: ReleaseUnits, copies: readonly ManualCopy[]): Promise<void> {
  const { fs } = context.environment;
  const root = servicesRoot(context);
  const before = readRecord(fs);
  const old = before?.files ?? [];
  const files = [...units.files].map(([name, text]) => ({ name, sha256: digestOf(text) }));
  const fresh = files.filter(({ name, sha256 }) => !old.some((one) => one.name === name && one.sha256 === sha256));
  const added = addedNames(before, units);
  try {
    await writeRecord(fs, { root, runtime: null, files: [...old, ...fresh], added });
    for (const [name, text] of units.files) {
      if (readText(fs, installedPath(name)) === text) continue;
      await saveIfEdited(context, name, old);
      await writeText(fs, installedPath(name), text);
    }
    for (const copy of copies) await adoptCopy(context, copy);
    if (units.files.has(USERS_FILE)) await runSystemProgram(context, 'systemd-sysusers', INSTALLED_USERS_FILE);
    const dropped = namesOf(old).filter((name) => !units.files.has(name));
    // Nodes and updaters keep running. A node may stop only at its turn in an upgrade, and its updater may be the
    // process that has asked for this change.
    await stopUnits(
      context,
      dropped.filter((name) => name !== NODE_UNIT && name !== UPDATER_UNIT),
    );
    await removeFiles(context, dropped, old);
    await labelUnits(context);
    await systemctl(context, 'daemon-reload');
    // A unit cannot start before its generation is active, so it stays listed until then.
    const isActive = context.store.state().current === units.generation;
    const returned = added.flatMap((name) => enabledUnits(fs, name));
    if (isActive && returned.length > 0) await systemctl(context, 'start', '--no-block', '--', ...returned);
    const waiting = isActive || returned.length === 0 ? [] : added;
    await writeRecord(fs, { root, runtime: units.runtime, files, added: waiting });
  } catch (thrown) {
    const error = writeError(thrown, 'Installing the services');
    if (error.details['system'] === undefined) throw error;
    const hint =
      'The services need room and write access in /usr/local and /etc, whatever the root of the installation.';
    throw new HyperSyncError(error.code, error.message, { hint, cause: thrown, details: error.details });
  }
}

/**
 * Lists the files that the previous release did not have. If their units are still enabled from an earlier one, they
 * are started. Otherwise a rollback and an upgrade would leave a timer, such as that of the backups, off until a boot.
 */
function addedNames(before: ServicesRecord | null, { files }: ReleaseUnits): readonly string[] {
  // Without a record, the services may have been removed earlier, which stops units but leaves them enabled. Timers and
  // updaters are started again, but only the operator starts the other units.
  if (before === null) return [...files.keys()].filter((name) => name.endsWith('.timer') || name === UPDATER_UNIT);
  const known = namesOf(before.files);
  return [...files.keys()].filter((name) => !known.includes(name) || before.added.includes(name));
}

function enabledUnits(fs: FileSystem, name: string): readonly string[] {
  if (isMask(fs, operatorPath(name))) return [];
  const units = new Set(enablementLinks(fs, name).map((link) => basename(link)));
  return [...units].filter((unit) => !unit.includes('@.') && !isMask(fs, operatorPath(unit)));
}

/**
 * Stops the units and removes their files, the links on the PATH and the SELinux label. The operator's files stay.
 * @throws HS-1660 if a node is running, in which case nothing is removed.
 */
export async function removeServices(context: Context): Promise<void> {
  const { fs, machine } = context.environment;
  if (!machine.isAdministrator) throw needsRoot();
  const nodes = await runningUnits(context, [instancesOf(NODE_UNIT)]);
  if (nodes.length > 0) {
    throw new HyperSyncError(codes.servicesRefused, `${nodes.join(', ')} is still running. Nothing was removed.`, {
      hint: `Take the node out of its cluster with hypersync leave, or stop it: systemctl stop ${nodes.join(' ')}`,
    });
  }
  if ((await runningUnits(context, [ISSUER_UNIT])).includes(ISSUER_UNIT))
    throw new HyperSyncError(
      codes.servicesRefused,
      "This host runs a cluster's issuer, without which no host can join and no certificate is renewed. Nothing was removed.",
      {
        hint: `Move the issuer first: run sudo hypersync issuer backup FILE here, and sudo hypersync issuer restore FILE on a member. To go on without it, and keep the key of its CA, run: sudo systemctl stop ${ISSUER_UNIT}`,
      },
    );
  const files = readRecord(fs)?.files ?? [];
  try {
    await writeRecord(fs, { root: servicesRoot(context), runtime: null, files, added: [] });
    await stopUnits(context, namesOf(files));
    await removeFiles(context, namesOf(files), files);
    await removeUnitLoader(context);
    await systemctl(context, 'daemon-reload');
    await removeLinks(context);
    await unlabelLaunchers(context);
    await removeFile(fs, RECORD_PATH);
    if (namesIn(fs, RECORD_FOLDER).length === 0) fs.removeDirectory(RECORD_FOLDER);
  } catch (thrown) {
    throw writeError(thrown, 'Removing the services');
  }
}

/** Returns the error for a user who may not change the services. */
export function needsRoot(): HyperSyncError {
  return new HyperSyncError(codes.servicesRefused, 'Only root can change the services of this host.', {
    hint: 'Run the command again with sudo.',
  });
}

/** Stops the units of files that are about to be removed, except those that a copy in /etc goes on defining. */
async function stopUnits(context: Context, names: readonly string[]): Promise<void> {
  const { fs } = context.environment;
  const ending = names.filter((name) => name !== USERS_FILE && fs.stat(operatorPath(name)) === null);
  const running = await runningUnits(context, ending.map(instancesOf));
  if (running.length > 0) await systemctl(context, 'stop', '--', ...running);
}

async function removeFiles(context: Context, names: readonly string[], own: readonly InstalledFile[]): Promise<void> {
  for (const name of names) {
    await saveIfEdited(context, name, own);
    await removeFile(context.environment.fs, installedPath(name));
  }
}

/** Sets an installed file aside unless the installer wrote it. */
async function saveIfEdited(context: Context, name: string, own: readonly InstalledFile[]): Promise<void> {
  const { fs } = context.environment;
  const path = installedPath(name);
  if (fs.stat(path) === null) return;
  const sha256 = digestOf(readText(fs, path) ?? '');
  if (own.some((one) => one.name === name && one.sha256 === sha256)) return;
  const saved = await setAside(fs, path);
  const message = `${path} was changed by hand and was saved as ${saved}. Use "systemctl edit" for lasting changes.`;
  context.report.progress({ event: 'warning', message });
}
