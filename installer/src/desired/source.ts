/**
 * @file The source that an installation remembers, in `<root>/source`. The CA, the token and the bundle are copied
 * there, because the updater runs as a service that cannot see a home directory.
 */
import { basename, dirname } from 'node:path';
import { bytesEqual, LIMITS } from '@hypersync/base';
import * as shape from '@hypersync/base/shape';
import { isInContainer } from '@hypersync/base/steps';
import { makeFolders, replaceFiles, writeError } from '@hypersync/store';
import type { Context } from '../context.ts';
import type { InstallerEnvironment } from '../environment.ts';
import { isFileFailure } from '../error-kinds.ts';
import { readInput } from '../input-file.ts';
import type { Settings, Source } from '../settings.ts';

/** The contents of `source.json`. */
interface SourceRecord {
  /** The mirror, or null for the vendor's registry. */
  readonly registry: string | null;
  readonly registryKind: Source['registryKind'];
  /** The path at which the bundle was given, or null if the installation uses the registry. */
  readonly offline: string | null;
}

const RECORD = 'source.json';
const VENDOR: SourceRecord = { registry: null, registryKind: 'auto', offline: null };
const isRecord = shape.record<SourceRecord>({
  registry: shape.nullable(shape.textUpTo(4096)),
  registryKind: shape.oneOf('auto', 'hypersync', 'npm'),
  offline: shape.nullable(shape.textUpTo(4096)),
});

const COPIES = {
  ca: { name: 'ca.crt', maxBytes: LIMITS.certificateBundleBytes, mode: 0o644 },
  tokenFile: { name: 'token', maxBytes: LIMITS.keyFileBytes, mode: 0o600 },
  offline: { name: 'bundle.tgz', maxBytes: LIMITS.tarballBytes, mode: 0o644 },
} as const;
type Copied = keyof typeof COPIES;

const folderOf = (root: string): string => `${root}/source`;
const copyOf = (root: string, key: Copied): string => `${folderOf(root)}/${COPIES[key].name}`;

/**
 * Completes the settings with the remembered source. The CA, the token and the kind belong to their registry, so
 * another registry gets none of them.
 * @param usesBundle Whether the command can work with a bundle at all.
 */
export function withRememberedSource(
  environment: InstallerEnvironment,
  settings: Settings,
  { usesBundle }: { readonly usesBundle: boolean },
): Settings {
  const { root, named } = settings;
  const saved = readRecord(environment, root);
  if (named.registry !== null && mirrorOf(environment, named.registry) !== saved.registry) return settings;
  const copy = (key: Copied): string | null => (isFile(environment, copyOf(root, key)) ? copyOf(root, key) : null);
  // The operator may have put a newer bundle in the place of the first.
  const bundle = saved.offline && (isFile(environment, saved.offline) ? saved.offline : copyOf(root, 'offline'));
  return {
    ...settings,
    registry: named.registry ?? saved.registry,
    registryKind: named.registryKind === 'auto' ? saved.registryKind : named.registryKind,
    ca: named.ca ?? copy('ca'),
    tokenFile: named.tokenFile ?? copy('tokenFile'),
    offline: named.offline ?? (usesBundle && named.registry === null ? bundle : null),
  };
}

/** The writes that make an installation remember the source of a command. */
export interface SourceUpdate {
  /** Whether it is another source. A newer bundle is not, because what it brings counts by itself. */
  readonly isChange: boolean;
  /** Saves the source, and is null if there is nothing to save. The caller holds the installation's lock. */
  readonly save: (() => Promise<void>) | null;
}

/** A file of the remembered source, with its new content. Null removes it. */
interface Copy {
  readonly key: Copied;
  readonly path: string;
  readonly bytes: Uint8Array | null;
}

