/** @file The service files that a generation provides. */
import { codes, fromUtf8, HyperSyncError } from '@hypersync/base';
import { loadGeneration } from '@hypersync/store';
import { anchorOf, type Context } from '../context.ts';
import { DEFAULT_ROOT, isServiceFile } from './paths.ts';
import released from './released-units.json' with { type: 'json' };

export interface ReleaseUnits {
  readonly generation: number;
  /** The digest of the runtime package. */
  readonly runtime: string;
  /** The text of each file by its name, with the paths of this installation. */
  readonly files: ReadonlyMap<string, string>;
}

const PACKAGE_FOLDER = 'systemd/';

const textsOf = (files: Readonly<Record<string, readonly string[]>>): ReadonlyMap<string, string> =>
  new Map(Object.entries(files).map(([name, lines]) => [name, `${lines.join('\n')}\n`]));

/**
 * The last units that were distributed beside the runtime instead of in it. A runtime without units gets these, because
 * later ones rely on what it cannot do, such as answering the watchdog.
 */
const SEPARATE_UNITS = textsOf(released.newest);

/** Returns the versions of a file that operators were told to copy by hand, newest first. */
export function handCopiedVersions(name: string): readonly string[] {
  return [SEPARATE_UNITS, textsOf(released.older)].flatMap((files) => files.get(name) ?? []);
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
    ([name, text]) => [name, withRoot(text, root)] as const,
  );
  return { generation: verified.id, runtime: verified.lock.runtime.sha512, files: new Map(files) };
}

/** Replaces the default root, but not its neighbors, such as /var/lib/hypersync-nodes. */
export function withRoot(text: string, root: string): string {
  return text.replaceAll(new RegExp(`${DEFAULT_ROOT}(?![\\w.-])`, 'g'), () => root);
}

/** @throws HS-1660 if the path would need quoting in a unit, or if the units' sandbox hides it. */
export function refuseUnusableRoot(root: string): void {
  const hint = `Install into another directory, such as ${DEFAULT_ROOT} or /opt/hypersync.`;
  if (!/^(\/[\w.+-]+)+$/.test(root)) {
    const message = `Services cannot use ${JSON.stringify(root)}: the path may contain only letters, digits and . _ + -`;
    throw new HyperSyncError(codes.servicesRefused, message, { hint });
  }
  const hidden = /^\/(home|root|tmp|var\/tmp|run\/user|dev)(?=\/|$)/.exec(root)?.[0];
  if (hidden === undefined) return;
  throw new HyperSyncError(codes.servicesRefused, `Services cannot use ${root}, because they cannot see ${hidden}.`, {
    hint,
  });
}
