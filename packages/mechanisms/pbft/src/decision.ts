/** @file `@hypersync/mechanism-pbft/decision`: verifies a decision's certificate outside the cluster. */
import {
  ByteReader,
  hashKey,
  isProven,
  tookEffect,
  type DecisionClaim,
  type ProofRules,
} from '@hypersync/consensus-kit';
import { domainOf, genesisOf } from './genesis.ts';
import { digestOfIds, MAX_REQUESTS } from './wire/batch.ts';
import { certificateStatements, readCertificate } from './wire/statements.ts';

/** The proof in a certificate of release 0.5.0 is the IDs of a batch's requests and the batch's commit certificate. */
const RULES = {
  domain: (epoch, { members }) => domainOf(genesisOf(epoch, members)),
  read(bytes, members) {
    const reader = new ByteReader(bytes);
    const bundleIds = reader.list(MAX_REQUESTS, (r) => r.raw(32));
    const commit = readCertificate(reader, 'COMMIT', members);
    if (!reader.done() || hashKey(digestOfIds(bundleIds)) !== commit.key) return null;
    return { bundleIds, statements: certificateStatements(commit) };
  },
} as const satisfies ProofRules;

export type { DecisionClaim };

/**
 * Resolves to true if `claim.certificate` is a receipt that proves that the write of `claim.value` took effect in
 * `claim.epoch`. It needs only the member list and a way to verify the members' signatures.
 * @param _config The cluster's mechanism settings. A receipt of this mechanism does not depend on them.
 */
export function isDecided(claim: DecisionClaim, _config?: Readonly<Record<string, unknown>>): Promise<boolean> {
  return tookEffect(claim);
}

/**
 * Resolves to true if `claim.certificate`, as release 0.5.0 or an earlier one issued it, proves that the members
 * ordered `claim.value` in `claim.epoch`. It proves only the order and not the outcome, so the write may have had no
 * effect.
 * @param _config The cluster's mechanism settings. These certificates do not depend on them.
 */
export function wasOrdered(claim: DecisionClaim, _config?: Readonly<Record<string, unknown>>): Promise<boolean> {
  return isProven(RULES, claim);
}