/** Compares the source of this command with the remembered one. */
export function compareSource({ environment, settings }: Context): SourceUpdate {
  // The environment of a container is its whole configuration, so a mirror that it no longer names must not stay.
  if (isInContainer()) return { isChange: false, save: null };
  const { root, registry, registryKind, offline, bundleHome } = settings;
  const saved = readRecord(environment, root);
  const isOwnBundle = offline === copyOf(root, 'offline');
  const record: SourceRecord = {
    registry: registry && mirrorOf(environment, registry),
    registryKind,
    offline: bundleHome ?? (isOwnBundle ? (saved.offline ?? offline) : offline),
  };
  const places: (readonly [Copied, string])[] = [
    ...(['ca', 'tokenFile', 'offline'] as const).map((key) => [key, copyOf(root, key)] as const),
    ...(bundleHome === undefined ? [] : [['offline', bundleHome] as const]),
  ];
  const copies = places.flatMap(([key, path]): readonly Copy[] => {
    const [given, { maxBytes }] = [settings[key], COPIES[key]];
    if (given === path) return [];
    // A pipe cannot be read a second time, so nothing of it is kept.
    const bytes = given !== null && isFile(environment, given) ? readInput(environment, given, maxBytes) : null;
    const kept = readOwn(environment, path, maxBytes);
    return (bytes === null || kept === null ? bytes === kept : bytesEqual(bytes, kept)) ? [] : [{ key, path, bytes }];
  });
  const isChange =
    record.registry !== saved.registry ||
    record.registryKind !== saved.registryKind ||
    (record.offline === null) !== (saved.offline === null) ||
    copies.some(({ key }) => key !== 'offline');
  const isSaved = !isChange && copies.length === 0 && record.offline === saved.offline;
  return { isChange, save: isSaved ? null : () => writeSource(environment, root, record, copies) };
}

async function writeSource(
  { fs }: InstallerEnvironment,
  root: string,
  record: SourceRecord,
  copies: readonly Copy[],
): Promise<void> {
  const folder = folderOf(root);
  const write = async (path: string, bytes: Uint8Array, mode: number): Promise<void> => {
    await makeFolders(fs, dirname(path));
    await replaceFiles(fs, dirname(path), new Map([[basename(path), bytes]]), mode);
  };
  try {
    // The old token goes first and the new one comes last, so that no crash pairs a token with another registry.
    const gone = copies.filter(
      ({ key, path, bytes }) => (bytes === null || key === 'tokenFile') && fs.stat(path) !== null,
    );
    for (const { path } of gone) fs.remove(path);
    if (gone.length > 0) await fs.sync([folder]);
    await write(`${folder}/${RECORD}`, shape.encode({ schemaVersion: 1, ...record }), 0o644);
    for (const { key, path, bytes } of copies) if (bytes !== null) await write(path, bytes, COPIES[key].mode);
  } catch (thrown) {
    throw writeError(thrown, `Saving the source in ${folder}`);
  }
}

/** Returns a function that tells whether a command has saved another source since. It is cheap enough to poll. */
export function watchSource({ environment: { fs }, settings: { root } }: Context): () => boolean {
  const paths = [`${folderOf(root)}/${RECORD}`, copyOf(root, 'ca'), copyOf(root, 'tokenFile')];
  const stamp = (): string => paths.map((path) => fs.stat(path)?.mtimeMs).join();
  const initial = stamp();
  return () => stamp() !== initial;
}

/** Returns null for the vendor's own registry, so that a host follows the vendor if a newer installer moves it. */
function mirrorOf({ anchor }: InstallerEnvironment, registry: string): string | null {
  const address = registry.replace(/\/+$/, '');
  return address === anchor?.registry.replace(/\/+$/, '') ? null : address;
}

/** A missing or damaged record stands for the vendor's registry. */
function readRecord(environment: InstallerEnvironment, root: string): SourceRecord {
  const bytes = readOwn(environment, `${folderOf(root)}/${RECORD}`, LIMITS.configBytes);
  return (bytes && shape.decode(bytes, isRecord)) ?? VENDOR;
}

function readOwn({ fs }: InstallerEnvironment, path: string, maxBytes: number): Uint8Array | null {
  try {
    return fs.readFile(path, maxBytes);
  } catch (thrown) {
    if (isFileFailure(thrown)) return null;
    throw thrown;
  }
}

/** Whether a path leads to a regular file that this process can see. */
function isFile({ fs, realPath = (path) => path }: InstallerEnvironment, path: string): boolean {
  try {
    return fs.stat(realPath(path))?.kind === 'file';
  } catch (thrown) {
    if (isFileFailure(thrown)) return false;
    throw thrown;
  }
}
