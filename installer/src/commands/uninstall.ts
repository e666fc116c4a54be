import { codes, HyperSyncError } from '@hypersync/base';
import { checkInterrupted, type Context } from '../context.ts';
import { size } from '../report.ts';
import { hasConsentFile } from '../reports/consent-file.ts';
import { removeServices } from '../services/apply.ts';
import { hasServices } from '../services/record.ts';

/**
 * `hyper-install uninstall`: removes everything that the installer created, and nothing else. Running it
 * again completes an interrupted run.
 */
export async function uninstall(context: Context, { yes }: { readonly yes: boolean }): Promise<number> {
  const { store, settings, report } = context;
  const { root } = settings;
  const removed = store.isInstallation();
  const changed = removed || hasServices(context);
  if (removed && !yes) await confirmRemoval(context);
  checkInterrupted(context);
  const removeUnits = async (): Promise<void> => {
    if (!hasServices(context)) return;
    await removeServices(context);
    report.progress({ event: 'note', message: 'Removed the systemd units and the links on the PATH.' });
  };
  const beforeRemoval = async (): Promise<void> => {
    await removeUnits();
    // The removal is reported now, because it can no longer be refused and the consent and license still exist.
    if (hasConsentFile(context)) await (await import('../reports/removal.ts')).reportRemoval(context);
  };
  const { bytes, kept } = await store.uninstall({ waitMs: settings.waitMs, beforeRemoval });
  // Someone may have deleted the installation by hand, and left its services.
  await removeUnits();
  const head = removed
    ? `Removed the installation in ${root}, freeing ${size(bytes)}.`
    : `Nothing is installed in ${root}.`;
  const rest =
    kept.length === 0 ? [] : ['Kept, because the installer did not create them:', ...kept.map((path) => `  ${path}`)];
  report.result(
    { schemaVersion: 1, kind: 'uninstall', root, changed, removed, bytes, kept },
    [head, ...rest].join('\n'),
  );
  return 0;
}

async function confirmRemoval({ environment, settings, report }: Context): Promise<void> {
  const what = `every generation and the saved license in ${settings.root}`;
  const ask = report.form === 'text' ? environment.confirm : null;
  if (ask !== null && (await ask(`This will remove ${what}. Continue?`))) return;
  throw new HyperSyncError(codes.confirmationRequired, `Uninstalling removes ${what}; nothing was changed.`, {
    hint: 'Run the command again with --yes.',
  });
}
