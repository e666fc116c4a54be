/**
 * @file The SELinux label of the launchers. The policy of RHEL and Fedora labels /var/lib as data, which systemd may
 * not run. A policy module labels `<root>/bin` as programs. Unlike `chcon`, a module outlasts a relabeling of the disk,
 * and unlike `semanage`, its tools are part of a minimal installation.
 */
import { codes, fromUtf8, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { SELINUX_MODE_FILE } from '@hypersync/base/platform';
import type { Context } from '../context.ts';
import { removeFile, writeText } from './files.ts';
import { RECORD_FOLDER, UNIT_FOLDER } from './paths.ts';
import { servicesRoot } from './root.ts';
import { runSystemProgram } from './systemd.ts';

const MODULE = 'hypersync_launchers';
/** semodule names a module after its file. The file stays, as the record that the module is the installer's. */
const MODULE_PATH = `${RECORD_FOLDER}/${MODULE}.cil`;
/** The types that systemd starts as a service. Those that end in `_exec_t` come from an operator's own policy. */
const PROGRAM_LABEL = /:(bin_t|usr_t|\w+_exec_t)\b/;

export const LABELING_PROGRAMS: readonly string[] = ['semodule', 'restorecon'];

/** Returns the mode in which SELinux runs on this host. */
export function selinuxMode({ environment: { fs, readUserFile } }: Context): 'off' | 'permissive' | 'enforcing' {
  if (fs.stat(SELINUX_MODE_FILE) === null) return 'off';
  // The kernel reports a size of 0 for this file, which `fs.readFile` would believe.
  const bytes = readUserFile?.(SELINUX_MODE_FILE, 16) ?? fs.readFile(SELINUX_MODE_FILE, 16);
  return fromUtf8(bytes).startsWith('1') ? 'enforcing' : 'permissive';
}

/**
 * Labels the launchers unless systemd may already start them, and returns whether it did. New launchers inherit the
 * label of their folder. A permissive host gets the label too, because it may begin to enforce later.
 * @throws HS-1660 if that fails while SELinux is enforcing.
 */
export async function labelLaunchers(context: Context): Promise<boolean> {
  const mode = selinuxMode(context);
  if (mode === 'off') return false;
  const folder = launcherFolder(context);
  let reason = 'A local rule or a mount option gives it another label.';
  try {
    if (await hasProgramLabel(context, folder)) return false;
    context.report.progress({ event: 'note', message: `Labeling ${folder} for SELinux, which can take a minute.` });
    const pattern = `${folder.replaceAll(/[.+]/g, '[$&]')}(/.*)?`;
    await writeText(
      context.environment.fs,
      MODULE_PATH,
      `(filecon "${pattern}" any (system_u object_r bin_t ((s0) (s0))))\n`,
    );
    await runSystemProgram(context, 'semodule', '--install', MODULE_PATH);
    await runSystemProgram(context, 'restorecon', '-R', folder);
    if (context.settings.isDryRun === true || (await hasProgramLabel(context, folder))) return true;
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    reason = thrown.message;
  }
  const message = `${folder} could not be labeled bin_t, so no service can start while SELinux is enforcing. ${reason}`;
  if (mode === 'enforcing')
    throw new HyperSyncError(codes.servicesRefused, message, {
      hint: `Correct that, or run: chcon -R -t bin_t ${folder}. Then repeat the command.`,
    });
  context.report.progress({ event: 'warning', message });
  return false;
}

/**
 * Gives the units the policy's label for them. New files inherit that of /usr/local/lib, with which a policy may refuse
 * to let systemctl show or start them.
 */
export async function labelUnits(context: Context): Promise<void> {
  if (selinuxMode(context) === 'off' || context.environment.hasProgram?.('restorecon') === false) return;
  await runSystemProgram(context, 'restorecon', '-R', '-i', UNIT_FOLDER);
}

/** Removes the installer's module, and gives the launchers the policy's own label again. */
export async function unlabelLaunchers(context: Context): Promise<void> {
  const { fs } = context.environment;
  if (fs.stat(MODULE_PATH) === null) return;
  // An operator may have removed SELinux since.
  if (context.environment.hasProgram?.('semodule') !== false) {
    const modules = await runSystemProgram(context, 'semodule', '--list-modules');
    if (modules.split(/\s+/).includes(MODULE)) await runSystemProgram(context, 'semodule', '--remove', MODULE);
    await runSystemProgram(context, 'restorecon', '-R', '-i', launcherFolder(context));
  }
  await removeFile(fs, MODULE_PATH);
}

/** Returns the launchers' folder with its links resolved, because an SELinux policy matches resolved paths. */
function launcherFolder(context: Context): string {
  const root = servicesRoot(context);
  return `${context.environment.realPath?.(root) ?? root}/bin`;
}

async function hasProgramLabel(context: Context, folder: string): Promise<boolean> {
  const labels = await runSystemProgram(context, 'stat', '--format=%C', folder, `${folder}/hypersync`);
  return labels
    .trim()
    .split('\n')
    .every((label) => PROGRAM_LABEL.test(label));
}
