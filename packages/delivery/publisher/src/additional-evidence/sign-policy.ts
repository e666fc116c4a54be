/** @file Signs `evidence.json` with the `root-ml-dsa` keys. */
import { isDeepStrictEqual } from 'node:util';
import { canonicalJsonBytes, codes, HyperSyncError, type JsonValue } from '@hypersync/base';
import { anchorStatement, policyStatement, type EvidencePolicy, type SignedEvidence } from '@hypersync/manifest';
import { newestSigner, type Keyring } from '../keyring.ts';
import type { Signer } from '../signer.ts';
import type { PolicyContent } from './policy.ts';

/**
 * Signs an evidence policy under the next version. Returns `previous` instead if the policy and the anchor keys are
 * unchanged, so that the offline key is not needed.
 */
export async function signPolicy(
  content: PolicyContent,
  previous: SignedEvidence | undefined,
  keyring: Keyring,
): Promise<SignedEvidence> {
  const anchors = await anchorChain(previous?.anchors ?? [], keyring);
  const old = previous === undefined ? undefined : policyIn(previous);
  const isUnchanged = isDeepStrictEqual(old, { ...content, version: old?.version });
  if (previous !== undefined && isUnchanged && isDeepStrictEqual(anchors, previous.anchors)) return previous;
  return signUnder(anchors, { ...content, version: (old?.version ?? 0) + 1 }, keyring);
}

/** Signs the same policy under another version. */
export function resignPolicy(previous: SignedEvidence, version: number, keyring: Keyring): Promise<SignedEvidence> {
  return signUnder(previous.anchors, { ...policyIn(previous), version }, keyring);
}

async function signUnder(
  anchors: SignedEvidence['anchors'],
  content: EvidencePolicy,
  keyring: Keyring,
): Promise<SignedEvidence> {
  const bytes = canonicalJsonBytes(content as unknown as JsonValue);
  const signature = await signBase64(newestSigner(keyring, 'root-ml-dsa'), policyStatement(bytes));
  const policy = Buffer.from(bytes).toString('base64');
  return { schemaVersion: 1, kind: 'signed-evidence', anchors, policy, signature };
}

/** Decodes the policy of a document without verifying it. */
export function policyIn({ policy }: SignedEvidence): EvidencePolicy {
  return JSON.parse(Buffer.from(policy, 'base64').toString()) as EvidencePolicy;
}

/**
 * Lists every anchor key, each endorsed by its predecessor. A revoked key endorses its replacement too, because hosts
 * that know only that key have no other way to reach the new one.
 */
async function anchorChain(known: SignedEvidence['anchors'], keyring: Keyring): Promise<SignedEvidence['anchors']> {
  const keys = keyring.records.filter(({ role }) => role === 'root-ml-dsa');
  const chain: SignedEvidence['anchors'][number][] = [];
  for (const [index, { spki }] of keys.entries()) {
    const [published, predecessor] = [known[index], keys[index - 1]];
    if (predecessor === undefined) chain.push({ key: spki, endorsement: null });
    else if (published?.key === spki) chain.push(published);
    else {
      const endorsement = await signBase64(endorser(keyring, predecessor.id), anchorStatement(index, spki));
      chain.push({ key: spki, endorsement });
    }
  }
  return chain;
}

/**
 * Opens an outgoing anchor key. If the key is missing, the error does not advise replacing it, because only this key
 * can endorse a replacement.
 */
function endorser(keyring: Keyring, id: string): Signer {
  try {
    return keyring.signer(id);
  } catch (cause) {
    if (!(cause instanceof HyperSyncError) || cause.code !== codes.keyFileUnreadable) throw cause;
    const hint = `Only ${id} can endorse its replacement. Mount the storage that holds it, or restore it from a backup.`;
    throw new HyperSyncError(cause.code, cause.message, { hint, cause });
  }
}

async function signBase64(signer: Signer, message: Uint8Array): Promise<string> {
  return Buffer.from(await signer.sign(message)).toString('base64');
}
