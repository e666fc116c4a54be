/** @file The links that put the installation's programs on the PATH. */
import type { Context } from '../context.ts';
import { linkTarget, removeFile, writeLink } from './files.ts';
import { LINK_FOLDER } from './paths.ts';
import { servicesRoot } from './root.ts';

const PROGRAMS = ['hypersync', 'hyper-install'] as const;

/** Creates the links that are missing, and returns whether there were any. It never replaces a file. */
export async function addLinks(context: Context): Promise<boolean> {
  const {
    environment: { fs },
    report,
  } = context;
  let isChanged = false;
  for (const name of PROGRAMS) {
    const [path, target] = [`${LINK_FOLDER}/${name}`, `${servicesRoot(context)}/bin/${name}`];
    if (linkTarget(fs, path) === target || fs.stat(target) === null) continue;
    if (fs.stat(path) === null) {
      await writeLink(fs, path, target);
      isChanged = true;
    } else {
      const message = `${path} is not a link to this installation and was kept. Remove it, or run ${target} instead.`;
      report.progress({ event: 'warning', message });
    }
  }
  return isChanged;
}

export async function removeLinks(context: Context): Promise<void> {
  const { fs } = context.environment;
  for (const name of PROGRAMS) {
    const path = `${LINK_FOLDER}/${name}`;
    if (linkTarget(fs, path) === `${servicesRoot(context)}/bin/${name}`) await removeFile(fs, path);
  }
}
