/** @file Replaces the copies in /etc with which a host was set up by hand. They would hide the release's files. */
import { namesIn, type FileSystem } from '@hypersync/store';
import type { Context } from '../context.ts';
import { linkTarget, readText, removeFile, setAside, writeLink, writeText } from './files.ts';
import { installedPath, operatorPath, USERS_FILE } from './paths.ts';
import { handCopiedVersions, PACKAGE_FOLDER, type ReleaseUnits } from './release-units.ts';
import { servicesRoot, withRoot } from './root.ts';
import { enablementLinks } from './systemd.ts';
import { findEdits, type Edits } from './unit-edits.ts';

/** A file in /etc that hides one of the release. */
export interface HandCopy {
  readonly name: string;
  readonly path: string;
  readonly edits: Edits;
}

/** It sorts first, so that the operator's other drop-ins still override it, as they did the copy. */
const DROP_IN = '00-adopted.conf';

/** Lists the copies. A mask, which is an empty file or a link to /dev/null, is not one. */
export function findHandCopies(context: Context, { files }: ReleaseUnits): readonly HandCopy[] {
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
  { name, path, edits }: HandCopy,
): Promise<void> {
  for (const link of enablementLinks(fs, name))
    if (linkTarget(fs, link) === path) await writeLink(fs, link, installedPath(name));
  if (edits.kind === 'none') return removeFile(fs, path);
  if (edits.kind === 'drop-in') await writeText(fs, `${path}.d/${DROP_IN}`, edits.text);
  const saved = await setAside(fs, path);
  const outcome = edits.kind === 'drop-in' ? `are now in ${path}.d/${DROP_IN}` : 'no longer apply';
  report.progress({ event: 'warning', message: `the edits of ${path} ${outcome}. The file was saved as ${saved}.` });
}

export function describeShadow({ name, path, edits }: HandCopy): string {
  if (edits.kind !== 'other')
    return `${path} hides the release's version. To replace it, run: hyper-install services install`;
  const move = name === USERS_FILE ? 'to a file with another name' : `to a drop-in with "systemctl edit ${name}"`;
  return (
    `${path} was edited and stays in use, so it hides the release's version and upgrades do not change it. ` +
    `Move your changes ${move}, then run: hyper-install services install --replace-edited`
  );
}
