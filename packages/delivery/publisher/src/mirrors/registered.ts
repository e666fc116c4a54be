/** @file The mirrors that a workspace records, and their credentials. */
import { mkdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { bytesEqual, codes, HyperSyncError, LIMITS, parseJson, toUtf8 } from '@hypersync/base';
import { anyText, flag, list, nullable, oneOf, record } from '@hypersync/base/shape';
import { TIERS, type TierId } from '@hypersync/manifest';
import { diskError, readBounded, writeDurably } from '../durable-files.ts';
import type { Workspace } from '../workspace.ts';

/** A standard npm registry that holds one tier. */
export interface Mirror {
  readonly name: string;
  /** The registry's URL, followed by `/@scope` if it demands one. */
  readonly address: string;
  /** The highest tier that it gets. With `all`, it also gets the stable versions that are in no recent release. */
  readonly tier: TierId | 'all';
  /** The vendor's consent to paid packages in a registry that can be read without a credential. */
  readonly allowAnonymous: boolean;
}

/** How the publisher authenticates to a mirror: with a token, with what a command prints, or not at all. */
export interface MirrorLogin {
  readonly token: string | null;
  readonly command: string | null;
}

export const MIRRORS_FILE = 'mirrors.json';
const MAX_MIRRORS = 64;

/** Whether a text can name a mirror. The name is also that of a file. */
export function isMirrorName(name: unknown): name is string {
  return typeof name === 'string' && /^[a-z0-9][a-z0-9._-]{0,63}$/.test(name);
}

const isMirrorList = record<{ mirrors: readonly Mirror[] }>({
  mirrors: list(
    record<Mirror>({ name: isMirrorName, address: anyText, tier: oneOf(...TIERS, 'all'), allowAnonymous: flag }),
  ),
});

const isStoredLogin = record<MirrorLogin & { address: string }>({
  address: anyText,
  token: nullable(anyText),
  command: nullable(anyText),
});

/**
 * Lists the registered mirrors.
 * @throws HS-1766 if the list is damaged.
 */
export function readMirrors({ directory }: Workspace): readonly Mirror[] {
  const path = join(directory, MIRRORS_FILE);
  const bytes = readBounded(path, LIMITS.configBytes);
  if (bytes === null) return [];
  const value: unknown = parseJson(bytes, { maxBytes: LIMITS.configBytes, maxDepth: 4, source: path });
  if (isMirrorList(value)) return value.mirrors;
  throw new HyperSyncError(codes.mirrorRefused, `${path} is damaged: a field is missing or malformed.`, {
    hint: 'Restore the file from Git or from a backup, or delete it and add the mirrors again.',
  });
}

/**
 * Looks up a mirror.
 * @throws HS-1766 if none has the name.
 */
export function requireMirror(workspace: Workspace, name: string): Mirror {
  const mirrors = readMirrors(workspace);
  const found = mirrors.find((mirror) => mirror.name === name);
  if (found !== undefined) return found;
  throw new HyperSyncError(codes.mirrorRefused, `There is no mirror ${JSON.stringify(name.slice(0, 64))}.`, {
    hint: `The mirrors are: ${mirrors.map((mirror) => mirror.name).join(', ') || 'none'}.`,
  });
}

/**
 * Records a mirror, or replaces the one with its name.
 * @throws HS-1766 if there are too many.
 */
export function saveMirror(workspace: Workspace, mirror: Mirror, login: MirrorLogin): void {
  const others = readMirrors(workspace).filter(({ name }) => name !== mirror.name);
  if (others.length >= MAX_MIRRORS) {
    throw new HyperSyncError(codes.mirrorRefused, `There are already ${MAX_MIRRORS} mirrors, which is the limit.`, {
      hint: 'Remove one with hyper-publish mirror remove.',
    });
  }
  const path = loginPath(workspace, mirror);
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  } catch (cause) {
    throw diskError(path, cause);
  }
  writeJson(path, { address: mirror.address, ...login }, 0o600);
  writeMirrors(workspace, [...others, mirror]);
}

/** Deletes a mirror's record and credential. The registry keeps its packages. */
export function forgetMirror(workspace: Workspace, mirror: Mirror): void {
  writeMirrors(
    workspace,
    readMirrors(workspace).filter(({ name }) => name !== mirror.name),
  );
  rmSync(loginPath(workspace, mirror), { force: true });
}

/**
 * Returns a mirror's credential, or null if `keys/` has none for its address. A commit to the list of mirrors can
 * therefore neither run a command nor send a token or a package to another host.
 */
export function readLogin(workspace: Workspace, mirror: Mirror): MirrorLogin | null {
  const path = loginPath(workspace, mirror);
  const bytes = readBounded(path, LIMITS.configBytes);
  let value: unknown;
  try {
    value = bytes && parseJson(bytes, { maxBytes: LIMITS.configBytes, maxDepth: 2, source: path });
  } catch {
    // The parser's message could quote the token, and the remedy is the same as for a missing file.
    return null;
  }
  return isStoredLogin(value) && value.address === mirror.address
    ? { token: value.token, command: value.command }
    : null;
}

function loginPath({ paths }: Workspace, { name }: Mirror): string {
  return join(paths.keys, 'mirrors', `${name}.json`);
}

function writeMirrors({ directory }: Workspace, mirrors: readonly Mirror[]): void {
  const sorted = mirrors.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  writeJson(join(directory, MIRRORS_FILE), { schemaVersion: 1, kind: 'mirrors', mirrors: sorted }, 0o644);
}

function writeJson(path: string, value: object, mode: number): void {
  const bytes = toUtf8(`${JSON.stringify(value, null, 2)}\n`);
  const present = readBounded(path, LIMITS.configBytes);
  if (present === null || !bytesEqual(present, bytes)) writeDurably(path, bytes, mode);
}
