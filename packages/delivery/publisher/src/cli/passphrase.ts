import { codes, decodeUserText, HyperSyncError, LIMITS, readUserFile } from '@hypersync/base';
import { secretOf, type Secret } from '@hypersync/registry-client';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { decryptPrivateKey } from '../signer.ts';
import { checkSecretPath } from './secret-path.ts';

/** The flags that say where the passphrase comes from, and which workspace it opens. */
export interface PassphraseFlags {
  readonly workspace: string;
  readonly passphraseFile?: string;
  readonly passphraseStdin?: boolean;
}

/** Reads the first non-blank line of the given source, keeping its spaces. Returns null if no source was given. */
export async function readPassphrase(
  stdin: AsyncIterable<Uint8Array | string>,
  { workspace, passphraseFile, passphraseStdin = false }: PassphraseFlags,
): Promise<Secret | null> {
  if (passphraseFile !== undefined && passphraseStdin) {
    throw new HyperSyncError(codes.invalidUsage, '--passphrase-file and --passphrase-stdin cannot be used together.');
  }
  if (passphraseFile === undefined && !passphraseStdin) return null;
  const bytes = passphraseFile === undefined ? await readLine(stdin) : readPassphraseFile(passphraseFile);
  // Release 0.1.0 took the first line as it was, so a byte-order mark or UTF-16 may be part of a workspace's
  // passphrase.
  const [undecoded = ''] = Buffer.from(bytes).toString('utf8').split(/\r?\n/, 1);
  if (/^\s*$|[\0\r\uFEFF\uFFFD]/.test(undecoded) && opensKeys(workspace, secretOf(undecoded)))
    return secretOf(undecoded);
  const source = passphraseFile ?? 'standard input';
  const line = decodeUserText(bytes, source)
    .split('\n')
    .find((one) => one.trim() !== '');
  if (line === undefined) throw new HyperSyncError(codes.passphraseRequired, `The passphrase in ${source} is empty.`);
  return secretOf(line);
}

function readPassphraseFile(path: string): Uint8Array {
  checkSecretPath('--passphrase-file', path, codes.passphraseRequired);
  try {
    return readUserFile(path, LIMITS.licenseBytes);
  } catch (thrown) {
    throw new HyperSyncError(codes.passphraseRequired, `The passphrase file ${(thrown as Error).message}`);
  }
}

/** Reads up to the end of the first non-blank line. */
export async function readLine(stdin: AsyncIterable<Uint8Array | string>): Promise<Uint8Array> {
  let bytes = Buffer.alloc(0);
  for await (const chunk of stdin) {
    bytes = Buffer.concat([bytes, Buffer.from(chunk)]);
    if (/\S.*\r?\n/.test(bytes.toString('latin1')) || bytes.length > LIMITS.licenseBytes) break;
  }
  return bytes;
}

function opensKeys(workspace: string, passphrase: Secret): boolean {
  const [key] = globSync('keys/*.pem', { cwd: workspace });
  if (key === undefined) return false;
  try {
    decryptPrivateKey(readFileSync(join(workspace, key)), passphrase);
    return true;
  } catch {
    // This only probes for the passphrase of release 0.1.0. An unreadable key is reported when a command signs with it.
    return false;
  }
}
