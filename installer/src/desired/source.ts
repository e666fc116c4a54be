/**
 * @file The source that an installation remembers, in `<root>/source`. The CA, the token and the bundle are copied
 * there, because the updater runs as a service that cannot see a home directory. The place of the token and
 * the bundle is remembered too, because another program may put a newer one there.
 */
import { basename, dirname } from 'node:path';
import { bytesEqual, codes, HyperSyncError, LIMITS } from '@hypersync/base';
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

/** The contents of `token.json`. It is private, unlike `source.json`, because a command may contain a secret. */
interface TokenRecord {
  readonly file: string | null;
  readonly command: string | null;
}

const NO_TOKEN: TokenRecord = { file: null, command: null };
const isTokenRecord = shape.record<TokenRecord>({
  file: shape.nullable(shape.anyText),
  command: shape.nullable(shape.anyText),
});

const COPIES = {
  ca: { name: 'ca.crt', maxBytes: LIMITS.certificateBundleBytes, mode: 0o644 },
  tokenFile: { name: 'token', maxBytes: LIMITS.keyFileBytes, mode: 0o600 },
  tokenRecord: { name: 'token.json', maxBytes: LIMITS.configBytes, mode: 0o600 },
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
    ...(named.tokenFile === null && named.tokenCommand === null && rememberedToken(environment, root)),
    offline: named.offline ?? (usesBundle && named.registry === null ? bundle : null),
  };
}

function rememberedToken(environment: InstallerEnvironment, root: string): Pick<Source, 'tokenFile' | 'tokenCommand'> {
  const { file, command } = readTokenRecord(environment, root);
  if (command !== null) return { tokenFile: null, tokenCommand: { text: command, file: copyOf(root, 'tokenRecord') } };
  const copy = copyOf(root, 'tokenFile');
  return { tokenFile: file ?? (isFile(environment, copy) ? copy : null), tokenCommand: null };
}

/** Returns the file to read the token from now. The copy stands in while a remembered file is missing or hidden. */
export function currentTokenFile({ environment, settings: { root, named, tokenFile } }: Context): string | null {
  if (tokenFile === null || named.tokenFile !== null) return tokenFile;
  const { fs, isProtected = () => true, realPath = (path) => path } = environment;
  // Anybody can create a file of that name in a directory such as /tmp, once the operator's is gone.
  const isForeign = (): boolean =>
    (fs.stat(realPath(dirname(tokenFile)))!.mode & 0o002) !== 0 && !isProtected(tokenFile);
  const size = isFile(environment, tokenFile) && !isForeign() ? fs.stat(realPath(tokenFile))?.size : 0;
  return size ? tokenFile : copyOf(root, 'tokenFile');
}

/**
 * Returns the token command, or null if there is none.
 * @throws HS-1007 if another user could have written it, who would otherwise run a program as this one.
 */
