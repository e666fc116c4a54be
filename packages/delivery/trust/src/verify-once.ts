/** @file Remembers which signatures this process has verified. One command reads the same signed files many times. */
import { sha512Hex, toUtf8 } from '@hypersync/base';

const MAX_ENTRIES = 4096;

const verified = new Set<string>();

/**
 * Runs a signature check unless it has already passed with the same inputs. A failure is not remembered.
 * @param inputs Everything that the result depends on: the kind of check, the keys, and the digest of the signed file.
 * Rules that can change, such as expiry and revocation, must be checked outside of `verify`.
 */
export function verifyOnce(inputs: readonly string[], verify: () => void): void {
  const id = sha512Hex(toUtf8(JSON.stringify(inputs)));
  if (verified.has(id)) return;
  verify();
  if (verified.size >= MAX_ENTRIES) verified.clear();
  verified.add(id);
}
