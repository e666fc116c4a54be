/** @file Renews the certificates of members, and moves them to a new CA. */
import type { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { codes, HyperSyncError } from '@hypersync/base';
import { certificatesIn } from '@hypersync/network/issuing';
import type { Caller, IssuerDeps } from './admissions.ts';
import { isDue } from './lifetime.ts';
import type { Member, RenewAnswer, RenewRequest } from './protocol.ts';
import { hostsOf, readPublicKey } from './signer.ts';

/** @throws HS-2905 unless the caller is a member. */
export async function renew(deps: IssuerDeps, request: RenewRequest, caller: Caller): Promise<RenewAnswer> {
  const { folder, registry, signer, clock, log } = deps;
  await registry.refreshIfPossible();
  const member = registry.memberWithKey(caller.publicKey);
  if (member === undefined)
    throw new HyperSyncError(codes.enrollmentRefused, 'This host is not a member of the cluster.', {
      hint: 'If it was removed, run sudo hypersync leave --force. It can then join again with a new invitation.',
    });

  const now = clock.now();
  const [present] = readLeniently(request.certificate);
  const isValid =
    present !== undefined && present.validFromDate.getTime() <= now && now < present.validToDate.getTime();
  const isOwn = present?.verify(signer.certificate.publicKey) === true;
  const isTrusting = readLeniently(request.authorities).some(({ raw }) => raw.equals(signer.certificate.raw));
  const { trusting, renewed, localMember, members } = registry.state;
  const listed = (names: readonly string[], holds: boolean): readonly string[] =>
    members.map(({ id }) => id).filter((id) => (id === member.id ? holds : names.includes(id)));
  registry.update({
    trusting: listed(trusting, isTrusting),
    renewed: listed(renewed, isOwn),
    localMember: caller.isLocal ? member.id : localMember === member.id ? null : localMember,
  });

  const answer = { authorities: folder.readTrusted(), address: member.address, certificate: null, waitsFor: [] };
  // A member that does not trust the new CA yet would refuse the caller. Without a valid certificate, all do anyway.
  const waitsFor = members.map(({ id }) => id).filter((id) => !registry.state.trusting.includes(id));
  if (folder.isReplacing && isValid && !isOwn && waitsFor.length > 0) return { ...answer, waitsFor };
  const canStay = isValid && isOwn && !isDue(present, now) && fits(present, member, request.tlsKey);
  if (canStay && !request.isForced) return answer;

  const certificate = signer.signMember(member, request.tlsKey, folder.readSettings().certificateLifetimeMs);
  log('issuer.renewed', `Node "${member.id}" has received a new certificate.`);
  return { ...answer, certificate };
}

/** Whether the certificate is for the member's key and its present address. */
function fits(certificate: X509Certificate, member: Member, tlsKey: string): boolean {
  const isNamed = (host: string): boolean =>
    (isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) !== undefined;
  return certificate.publicKey.equals(readPublicKey(tlsKey)) && hostsOf(member).every(isNamed);
}

/** A member's file may be damaged, which is a reason to renew. */
function readLeniently(pem: string): readonly X509Certificate[] {
  try {
    return certificatesIn(pem);
  } catch {
    return [];
  }
}