export function trustedTokenCommand({ environment, settings: { tokenCommand } }: Context): string | null {
  if (tokenCommand === null) return null;
  const { text, file } = tokenCommand;
  if (file === null || environment.isProtected?.(file) !== false) return text;
  throw new HyperSyncError(
    codes.invalidConfiguration,
    `${file} names a token command, but another user can change it.`,
    {
      hint: 'Give the file and its directory to root, and let nobody else write to them. Or pass --token-command.',
      details: { path: file },
    },
  );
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
export function compareSource(context: Context): SourceUpdate {
  const { environment, settings } = context;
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
  const tokenFile = currentTokenFile(context);
  const copied = (key: Copied, given: string | null, path = copyOf(root, key)): readonly Copy[] => {
    if (given === path) return [];
    // A pipe cannot be read a second time, so nothing of it is kept.
    const isKept = given !== null && isFile(environment, given);
    return ifChanged(environment, {
      key,
      path,
      bytes: isKept ? readInput(environment, given, COPIES[key].maxBytes) : null,
    });
  };
  const token = tokenRecordOf(context);
  const tokenBytes = (token.file ?? token.command) === null ? null : shape.encode({ schemaVersion: 1, ...token });
  const [ca, tokenCopy] = [copied('ca', settings.ca), copied('tokenFile', tokenFile)];
  const copies = [
    ...ca,
    ...tokenCopy,
    ...ifChanged(environment, { key: 'tokenRecord', path: copyOf(root, 'tokenRecord'), bytes: tokenBytes }),
    ...copied('offline', offline),
    ...(bundleHome === undefined ? [] : copied('offline', offline, bundleHome)),
  ];
  const isOtherRegistry = record.registry !== saved.registry;
  const isChange =
    isOtherRegistry ||
    record.registryKind !== saved.registryKind ||
    (record.offline === null) !== (saved.offline === null) ||
    ca.length > 0 ||
    // A token that was refreshed in its remembered place is the same source.
    (tokenCopy.length > 0 && settings.named.tokenFile !== null) ||
    token.command !== readTokenRecord(environment, root).command;
  const isSaved = !isChange && copies.length === 0 && record.offline === saved.offline;
  return { isChange, save: isSaved ? null : () => writeSource(environment, root, { record, copies, isOtherRegistry }) };
}

function ifChanged(environment: InstallerEnvironment, copy: Copy): readonly Copy[] {
  const { key, path, bytes } = copy;
  const kept = readOwn(environment, path, COPIES[key].maxBytes);
  return (bytes === null || kept === null ? bytes === kept : bytesEqual(bytes, kept)) ? [] : [copy];
}

function tokenRecordOf(context: Context): TokenRecord {
  const { root, named, tokenFile } = context.settings;
  // These paths lead to another file in each process.
  const isLasting = (path: string): boolean =>
    isFile(context.environment, path) && !/^\/(dev\/(stdin|fd\/)|proc\/)/.test(path);
  const isKept = tokenFile !== copyOf(root, 'tokenFile') && (named.tokenFile === null || isLasting(named.tokenFile));
  return { file: isKept ? tokenFile : null, command: trustedTokenCommand(context) };
}

async function writeSource(
  environment: InstallerEnvironment,
  root: string,
  { record, copies, isOtherRegistry }: { record: SourceRecord; copies: readonly Copy[]; isOtherRegistry: boolean },
): Promise<void> {
  const { fs } = environment;
  const folder = folderOf(root);
  const write = async (path: string, bytes: Uint8Array, mode: number): Promise<void> => {
    await makeFolders(fs, dirname(path));
    await replaceFiles(fs, dirname(path), new Map([[basename(path), bytes]]), mode);
  };
  try {
    // The old token goes first and the new one comes last, so that no crash pairs a token with another registry.
    const gone = copies.filter(
      ({ key, path, bytes }) =>
        (bytes === null || (isOtherRegistry && (key === 'tokenFile' || key === 'tokenRecord'))) &&
        fs.stat(path) !== null,
    );
    for (const { path } of gone) fs.remove(path);
    if (gone.length > 0) await fs.sync([folder]);
    // Writing the same record again would make the updater restart for each refreshed token.
    const [recordPath, encoded] = [`${folder}/${RECORD}`, shape.encode({ schemaVersion: 1, ...record })];
    const kept = readOwn(environment, recordPath, LIMITS.configBytes);
    if (kept === null || !bytesEqual(kept, encoded)) await write(recordPath, encoded, 0o644);
    for (const { key, path, bytes } of copies) if (bytes !== null) await write(path, bytes, COPIES[key].mode);
  } catch (thrown) {
    throw writeError(thrown, `Saving the source in ${folder}`);
  }
}

/** Returns a function that tells whether a command has saved another source since. It is cheap enough to poll. */
export function watchSource({ environment: { fs }, settings: { root } }: Context): () => boolean {
  const paths = [`${folderOf(root)}/${RECORD}`, copyOf(root, 'ca'), copyOf(root, 'tokenRecord')];
  // The copy of the token is read for each request, so only its presence matters.
  const hasToken = (): boolean => fs.stat(copyOf(root, 'tokenFile')) !== null;
  const stamp = (): string => [...paths.map((path) => fs.stat(path)?.mtimeMs), hasToken()].join();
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

function readTokenRecord(environment: InstallerEnvironment, root: string): TokenRecord {
  const bytes = readOwn(environment, copyOf(root, 'tokenRecord'), LIMITS.configBytes);
  return (bytes && shape.decode(bytes, isTokenRecord)) ?? NO_TOKEN;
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
