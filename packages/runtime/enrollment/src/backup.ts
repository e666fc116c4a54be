/** @file The backup of an issuer: its files in one JSON document. It contains the key of the CA. */
import { createPrivateKey, hash, X509Certificate } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { codes, HyperSyncError, LIMITS, readUserText } from '@hypersync/base';
import { anyText, decode, list, oneOf, record, text } from '@hypersync/base/shape';
import { certificatesIn } from '@hypersync/network/issuing';
import { writeOwned } from './files.ts';
import type { IssuerFolder } from './folder.ts';
import { listOtherRecords, listIssued, recordKey } from './issued.ts';

interface SavedFile {
  readonly name: string;
  readonly content: string;
}

/** The verified content of a backup. */
export interface IssuerBackup {
  readonly files: readonly SavedFile[];
  /** The issuer's CA, followed by those that it replaces. */
  readonly authorities: readonly X509Certificate[];
}

const FORMAT = 'hypersync-issuer-1';

/**
 * Whether a file belongs in a backup. Invitations do not, because they may have been used or revoked by the time of the
 * restore.
 */
const isSaved = (name: unknown): name is string =>
  typeof name === 'string' &&
  /^((previous-)?ca\.(crt|key)|(issuer|state|(issued|other|host)-[\w.-]+)\.json)$/.test(name);

const DOCUMENT = record<{ format: typeof FORMAT; files: readonly SavedFile[]; sha256: string }>({
  format: oneOf(FORMAT),
  files: list(record<SavedFile>({ name: isSaved, content: anyText })),
  sha256: text,
});

const checksumOf = (files: readonly SavedFile[]): string =>
  hash('sha256', JSON.stringify(files.map(({ name, content }) => [name, content])));

/** Returns the text of a backup of the issuer's directory. */
export function backupOf(folder: IssuerFolder): string {
  const names = readdirSync(folder.path).filter(isSaved);
  const files = names.map((name) => ({
    name,
    content: readUserText(folder.file(name), LIMITS.enrollmentMessageBytes),
  }));
  return `${JSON.stringify({ format: FORMAT, files, sha256: checksumOf(files) }, null, 2)}\n`;
}

/**
 * Reads and verifies a backup.
 * @throws HS-1004 unless the file is a whole backup.
 */
export function readBackup(path: string): IssuerBackup {
  const { issuerBackupBytes } = LIMITS;
  const { files = [], sha256 } =
    decode(Buffer.from(readUserText(path, issuerBackupBytes)), DOCUMENT, issuerBackupBytes) ?? {};
  const read = (file: string): string => files.find(({ name }) => name === file)?.content ?? '';
  const isWhole =
    sha256 === checksumOf(files) &&
    ['ca.crt', 'ca.key', 'issuer.json', 'state.json'].every((name) => read(name) !== '');
  if (isWhole && new X509Certificate(read('ca.crt')).checkPrivateKey(createPrivateKey(read('ca.key'))))
    return { files, authorities: certificatesIn(read('ca.crt') + read('previous-ca.crt')) };
  throw new HyperSyncError(codes.fileUnreadable, `${path} is not the backup of an issuer, or it is damaged.`, {
    hint: 'Use a file from hypersync issuer backup. Without one, run sudo hypersync issuer start --new-ca on a member.',
  });
}

/**
 * Replaces the content of the directory. The directory's own key records are merged back in, because they may be newer.
 */
export function restoreBackup(folder: IssuerFolder, { files }: IssuerBackup): void {
  const kept = readableRecords(folder);
  folder.clear();
  const isLast = ({ name }: SavedFile): number => Number(name === 'issuer.json');
  for (const { name, content } of files.toSorted((a, b) => isLast(a) - isLast(b)))
    writeOwned(folder.file(name), content, 0o600);
  for (const key of kept) recordKey(folder, key);
}

/** Returns the directory's key records, or none if one is damaged, since that may be the reason for the restore. */
function readableRecords(folder: IssuerFolder): ReturnType<typeof listIssued> {
  try {
    return [...listIssued(folder), ...listOtherRecords(folder)];
  } catch (thrown) {
    if (thrown instanceof HyperSyncError && thrown.code === codes.fileUnreadable) return [];
    throw thrown;
  }
}
