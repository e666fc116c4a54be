/** @file The links that put the installation's programs on the PATH. */
import { systemCodeOf } from '@hypersync/base/system-error';
import { namesIn, type FileSystem } from '@hypersync/store';
import type { Context } from '../context.ts';
import { linkTarget, readText, removeFile, writeLink } from './files.ts';
import { LINK_FOLDER, SUDO_LINK_FOLDER } from './paths.ts';
import { servicesRoot } from './root.ts';

const PROGRAMS = ['hypersync', 'hyper-install'] as const;
const SUDOERS_FILES = ['/etc/sudoers', '/usr/etc/sudoers'] as const;
const READ_ONLY_CODES: readonly unknown[] = ['EROFS', 'EACCES', 'EPERM'];

/** Creates the links that are missing, and returns whether there were any. It never replaces a file. */
export async function addLinks(context: Context): Promise<boolean> {
  const folders = isHiddenFromSudo(context.environment.fs) ? [LINK_FOLDER, SUDO_LINK_FOLDER] : [LINK_FOLDER];
  let isChanged = false;
  for (const folder of folders)
    for (const name of PROGRAMS)
      if (await addLink(context, `${folder}/${name}`, `${servicesRoot(context)}/bin/${name}`)) isChanged = true;
  return isChanged;
}

export async function removeLinks(context: Context): Promise<void> {
  const { fs } = context.environment;
  for (const folder of [LINK_FOLDER, SUDO_LINK_FOLDER])
    for (const name of PROGRAMS) {
      const path = `${folder}/${name}`;
      if (linkTarget(fs, path) === `${servicesRoot(context)}/bin/${name}`) await removeFile(fs, path);
    }
}

async function addLink({ environment: { fs }, report }: Context, path: string, target: string): Promise<boolean> {
  if (linkTarget(fs, path) === target || fs.stat(target) === null) return false;
  let message = `${path} is not a link to this installation and was kept. Remove it, or run ${target} instead.`;
  if (fs.stat(path) === null) {
    try {
      await writeLink(fs, path, target);
      return true;
    } catch (thrown) {
      if (!READ_ONLY_CODES.includes(systemCodeOf(thrown))) throw thrown;
      message = `${path} cannot be created, because its folder is read-only. Run ${target} instead.`;
    }
  }
  report.progress({ event: 'warning', message });
  return false;
}

/** Checks whether sudo, for any user, replaces the PATH with one that lacks the usual links, as it does on RHEL. */
function isHiddenFromSudo(fs: FileSystem): boolean {
  const files = SUDOERS_FILES.flatMap((file) => [file, ...namesIn(fs, `${file}.d`).map((name) => `${file}.d/${name}`)]);
  return files.some((file) => {
    const text = (readText(fs, file) ?? '').replaceAll('\\\n', '');
    const settings = [...text.matchAll(/^[ \t]*Defaults[^#\n]*\bsecure_path\s*=\s*"?([^\s",]*)/gm)];
    return settings.some(([, path = '']) => !path.split(':').includes(LINK_FOLDER));
  });
}
