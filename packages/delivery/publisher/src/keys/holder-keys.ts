import { createPublicKey } from 'node:crypto';
import { codes, decodeUserText, HyperSyncError, LIMITS, readUserFile } from '@hypersync/base';
import { deferralOf, isOfflineRole } from '../ceremony/deferral.ts';
import type { KeyRecord, KeyRole } from '../keyring.ts';
import type { Workspace } from '../workspace.ts';

/**
 * Reads the public keys that holders have handed over for a rotation, each as a base64 SubjectPublicKeyInfo.
 * @throws HS-1717 unless there are none, or as many new and distinct Ed25519 keys as are replaced.
 */
export function readHolderKeys(
  workspace: Workspace,
  { role, publicKeys = [] }: { readonly role: KeyRole; readonly publicKeys?: readonly string[] | undefined },
  records: readonly KeyRecord[],
  replaced: number,
): readonly string[] {
  if (publicKeys.length === 0) return [];
  if (!isOfflineRole(role) || deferralOf(workspace) === undefined)
    throw refusal('--public-key needs a ceremony, and the role root or targets.');
  if (publicKeys.length !== replaced)
    throw refusal(`The number of public keys must be ${replaced}, one for each replaced key.`);
  // One key that is listed twice would meet a threshold alone.
  const known = new Set(records.map(({ spki }) => spki));
  return publicKeys.map((path) => {
    const spki = readPublicKey(path);
    if (known.has(spki)) throw refusal(`The key in ${path} has been used before.`);
    known.add(spki);
    return spki;
  });
}

function readPublicKey(path: string): string {
  try {
    const pem = decodeUserText(readUserFile(path, LIMITS.keyFileBytes), path);
    const key = createPublicKey(/-----BEGIN PUBLIC KEY-----[^-]+-----END PUBLIC KEY-----/.exec(pem)?.[0] ?? '');
    if (key.asymmetricKeyType === 'ed25519') return key.export({ format: 'der', type: 'spki' }).toString('base64');
  } catch (cause) {
    throw refusal(`${path} cannot be read as a public key in PEM format.`, cause);
  }
  throw refusal(`${path} is not an Ed25519 key.`);
}

function refusal(message: string, cause?: unknown): HyperSyncError {
  const hint = 'See hyper-publish keys ceremony keygen --help, and hyper-publish keys ceremony start --help.';
  return new HyperSyncError(codes.keyNotRotatable, message, { cause, hint });
}
