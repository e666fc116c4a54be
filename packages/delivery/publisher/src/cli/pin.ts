import { codes, HyperSyncError } from '@hypersync/base';
import { secretOf, type Secret } from '@hypersync/registry-client';
import { parsePin, readPinFile } from '../keys/token-pin.ts';
import type { PublisherEnvironment } from './console.ts';
import { readLine } from './passphrase.ts';
import { checkSecretPath } from './secret-path.ts';

/** Reads the PIN of a PKCS#11 token from the flags or the environment. Returns null if none was given. */
export async function readPin(
  { stdin, env }: PublisherEnvironment,
  flags: { readonly pinFile?: string; readonly pinStdin?: boolean; readonly passphraseStdin?: boolean },
): Promise<Secret | null> {
  if (flags.pinStdin === true) {
    if (flags.pinFile !== undefined || flags.passphraseStdin === true)
      throw new HyperSyncError(codes.invalidUsage, '--pin-stdin cannot be used with --pin-file or --passphrase-stdin.');
    return parsePin(await readLine(stdin), 'standard input');
  }
  if (flags.pinFile !== undefined) {
    checkSecretPath('--pin-file', flags.pinFile, codes.tokenUnusable);
    return readPinFile(flags.pinFile);
  }
  const pin = env['HYPERSYNC_PKCS11_PIN'];
  if (pin) return secretOf(pin);
  const file = env['HYPERSYNC_PKCS11_PIN_FILE'];
  if (!file) return null;
  checkSecretPath('HYPERSYNC_PKCS11_PIN_FILE', file, codes.tokenUnusable);
  return readPinFile(file);
}
