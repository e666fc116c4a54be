/** @file The service files that a generation provides. */
import { fromUtf8 } from '@hypersync/base';
import { loadGeneration } from '@hypersync/store';
import { anchorOf, type Context } from '../context.ts';
import { isServiceFile } from './paths.ts';
import released from './released-units.json' with { type: 'json' };
import { servicesRoot, withRoot } from './root.ts';

export interface ReleaseUnits {
  readonly generation: number;
  /** The digest of the runtime package. */
  readonly runtime: string;
  /** The text of each file by its name, with the paths of this installation. */
  readonly files: ReadonlyMap<string, string>;
}

export const PACKAGE_FOLDER = 'systemd/';

const textsOf = (files: Readonly<Record<string, readonly string[]>>): ReadonlyMap<string, string> =>
  new Map(Object.entries(files).map(([name, lines]) => [name, `${lines.join('\n')}\n`]));

/**
 * The last units that were distributed beside the runtime instead of in it. A runtime without units gets these, because
 * later ones may rely on what it cannot do, such as taking backups on a schedule.
 */
const SEPARATE_UNITS = textsOf(released.newest);

/** Returns the versions of a file that a cloud instance boots with or that operators copied by hand, newest first. */
export function handCopiedVersions(name: string): readonly string[] {
  return [textsOf(released.cloud), SEPARATE_UNITS, textsOf(released.older)].flatMap((files) => files.get(name) ?? []);
}

/** Verifies a generation, by default the active one, and returns its service files. */
export async function releaseUnits(context: Context, generation: number | null): Promise<ReleaseUnits> {
  const { root } = context.store;
  const chosen = generation === null ? {} : { generation };
  const verified = await loadGeneration({ root, anchor: anchorOf(context), fs: context.environment.fs, ...chosen });
  const shipped = [...verified.runtimeFiles]
    .filter(([path]) => path.startsWith(PACKAGE_FOLDER) && isServiceFile(path.slice(PACKAGE_FOLDER.length)))
    .map(([path, bytes]) => [path.slice(PACKAGE_FOLDER.length), fromUtf8(bytes)] as const);
  const files = (shipped.length > 0 ? shipped : [...SEPARATE_UNITS]).map(
    ([name, text]) => [name, withRoot(text, servicesRoot(context))] as const,
  );
  return { generation: verified.id, runtime: verified.lock.runtime.sha512, files: new Map(files) };
}
