/**
 * @file Renews the certificates of clients. A renewed certificate has the same key, and revocations name keys. A
 * revocation therefore also covers a certificate from an issuer that has not heard of the revocation yet.
 */
import { codes, HyperSyncError } from '@hypersync/base';
import { isClientKey, type KeyRecord } from '@hypersync/base/key-records';
import { BACKDATING_MS } from '@hypersync/network/issuing';
import type { IssuerDeps } from './deps.ts';
import { authorityId, digestOf, isLive, listIssued, recordKey } from './issued.ts';
import { CLIENT_LIFETIME_MS } from './lifetime.ts';
import { issuerAddresses } from './ports.ts';
import { malformed, type ClientRenewAnswer, type ClientRenewRequest } from './protocol.ts';
import { isSignedBy, readLeniently } from './renewals.ts';

/**
 * Returns the CAs that a client should trust, and a new certificate if one is due.
 * @param sha256 The digest of the key that has signed the request.
 * @throws HS-2905 unless that is the key of a client that may renew.
 */
export async function renewClient(
  { folder, registry, signer, clock, log }: IssuerDeps,
  request: ClientRenewRequest,
  sha256: string,
): Promise<ClientRenewAnswer> {
  const [present] = readLeniently(request.certificate);
  if (present === undefined || digestOf(present.publicKey) !== sha256) throw malformed();
  const view = await registry.refreshIfPossible();
  const now = Math.floor(clock.now());
  const key = listIssued(folder).find((one) => one.sha256 === sha256);
  if (key === undefined || !isClientKey(key)) throw refusal('The issuer has no record of this client.');
  if (key.isRevoked) throw refusal(`The key of the client "${key.name}" is revoked.`, key);
  const ca = [signer.certificate, ...folder.readPrevious()].find((one) => isSignedBy(present, one));
  if (ca === undefined) throw refusal(`The CA of the client "${key.name}" has been retired.`, key);
  const [from, expires] = [present.validFromDate.getTime() + BACKDATING_MS, present.validToDate.getTime()];
  if (!isLive({ ...key, expires: Math.max(key.expires, expires) }, now, ca))
    throw refusal(`The certificate of the client "${key.name}" has expired, and can no longer be renewed.`, key);

  const isFromNewestCa = ca === signer.certificate;
  // An old copy of the issuer must not bring a retired CA back to a client that has dropped it.
  const hasDropped = isFromNewestCa && readLeniently(request.authorities).length === 1;
  const answer = {
    name: key.name,
    authorities: hasDropped ? folder.readAuthority().certificate : folder.readTrusted(),
    issuers: issuerAddresses(folder.readSettings().address, registry.state.members),
    isTemporary: key.isTemporary === true,
  };
  // If no CA that all members trust can sign, the client keeps its certificate until that expires.
  const lastResort = now < expires ? null : signer.authority;
  const authority = isFromNewestCa ? signer.authority : (signer.trustedFor('client') ?? lastResort);
  const isDue = !key.isTemporary && (request.isForced || 3 * (now - from) >= expires - from);
  if (authority === null || (isSignedBy(present, authority.certificate) && !isDue)) {
    const issued = isFromNewestCa && authorityId(ca) !== key.authority ? Math.max(from, key.issued + 1) : from;
    recordKey(folder, { ...key, authority: authorityId(ca), issued, expires });
    await registry.syncIfPossible(view);
    return { ...answer, certificate: null, usesOldCa: !isFromNewestCa };
  }

  // A certificate that was cut short by its CA's expiry does not show the lifetime that the operator chose, so the
  // default applies.
  const usualMs = expires === ca.validToDate.getTime() ? CLIENT_LIFETIME_MS : expires - from;
  const certificate = signer.renewClient(key, present.publicKey, key.isTemporary ? expires - now : usualMs, authority);
  log('issuer.renewed', `Client "${key.name}" has received a new certificate.`);
  return { ...answer, certificate, usesOldCa: authority !== signer.authority };
}

function refusal(message: string, key?: KeyRecord): HyperSyncError {
  const client = key === undefined ? 'NAME' : `${key.name} --role ${key.role}`;
  return new HyperSyncError(codes.enrollmentRefused, message, {
    hint: `For new credentials, run this on the issuer's host: sudo hypersync clients issue ${client} --out DIRECTORY`,
  });
}
