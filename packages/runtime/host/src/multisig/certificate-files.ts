import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { toUtf8 } from '@hypersync/base';
import { createAtomically, nodeLogFiles, storageError } from '@hypersync/storage';
import type { MemberKeys, MultiSignatureCertificate, Statement } from './certificate.ts';

/** Checkpoints are frequent, so only the latest certificates of them are kept. Those of epochs are all kept. */
const CHECKPOINTS_KEPT = 16;

/** Returns the name of the file that holds the certificate of a statement. */
export function fileNameOf(statement: Statement): string {
  const { type, epoch } = statement;
  return type === 'epoch' ? `epoch-${epoch}.json` : `checkpoint-${epoch}-${statement.index}.json`;
}

/** Returns a member's line in a members file. */
export const memberLine = (id: string, key: Uint8Array): string => `${id} ${Buffer.from(key).toString('base64')}`;

/** Stores the members file with which the certificate of an epoch verifies. */
export async function saveMembers(
  directory: string,
  { statement, members }: MultiSignatureCertificate,
  keys: MemberKeys,
): Promise<void> {
  const lines = members.map(({ id }) => `${memberLine(id, keys.get(id)!)}\n`);
  await saveFile(directory, `members-${statement.epoch}.txt`, toUtf8(lines.join('')));
}

/** Stores a file durably, and returns its path. */
export async function saveFile(directory: string, name: string, bytes: Uint8Array): Promise<string> {
  const path = join(directory, name);
  try {
    await nodeLogFiles.makeFolder(directory);
    await createAtomically(nodeLogFiles, path, (file) => file.write(bytes, 0));
    return path;
  } catch (thrown) {
    throw storageError(thrown, `Cannot write ${path}`);
  }
}

/**
 * Stores a certificate durably, and returns its path.
 *
 * @throws HS-2027 on an I/O error.
 */
export async function saveCertificate(directory: string, certificate: MultiSignatureCertificate): Promise<string> {
  const bytes = toUtf8(`${JSON.stringify(certificate, null, 2)}\n`);
  const path = await saveFile(directory, fileNameOf(certificate.statement), bytes);
  try {
    const checkpoints = (await readdir(directory)).filter((name) => name.startsWith('checkpoint-'));
    checkpoints.sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
    for (const name of checkpoints.slice(0, -CHECKPOINTS_KEPT)) await rm(join(directory, name));
    return path;
  } catch (thrown) {
    throw storageError(thrown, `Cannot write ${path}`);
  }
}
