/** @file Replaces the copies in /etc that an operator has installed by hand, because they hide the release's files. */
import { namesIn, type FileSystem } from '@hypersync/store';
import type { Context } from '../context.ts';
import { linkTarget, readText, removeFile, setAside, writeLink, writeText } from './files.ts';
import { installedPath, operatorPath, USERS_FILE } from './paths.ts';
import { handCopiedVersions, PACKAGE_FOLDER, type ReleaseUnits } from './release-units.ts';
import { servicesRoot, withRoot } from './root.ts';
import { enablementLinks } from './systemd.ts';
import { findEdits, type Edits } from './unit-edits.ts';

/** A file in /etc that hides a service file of the release. */
export interface ManualCopy {
  readonly name: string;
  readonly path: string;
  readonly edits: Edits;
}

/**
 * The drop-in that keeps a copy's edits. Its name sorts first, so that the operator's other drop-ins still override
 * those edits.
 */
const DROP_IN = '00-adopted.conf';

/** Lists the copies. A mask, which is an empty file or a link to /dev/null, is not one. */
export function findManualCopies(context: Context, { files }: ReleaseUnits): readonly ManualCopy[] {
  const { fs } = context.environment;
  return [...files].flatMap(([name, shipped]) => {
    const path = operatorPath(name);
    if (fs.stat(path) === null || isMask(fs, path) || linkTarget(fs, path) === installedPath(name)) return [];
    const earlier = [...installedVersions(context, name), ...handCopiedVersions(name)];
    const versions = [shipped, ...earlier.map((text) => withRoot(text, servicesRoot(context)))];
    return [{ name, path, edits: editsIn(fs, name, versions) }];
  });
}

/** Returns a file as each generation has it, because a copy may be older than the active one. */
function installedVersions({ environment, store }: Context, name: string): readonly string[] {
  const pathIn = (generation: number): string =>
    `${store.root}/generations/${generation}/runtime/${PACKAGE_FOLDER}${name}`;
  return store.state().generations.flatMap(({ id }) => readText(environment.fs, pathIn(id)) ?? []);
}

/** Whether a file masks a unit, by being empty or a link to /dev/null. */
export function isMask(fs: FileSystem, path: string): boolean {
  return linkTarget(fs, path) === '/dev/null' || readText(fs, path) === '';
}

function editsIn(fs: FileSystem, name: string, versions: readonly string[]): Edits {
  const path = operatorPath(name);
  const text = readText(fs, path);
  if (text === null) return { kind: 'other' };
  const edits = findEdits(text, versions);
  if (edits.kind !== 'drop-in') return edits;
  // The drop-in may be that of an interrupted adoption, but one with other settings must not be overwritten.
  const isTaken = namesIn(fs, `${path}.d`).includes(DROP_IN);
  const isFree = !isTaken || readText(fs, `${path}.d/${DROP_IN}`) === edits.text;
  return isFree && name !== USERS_FILE ? edits : { kind: 'other' };
}

/** Takes a copy out of use. The release's file must be in place, so that the unit exists at every moment. */
export async function adoptCopy(
  { environment: { fs }, report }: Context,
  { name, path, edits }: ManualCopy,
): Promise<void> {
  for (const link of enablementLinks(fs, name))
    if (linkTarget(fs, link) === path) await writeLink(fs, link, installedPath(name));
  if (edits.kind === 'none') return removeFile(fs, path);
  if (edits.kind === 'drop-in') await writeText(fs, `${path}.d/${DROP_IN}`, edits.text);
  const saved = await setAside(fs, path);
  const outcome = edits.kind === 'drop-in' ? `are now in ${path}.d/${DROP_IN}` : 'no longer apply';
  report.progress({ event: 'warning', message: `the edits of ${path} ${outcome}. The file was saved as ${saved}.` });
}

/** Tells the operator that a copy hides the release's file, and how to replace the copy. */
export function describeShadow({ name, path, edits }: ManualCopy): string {
  if (edits.kind !== 'other')
    return `${path} hides the release's version. To replace it, run: hyper-install services install`;
  const move = name === USERS_FILE ? 'to a file with another name' : `to a drop-in with "systemctl edit ${name}"`;
  return (
    `${path} was edited and stays in use, so it hides the release's version and upgrades do not change it. ` +
    `Move your changes ${move}, then run: hyper-install services install --replace-edited`
  );
}
