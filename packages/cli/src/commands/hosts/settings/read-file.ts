/** @file Reads files as root, without giving the node's user a way to others' files. */
import {
  closeSync,
  constants,
  fstatSync,
  lstatSync,
  openSync,
  readlinkSync,
  readSync,
  statSync,
  type Stats,
} from 'node:fs';
import { dirname, resolve } from 'node:path';
import { codes, decodeUserText, HyperSyncError, LIMITS } from '@hypersync/base';
import type { HostNode } from '../host-node.ts';

/** Captures one part of the settings. If that fails or the part is too large, it records a gap and returns null. */
export type Attempt = <T>(what: string, capture: () => T) => T | null;

const MAX_LINKS = 16;

const refusal = (path: string, why: string): HyperSyncError =>
  new HyperSyncError(codes.fileUnreadable, `${path} ${why}.`);

/** Reads a file that the node's configuration names, provided that the node may read it too. */
export function readNodeFile(node: HostNode, name: string): string {
  const { gid: group } = statSync(node.folder);
  const user = statSync(node.dataDir, { throwIfNoEntry: false })?.uid;
  return readPlainFile(
    resolve(node.folder, name),
    ({ uid, gid, mode }) => uid === user || (mode & (gid === group ? 0o040 : 0o004)) !== 0,
  );
}

/** Reads a file that no other user has written. */
export const readOwnFile = (path: string): string => readPlainFile(path, ({ uid }) => uid === process.geteuid!());

function readPlainFile(path: string, isAllowed: (file: Stats) => boolean): string {
  refuseForeignLinks(path, MAX_LINKS);
  // Opening a named pipe would block.
  const handle = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    const file = fstatSync(handle);
    if (!file.isFile() || !isAllowed(file)) throw refusal(path, 'has an unexpected type, owner or mode');
    if (file.size > LIMITS.configBytes) throw refusal(path, `is larger than ${LIMITS.configBytes} bytes`);
    const bytes = new Uint8Array(file.size);
    return decodeUserText(bytes.subarray(0, readSync(handle, bytes)), path);
  } finally {
    closeSync(handle);
  }
}

function refuseForeignLinks(path: string, linksLeft: number): void {
  for (let part = path; part !== '/'; part = dirname(part)) {
    const found = lstatSync(part);
    if (!found.isSymbolicLink()) continue;
    if (found.uid !== 0 || linksLeft === 0) throw refusal(part, 'is a link that root does not follow');
    refuseForeignLinks(resolve(dirname(part), readlinkSync(part)), linksLeft - 1);
  }
}
