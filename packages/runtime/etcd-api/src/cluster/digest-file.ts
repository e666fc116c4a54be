/** @file Small JSON files that start with the SHA-256 of their content, in hex. */
import { readFileSync } from 'node:fs';
import { sha256Hex } from '@hypersync/base';

const DIGEST_LENGTH = 64;

/** Returns the bytes of a file with this content. */
export function withDigest(content: Uint8Array): Uint8Array {
  return Buffer.concat([Buffer.from(sha256Hex(content)), content]);
}

/** Returns the content of a file, or null if it is damaged or cannot be read. */
export function readVerified(file: string, onError: (thrown: unknown) => void): Uint8Array | null {
  try {
    const bytes = readFileSync(file);
    const content = bytes.subarray(DIGEST_LENGTH);
    return bytes.toString('latin1', 0, DIGEST_LENGTH) === sha256Hex(content) ? content : null;
  } catch (thrown) {
    onError(thrown);
    return null;
  }
}
