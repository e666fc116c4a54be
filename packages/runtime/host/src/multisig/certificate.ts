/** @file ML-DSA-87 threshold multi-signatures on an epoch or a checkpoint, and their verification. */
import { hash } from 'node:crypto';
import { bytesEqual, codes, HyperSyncError } from '@hypersync/base';
import { WeightTable } from '@hypersync/consensus-kit';
import { MultiSignatureManager, type ThreatLevel } from '@hypersync/governance';
import { verifyMlDsa } from '../driver/multi-signatures.ts';
import { confidenceOf } from '../epoch/confidence.ts';

/** What a certificate attests. The digests are in hex. */
export type Statement =
  | { readonly type: 'epoch'; readonly epoch: number; readonly record: string; readonly beginning: string }
  | { readonly type: 'checkpoint'; readonly epoch: number; readonly index: number; readonly head: string };

/** A member with its voting weight. */
export interface Voter {
  readonly id: string;
  readonly weight: number;
}

/** A certificate as it is stored. The signatures cover the statement, the threat level and the members. */
export interface MultiSignatureCertificate {
  readonly schemaVersion: 1;
  readonly kind: 'multisig-certificate';
  readonly statement: Statement;
  /** The confidence that the epoch's threat level demanded. */
  readonly threatLevel: ThreatLevel;
  readonly members: readonly Voter[];
  /** The encoded aggregate signature, in base64. */
  readonly aggregate: string;
}

/** The part of a certificate that the signatures cover. */
export type Certified = Pick<MultiSignatureCertificate, 'statement' | 'threatLevel' | 'members'>;

/** The raw ML-DSA-87 public key of each member. */
export type MemberKeys = ReadonlyMap<string, Uint8Array>;

/** What a valid certificate shows. */
export interface Attestation {
  readonly signers: readonly string[];
  readonly confidence: ThreatLevel;
}

/** Returns the text whose SHA-512 the members sign. */
export function statementText({ statement, threatLevel }: Certified): string {
  const fields =
    statement.type === 'epoch'
      ? [`record ${statement.record}`, `beginning ${statement.beginning}`]
      : [`index ${statement.index}`, `head ${statement.head}`];
  const head = [`hypersync ${statement.type} multi-signature 1`, `epoch ${statement.epoch}`];
  return [...head, ...fields, `threat ${threatLevel}`, ''].join('\n');
}

/** Returns the digest that the members sign. */
export const digestOf = (certified: Certified): Uint8Array => hash('sha512', statementText(certified), 'buffer');

/** Returns how many members must sign, which is more than two thirds. */
export const thresholdOf = (members: number): number => Math.floor((2 * members) / 3) + 1;

/**
 * Returns a manager for these members, which needs more than two thirds of their number and of their weight.
 *
 * @throws HS-2680 if a member has no key of its own.
 */
export function managerFor(members: readonly Voter[], keys: MemberKeys): MultiSignatureManager {
  const config = { domain: 'hypersync/certificate', threshold: thresholdOf(members.length) };
  const manager = new MultiSignatureManager({ members: new WeightTable(members), config });
  for (const { id } of members)
    if (manager.registerPublicKey(id, keys.get(id) ?? new Uint8Array()) !== 'registered')
      throw new HyperSyncError(codes.invalidMemberKeys, `The members file has no key of its own for node "${id}".`);
  return manager;
}

/**
 * Verifies a certificate against the keys that the caller trusts. The certificate names its own members and weights, so
 * more than two thirds of the trusted keys must have signed it: at least one signer is then honest, and vouches for the
 * members and weights.
 *
 * @throws HS-2681 if it is invalid.
 */
export async function verifyCertificate(
  certificate: MultiSignatureCertificate,
  keys: MemberKeys,
): Promise<Attestation> {
  const { members } = certificate;
  const unknown = members.find(({ id }) => !keys.has(id));
  if (unknown !== undefined) throw invalid(`it names node "${unknown.id}", which is not in the members file`);
  if (new Set(members.map(({ id }) => id)).size < members.length) throw invalid('it names a member twice');
  const manager = managerFor(members, keys);
  const aggregate = manager.decodeAggregated(Buffer.from(certificate.aggregate, 'base64'));
  if (aggregate === null) throw invalid('its aggregate signature is malformed');
  if (Buffer.compare(aggregate.messageHash, digestOf(certificate)) !== 0)
    throw invalid('its signatures are for another statement');
  const checks = manager.verifyAggregatedSignature(aggregate);
  if (checks === 'other-committee') throw invalid('its signatures are for other members, weights or keys');
  if (typeof checks === 'string') throw invalid('its signers are no more than two thirds of the members or the weight');
  for (const request of checks.requests)
    if (!(await verifyMlDsa(request))) throw invalid(`the signature of node "${request.signer}" does not verify`);
  const signers = aggregate.partials.map(({ signer }) => signer);
  if (signers.length < thresholdOf(keys.size))
    throw invalid(`only ${signers.length} of the ${keys.size} nodes in the members file have signed it`);
  return { signers, confidence: confidenceOf(members, signers)! };
}

/**
 * Checks that more than a third of the keys that the caller trusts have signed a valid certificate. One of them is then
 * honest, and its signature covers all of `keys`.
 *
 * @throws HS-2681 if they have not.
 */
export function requireEndorsement(signers: readonly string[], keys: MemberKeys, trusted: MemberKeys): void {
  const { length } = signers.filter((id) => trusted.has(id) && bytesEqual(trusted.get(id)!, keys.get(id)!));
  if (3 * length <= trusted.size) throw invalid(`only ${length} of the ${trusted.size} trusted keys have signed it`);
}

const invalid = (reason: string): HyperSyncError =>
  new HyperSyncError(codes.invalidMultiSignature, `The certificate is invalid: ${reason}.`);
