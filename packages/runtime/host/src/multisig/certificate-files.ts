import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { toUtf8 } from '@hypersync/base';
import { createAtomically, nodeLogFiles, storageError } from '@hypersync/storage';
import type { MultiSignatureCertificate, Statement } from './certificate.ts';

/** Checkpoints are frequent, so only the latest certificates of them are kept. Those of epochs are all kept. */
const CHECKPOINTS_KEPT = 16;

export function fileNameOf(statement: Statement): string {
  const { type, epoch } = statement;
  return type === 'epoch' ? `epoch-${epoch}.json` : `checkpoint-${epoch}-${statement.index}.json`;
}

/**
 * Stores a certificate durably, and returns its path.
 *
 * @throws HS-2027 on an I/O error.
 */
export async function saveCertificate(directory: string, certificate: MultiSignatureCertificate): Promise<string> {
  const path = join(directory, fileNameOf(certificate.statement));
  try {
    await nodeLogFiles.makeFolder(directory);
    const bytes = toUtf8(`${JSON.stringify(certificate, null, 2)}\n`);
    await createAtomically(nodeLogFiles, path, (file) => file.write(bytes, 0));
    const checkpoints = (await readdir(directory)).filter((name) => name.startsWith('checkpoint-'));
    checkpoints.sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
    for (const name of checkpoints.slice(0, -CHECKPOINTS_KEPT)) await rm(join(directory, name));
    return path;
  } catch (thrown) {
    throw storageError(thrown, `Cannot write ${path}`);
  }
}
