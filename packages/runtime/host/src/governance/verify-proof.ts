import { verify } from 'node:crypto';
import { codes, HyperSyncError } from '@hypersync/base';
import { AbiWriter, decodeFaultClaim, encodeProofRequest } from '@hypersync/interface';
import { publicKeyFrom } from '../driver/key-ring.ts';
import type { Convicted, KeptProof } from '../epoch/convictions.ts';
import { inTemporaryRealm } from '../plugins/config.ts';
import type { Host } from '../plugins/host.ts';

/**
 * Verifies the proof behind a conviction without a cluster. The installed plugin judges whether the statements
 * conflict, and this function checks that `publicKey` has signed them.
 *
 * @throws HS-2012 if the mechanism is not installed, and HS-2605 if the proof does not show that offense.
 */
export async function verifyConviction(
  host: Host,
  { member, offence, epoch, publicKey }: Omit<Convicted, 'index' | 'proof'>,
  { mechanism, config, members, evidence }: KeptProof,
): Promise<void> {
  const key = publicKeyFrom(publicKey);
  const writer = new AbiWriter(Number.MAX_SAFE_INTEGER);
  encodeProofRequest(writer, evidence, { epoch, members, config });
  const claim = await inTemporaryRealm(host, host.plugin(mechanism), async (realm) =>
    decodeFaultClaim(await realm.call('readProof', writer.written())),
  );
  const invalid = (problem: string): HyperSyncError =>
    new HyperSyncError(codes.invalidConvictionProof, `The proof against node "${member}" is invalid: ${problem}.`);
  if (claim === null || claim.statements.length === 0)
    throw invalid(
      `the installed ${mechanism} finds no violation of its protocol in the evidence, or is too old to read proofs`,
    );
  if (claim.culprit !== member || claim.offence !== offence)
    throw invalid(`the evidence accuses node "${claim.culprit}" of ${claim.offence}`);
  if (!claim.statements.every(({ message, signature }) => verify(null, message, key, signature)))
    throw invalid(`the key ${publicKey} has not signed its statements in epoch ${epoch}`);
}
