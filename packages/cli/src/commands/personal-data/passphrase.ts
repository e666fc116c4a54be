import { decodeUserText, isHyperSyncError, LIMITS, readUserText } from '@hypersync/base';
import { absolute, usageError, type Context } from '../../context.ts';
import { allOf } from '../../remote/read-stream.ts';

const VARIABLE = 'HYPERSYNC_KEY_BACKUP_PASSPHRASE';
const MIN_LENGTH = 12;

export interface PassphraseFlags {
  readonly passphraseFile?: string;
  readonly passphraseStdin?: boolean;
}

/**
 * Returns the first line that is not blank from the file or standard input, or else from the environment.
 *
 * @throws HS-1002 if there is none.
 */
export async function readPassphrase(context: Context, flags: PassphraseFlags): Promise<string> {
  const text = await readSource(context, flags);
  const passphrase = text.split('\n').find((line) => line.trim() !== '');
  if (passphrase === undefined) throw usageError('The passphrase is empty.');
  return passphrase;
}

/** @throws HS-1002 if the passphrase is too short to protect a backup. */
export function checkStrength(passphrase: string): void {
  if (passphrase.length >= MIN_LENGTH) return;
  const hint = 'Create one with: openssl rand -base64 24 > passphrase';
  throw usageError(`The passphrase must have at least ${MIN_LENGTH} characters.`, hint);
}

async function readSource({ environment }: Context, flags: PassphraseFlags): Promise<string> {
  const { passphraseFile, passphraseStdin = passphraseFile === '-' } = flags;
  if (passphraseStdin && passphraseFile !== undefined && passphraseFile !== '-')
    throw usageError('Give either --passphrase-file or --passphrase-stdin.');
  if (passphraseStdin)
    return decodeUserText(await allOf(environment.stdin(), LIMITS.keyFileBytes, 'Standard input'), 'Standard input');
  if (passphraseFile !== undefined) return readFile(absolute(environment, passphraseFile));
  const text = environment.env[VARIABLE];
  if (text !== undefined) return text;
  throw usageError(
    'A key backup needs a passphrase.',
    `Pass --passphrase-file or --passphrase-stdin, or set ${VARIABLE}.`,
  );
}

/** The error leaves the path out, because it may be the passphrase itself, passed by mistake. */
function readFile(path: string): string {
  try {
    return readUserText(path, LIMITS.keyFileBytes);
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    throw usageError(thrown.message.replace(path, 'The file of --passphrase-file'));
  }
}
