import { codes, fromUtf8, HyperSyncError } from '@hypersync/base';
import type { Signer } from '../signer.ts';
import { signDocument, tufKey } from '../tree/tuf-author.ts';
import { invalidCeremony, openCeremony, type Ceremony } from './ceremony-file.ts';
import { OFFLINE_ROLES, type OfflineRole } from './deferral.ts';
import { thresholdsOf } from './thresholds.ts';

/** A key and the proposed document that it can sign. */
export interface Duty {
  readonly role: OfflineRole;
  readonly signer: Signer;
}

/**
 * Finds what a holder's keys can sign in a ceremony.
 * @throws HS-1741 if there is nothing.
 */
export function dutiesOf(ceremony: Ceremony, signers: readonly Signer[]): readonly Duty[] {
  const thresholds = thresholdsOf(ceremony);
  const duties = OFFLINE_ROLES.flatMap((role) => {
    const ids = thresholds.filter((one) => one.role === role).flatMap((one) => [...one.signed, ...one.unsigned]);
    return signers.filter(({ publicKey }) => ids.includes(tufKey(publicKey).keyID)).map((signer) => ({ role, signer }));
  });
  if (duties.length === 0) throw invalidCeremony('This ceremony needs no signature from the given key.');
  return duties;
}

/** Throws HS-1741 if the ceremony is for an offline permit that has expired. */
export function refuseExpired({ bundle }: Ceremony, now: number): void {
  if (bundle === null || Date.parse(bundle.permit.expires) > now) return;
  throw new HyperSyncError(codes.ceremonyInvalid, `The permit of this bundle expired at ${bundle.permit.expires}.`, {
    hint: 'Nothing was signed. Check this machine’s clock, or ask for a new ceremony file.',
  });
}

/** Returns the ceremony with the signatures added. */
export async function signCeremony(ceremony: Ceremony, duties: readonly Duty[]): Promise<Ceremony> {
  const proposed = { ...ceremony.file.proposed };
  for (const { role, signer } of duties) {
    const document = ceremony.proposed[role];
    if (document !== undefined)
      proposed[role] = withSignatures(proposed[role] ?? '', fromUtf8(await signDocument(document.signed, [signer])));
  }
  return openCeremony({ ...ceremony.file, proposed });
}

interface Envelope {
  readonly signatures: readonly { readonly keyid: string; readonly sig: string }[];
}

/** Copies the signatures of `source`, and nothing else, into the TUF document `text`. */
export function withSignatures(text: string, source: string): string {
  const [document, other] = [JSON.parse(text) as Envelope, JSON.parse(source) as Envelope];
  const byKey = new Map([...document.signatures, ...other.signatures].map(({ keyid, sig }) => [keyid, { keyid, sig }]));
  return JSON.stringify({ ...document, signatures: [...byKey.values()] });
}
