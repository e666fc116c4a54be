/** @file Renews the certificates of members, and moves them to a new CA. */
import type { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { codes, HyperSyncError } from '@hypersync/base';
import { certificatesIn } from '@hypersync/network/issuing';
import { caChangeOf } from './ca-change.ts';
import type { Caller, IssuerDeps } from './deps.ts';
import { shareableSettings, writeHostSettings } from './host-settings.ts';
import { authorityId, digestOf, isHostRevoked, listIssued, recordKey } from './issued.ts';
import { isDue, isNearlyExpired } from './lifetime.ts';
import type { Deposit, DepositAnswer, Member, RenewAnswer, RenewRequest } from './protocol.ts';
import { hostsOf, readPublicKey } from './signer.ts';

/**
 * Returns the CAs that a member should trust, and a new certificate if one is due.
 * @throws HS-2905 unless the caller is a member.
 */
export async function renew(deps: IssuerDeps, request: RenewRequest, caller: Caller): Promise<RenewAnswer> {
  const { folder, registry, signer, clock, log } = deps;
  const view = await registry.refreshIfPossible();
  const member = registry.requireMember(caller.publicKey);
  const [present] = readLeniently(request.certificate);
  await requireOwnKey(deps, member, { tlsKey: request.tlsKey, present }, caller);
  await noteProgress(deps, member, present, readLeniently(request.authorities));
  registry.locate(member.id, caller.isLocal);
  await registry.syncIfPossible(view);

  const now = clock.now();
  const { phase, untrusting: waitsFor } = caChangeOf(folder);
  const answer = { authorities: folder.readTrusted(), address: member.address, certificate: null, waitsFor, phase };
  // A member that has a certificate from the new CA keeps that CA, even if an issuer restored from an old copy is in an
  // earlier phase.
  const authority = isSignedBy(present, signer.certificate) ? signer.authority : signer.trustedFor('member');
  if (present !== undefined && isAccepted(deps, present) && matchesMember(present, member, request.tlsKey)) {
    // Without the old CA's key, the present certificate is the only one that all clients accept.
    if (authority === null && !isNearlyExpired(present, now)) return answer;
    if (isSignedBy(present, authority?.certificate) && !isDue(present, now) && !request.isForced) return answer;
  }

  const { certificateLifetimeMs } = folder.readSettings();
  const certificate = signer.signMember(member, request.tlsKey, certificateLifetimeMs, authority ?? signer.authority);
  log('issuer.renewed', `Node "${member.id}" has received a new certificate.`);
  return { ...answer, certificate };
}

/**
 * Checks and records that a TLS key belongs to a member. Removing a member revokes only the keys that the cluster has
 * recorded, and the issuer may not know of a removal yet. A member's further key is therefore certified only once the
 * cluster has recorded it.
 *
 * @throws HS-2905 if the key is revoked or belongs to someone else, and the cluster's error if the cluster does not
 * answer.
 */
export async function requireOwnKey(
  { folder, registry, signer, clock }: IssuerDeps,
  { id: name, publicKey: signingKey }: Member,
  { tlsKey, present }: { readonly tlsKey: string; readonly present?: X509Certificate | undefined },
  { isLocal }: Caller,
): Promise<void> {
  const sha256 = digestOf(readPublicKey(tlsKey));
  const all = listIssued(folder);
  const known = all.find((key) => key.sha256 === sha256);
  const held = all.filter(
    (key) => key.role === 'member' && key.name === name && (key.signingKey ?? signingKey) === signingKey,
  );
  if (isHostRevoked(all, signingKey) || (known !== undefined && (known.isRevoked || !held.includes(known))))
    throw new HyperSyncError(codes.enrollmentRefused, `The key of node "${name}" is revoked, or is not its own.`, {
      hint: 'Run sudo hypersync leave --force here. The host can then join again with a new invitation.',
    });

  const ca = folder.readPrevious().find((one) => isSignedBy(present, one)) ?? signer.certificate;
  const expires = isSignedBy(present, ca) ? present!.validToDate.getTime() : Math.floor(clock.now());
  const first = { sha256, name, role: 'member', authority: authorityId(ca), issued: 0, expires } as const;
  const invitation = registry.state.uses.find(({ member }) => member.publicKey === signingKey)?.invitation;
  const key = { ...(known ?? first), expires, signingKey, invitation };
  if (known === undefined && held.length > 0 && !isLocal) {
    await registry.sync([key]);
    registry.requireMember(signingKey);
  }
  recordKey(folder, key);
}

/**
 * Records how far a member is in a change of the CA. The member's new files count only once its node has loaded them.
 */
async function noteProgress(
  deps: IssuerDeps,
  member: Member,
  present: X509Certificate | undefined,
  authorities: readonly X509Certificate[],
): Promise<void> {
  const { folder, registry, signer, cluster } = deps;
  if (!folder.isReplacing) return;
  const hasCa = authorities.some(({ raw }) => raw.equals(signer.certificate.raw));
  const hasCertificate = hasCa && isSignedBy(present, signer.certificate);
  // A member drops the old CA only after the CA's retirement, so this issuer runs from a copy that predates the
  // retirement.
  if (hasCertificate && authorities.length === 1) return folder.retirePrevious();

  const isLoaded = async (counted: readonly string[], ca: string): Promise<boolean> => {
    if (counted.includes(member.id) || present === undefined || !isAccepted(deps, present)) return true;
    const credentials = { ...signer.ownCredentials(signer.authority), ca };
    return !(await cluster.refuses?.(registry.contactsOf([member])[0]!, credentials));
  };
  const isTrusting = hasCa && (await isLoaded(registry.state.trusting, folder.readTrusted()));
  const isRenewed =
    isTrusting && hasCertificate && (await isLoaded(registry.state.renewed, signer.certificate.toString()));
  const { members, trusting, renewed } = registry.state;
  const listed = (names: readonly string[], holds: boolean): readonly string[] =>
    members.map(({ id }) => id).filter((id) => (id === member.id ? holds : names.includes(id)));
  registry.update({ trusting: listed(trusting, isTrusting), renewed: listed(renewed, isRenewed) });
}

/**
 * Stores a member's settings. In return, the member stores the settings of the issuer's host, which would otherwise be
 * lost with that host.
 * @throws HS-2905 unless the caller is a member.
 */
export function deposit(
  { folder, registry, clock }: IssuerDeps,
  request: Deposit,
  { publicKey }: Caller,
): DepositAnswer {
  writeHostSettings(folder, {
    ...request,
    member: registry.requireMember(publicKey).id,
    changed: Math.floor(clock.now()),
  });
  return { issuerHost: shareableSettings(folder, [registry.state.localMember]) };
}

/** Whether both certificates exist, and the CA has signed the first. */
export function isSignedBy(certificate: X509Certificate | undefined, ca: X509Certificate | null | undefined): boolean {
  return ca != null && certificate?.verify(ca.publicKey) === true;
}

/** Whether the certificate is from a CA that the members trust, and both are valid now. */
function isAccepted({ folder, signer, clock }: IssuerDeps, certificate: X509Certificate): boolean {
  const ca = [signer.certificate, ...folder.readPrevious()].find((one) => isSignedBy(certificate, one));
  const isValid = ({ validFromDate, validToDate }: X509Certificate): boolean =>
    validFromDate.getTime() <= clock.now() && clock.now() < validToDate.getTime();
  return ca !== undefined && isValid(ca) && isValid(certificate);
}

/** Whether the certificate is for the member's key and its present address. */
function matchesMember(certificate: X509Certificate, member: Member, tlsKey: string): boolean {
  const isNamed = (host: string): boolean =>
    (isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) !== undefined;
  return certificate.publicKey.equals(readPublicKey(tlsKey)) && hostsOf(member).every(isNamed);
}

/**
 * Parses the certificates in a caller's file. A damaged file counts as empty, so that the caller gets a new
 * certificate.
 */
export function readLeniently(pem: string): readonly X509Certificate[] {
  try {
    return certificatesIn(pem);
  } catch {
    // The PEM cannot be parsed. OpenSSL has many error codes for that.
    return [];
  }
}
