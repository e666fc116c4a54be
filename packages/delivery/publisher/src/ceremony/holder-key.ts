/** @file The key of a holder who has no workspace: an encrypted file, or a key in a token. */
import { createPublicKey } from 'node:crypto';
import { codes, HyperSyncError, toUtf8 } from '@hypersync/base';
import { pathExists } from '@hypersync/base/platform';
import type { Secret } from '@hypersync/registry-client';
import { writeDurably } from '../durable-files.ts';
import { checkPassphrase } from '../keyring.ts';
import { generateInToken } from '../keys/token-keys.ts';
import { encryptPrivateKey, makePrivateKey } from '../signer.ts';
import { tufKey } from '../tree/tuf-author.ts';
import type { OfflineRole } from './deferral.ts';

/** The files of a new key. `privateKeyFile` is null if the private key is in a token. */
export interface HolderKey {
  /** The TUF key ID, by which `keys ceremony sign` shows the key. */
  readonly keyId: string;
  readonly publicKeyFile: string;
  readonly privateKeyFile: string | null;
}

/** Creates a root or targets key in `<name>.pem` or in a token, and writes its public half to `<name>.pub`. */
export function makeHolderKey(
  name: string,
  place: { token: string; role: OfflineRole } | { passphrase: Secret },
): HolderKey {
  const [publicKeyFile, privateKeyFile] = [`${name}.pub`, `${name}.pem`];
  for (const path of [publicKeyFile, privateKeyFile]) refuseOverwrite(path);
  let key;
  if ('token' in place) {
    const { spki } = generateInToken(place.token, 'hypersync-ceremony', { role: place.role, algorithm: 'ed25519' });
    key = createPublicKey({ key: Buffer.from(spki, 'base64'), format: 'der', type: 'spki' });
  } else {
    checkPassphrase(place.passphrase);
    const privateKey = makePrivateKey('ed25519');
    writeDurably(privateKeyFile, toUtf8(encryptPrivateKey(privateKey, place.passphrase)), 0o600);
    key = createPublicKey(privateKey);
  }
  writeDurably(publicKeyFile, toUtf8(key.export({ format: 'pem', type: 'spki' })));
  const keyId = tufKey(key.export({ format: 'der', type: 'spki' })).keyID;
  return { keyId, publicKeyFile, privateKeyFile: 'token' in place ? null : privateKeyFile };
}

/** Throws HS-1730 if the path exists. */
export function refuseOverwrite(path: string): void {
  if (pathExists(path)) throw new HyperSyncError(codes.outputExists, `${path} already exists, so nothing was written.`);
}
