import { codes, HyperSyncError, sha512Hex, toUtf8 } from '@hypersync/base';
import { isOlderVersion } from '@hypersync/manifest';
import { readInstaller, type InstallerBundle, type WriteSession } from '@hypersync/store';
import type { TrustedCatalog } from '@hypersync/trust';
import { checkInterrupted, type Context } from '../context.ts';
import { expectedLauncher } from '../launchers.ts';
import { completeCommands } from '../suggest.ts';
import { fetchInstallerFiles, fetchInstallerList, hasFiles, type PublishedInstaller } from './published-installer.ts';
import { requireInstallation, withRefreshedCatalog } from './refresh.ts';
import { tryInstaller } from './trial.ts';

type Outcome =
  | 'updated'
  | 'rolled-back'
  | 'already-rolled-back'
  | 'available'
  | 'up-to-date'
  | 'declined'
  | 'not-published';
type Identity = Pick<InstallerBundle, 'version' | 'release'>;

const EXIT_UPDATE_AVAILABLE = 2;

/** `hyper-install self-update`: verifies and tries the installer that the vendor publishes, and then switches to it. */
export async function selfUpdate(
  context: Context,
  { check, force }: { readonly check: boolean; readonly force: boolean },
): Promise<number> {
  const { store, settings } = context;
  requireInstallation(context);
  if (settings.offline !== null) {
    throw new HyperSyncError(codes.invalidUsage, 'An offline bundle contains no installer.', {
      hint: 'Copy the new installer from your vendor to this host, and run hyper-install validate with it. The installation then keeps it.',
    });
  }
  const use = async (catalog: TrustedCatalog): Promise<number> => {
    const published = await fetchInstallerList(catalog);
    if (published === null) return print(context, 'not-published', null);
    if (check) return print(context, classifyUpdate(context, published, force), published);
    const update = async (session: WriteSession): Promise<Outcome> => {
      const outcome = classifyUpdate(context, published, force);
      if (outcome === 'available') return install(context, session, catalog, published);
      const { active, previous, updates } = store.installers();
      // This records the sequence number, and completes a switch that was interrupted.
      if (active !== null)
        await select(context, session, active, {
          ...updates,
          previous: previous?.name ?? null,
          sequence: published.sequence,
        });
      return outcome;
    };
    return print(context, await store.write('self-update', update, { waitMs: settings.waitMs }), published);
  };
  return withRefreshedCatalog(context, use, { readOnly: check });
}

/** `hyper-install self-update --rollback`: selects the installer that was in use before the last update. */
export async function rollBackInstaller(context: Context): Promise<number> {
  const { store, settings } = context;
  requireInstallation(context);
  const rollBack = async (session: WriteSession): Promise<Outcome> => {
    const { active, previous, updates } = store.installers();
    // Repeating a rollback completes it, in case it was interrupted.
    if (active !== null && active.name === updates.active && updates.declined !== null) {
      await select(context, session, active, updates);
      return 'already-rolled-back';
    }
    if (active === null || previous === null)
      throw new HyperSyncError(codes.noEarlierInstaller, `${store.root} has no earlier installer to go back to.`);
    await select(context, session, previous, { sequence: updates.sequence, previous: null, declined: active.name });
    return 'rolled-back';
  };
  return print(context, await store.write('self-update', rollBack, { waitMs: settings.waitMs }), null);
}

/**
 * Decides whether the published installer is an update for this host.
 * @throws HS-1630 if the list is older than one that this host has accepted.
 */
function classifyUpdate({ store }: Context, published: PublishedInstaller, force: boolean): Outcome {
  const { active, updates } = store.installers();
  if (published.sequence < updates.sequence) {
    const message = `The registry lists installer number ${published.sequence}, but this host has already accepted number ${updates.sequence}.`;
    throw new HyperSyncError(codes.installerListRollback, message);
  }
  if (active === null) return 'available';
  if (hasFiles(published, active.files) || isOlder(published, active)) return 'up-to-date';
  const isDeclined = updates.declined !== null && published.sequence === updates.sequence;
  return isDeclined && !force ? 'declined' : 'available';
}

function isOlder(a: Identity, b: Identity): boolean {
  return a.version === b.version ? a.release < b.release : isOlderVersion(a.version, b.version);
}

async function install(
  context: Context,
  session: WriteSession,
  catalog: TrustedCatalog,
  published: PublishedInstaller,
): Promise<Outcome> {
  const { environment, store, report } = context;
  report.progress({ event: 'phase', phase: 'download', message: `Downloading hyper-install ${published.version}` });
  const files = await fetchInstallerFiles(catalog, published);
  const installer = await session.stageInstaller(files, async (directory) => {
    const staged = readInstaller(environment.fs, directory, published);
    if (staged === null || !hasFiles(published, staged.files))
      throw new HyperSyncError(codes.invalidInstallerUpdate, 'The new installer has files that this one cannot keep.');
    // The files of a dry run exist only in memory, where nothing can start them.
    if (context.settings.isDryRun === true) return staged;
    report.progress({ event: 'phase', phase: 'self-test', message: 'Trying the new installer on this installation' });
    await tryInstaller(context, directory, published, catalog);
    return staged;
  });
  checkInterrupted(context);
  const previous = store.installers().active?.name ?? null;
  await select(context, session, installer, { sequence: published.sequence, previous, declined: null });
  return 'updated';
}

/** Switches `bin/hyper-install` to an installer. The launchers keep their Node.js. */
function select(
  context: Context,
  session: WriteSession,
  installer: InstallerBundle,
  updates: Parameters<WriteSession['selectInstaller']>[1],
): Promise<void> {
  return session.selectInstaller({ ...expectedLauncher(context), installer }, updates);
}

function print(context: Context, outcome: Outcome, published: PublishedInstaller | null): number {
  const { store, report } = context;
  const { active } = store.installers();
  const launcher = `${store.root}/bin/hyper-install`;
  const texts: Readonly<Record<Outcome, string>> = {
    updated: `${launcher} is now ${label(active)}. To go back, run: hyper-install self-update --rollback`,
    'rolled-back': `${launcher} is ${label(active)} again.`,
    'already-rolled-back': `The last update is already rolled back. ${launcher} stays ${label(active)}.`,
    available: `The vendor has published another installer, ${label(published)}. To install it, run: hyper-install self-update`,
    'up-to-date': `${launcher} is up to date: ${label(active)}.`,
    declined: `The published installer, ${label(published)}, was rolled back on this host. To install it again, add --force.`,
    'not-published': 'The vendor publishes no installer.',
  };
  const versions = { installer: identityOf(active), published: identityOf(published) };
  report.result(
    {
      schemaVersion: 1,
      kind: 'self-update',
      changed: outcome === 'updated' || outcome === 'rolled-back',
      outcome,
      ...versions,
    },
    completeCommands(context, texts[outcome]),
  );
  return outcome === 'available' ? EXIT_UPDATE_AVAILABLE : 0;
}

function identityOf(installer: Identity | null): Identity | null {
  return installer === null ? null : { version: installer.version, release: installer.release };
}

/** Two builds can have the same version and release, so the label ends in a digest of the files. */
function label(installer: InstallerBundle | PublishedInstaller | null): string {
  if (installer === null) return 'missing';
  const digests =
    'sequence' in installer
      ? Object.values(installer.files)
      : [...installer.files.values()].map((bytes) => sha512Hex(bytes));
  const build = sha512Hex(toUtf8(digests.toSorted().join(''))).slice(0, 8);
  return `version ${installer.version} (build ${build}, made at release ${installer.release})`;
}
