/**
 * @file Keeps a former issuer from serving when its host comes back. Its callers would otherwise miss a change of the
 * CA. This guards against accidents only, because that issuer still has the CA's key.
 */
import { hash, X509Certificate } from 'node:crypto';
import { codes, HyperSyncError } from '@hypersync/base';
import type { KeyRecord } from '@hypersync/base/key-records';
import type { IssuerFolder } from './folder.ts';
import { authorityId, isHostRevoked, listIssued, listOtherRecords, recordKey } from './issued.ts';
import { issuerAddresses } from './ports.ts';
import { ISSUER_NAME } from './protocol.ts';

function latestIssuer(folder: IssuerFolder): KeyRecord | undefined {
  return listOtherRecords(folder)
    .filter(({ role }) => role === 'issuer')
    .sort((a, b) => b.issued - a.issued)[0];
}

/** Records that the issuer at this directory's address is the cluster's from now on. */
export function takeOver(folder: IssuerFolder, now: number): void {
  const ca = new X509Certificate(folder.readAuthority().certificate);
  recordKey(folder, {
    sha256: hash('sha256', folder.readSettings().address),
    name: ISSUER_NAME,
    role: 'issuer',
    authority: authorityId(ca),
    issued: Math.max(Math.floor(now), (latestIssuer(folder)?.issued ?? 0) + 1),
    expires: ca.validToDate.getTime(),
  });
}

/**
 * Checks that a former issuer may take over again, which would stop the present issuer.
 * @param signingKey The signing key of the node on the former issuer's host, if there is a node.
 * @throws HS-2901 if the cluster has a newer CA, and HS-2905 if it has revoked that node.
 */
export function requireMayTakeOver(folder: IssuerFolder, signingKey: string | null): void {
  const own = [new X509Certificate(folder.readAuthority().certificate), ...folder.readPrevious()].map(authorityId);
  if (isSuperseded(folder) && !own.includes(latestIssuer(folder)!.authority))
    throw new HyperSyncError(codes.wrongCluster, 'Another issuer has replaced this CA. Nothing has changed.', {
      hint: 'If that issuer is lost, run sudo hypersync issuer start --new-ca on a member.',
    });
  if (signingKey !== null && isHostRevoked(listIssued(folder), signingKey))
    throw new HyperSyncError(
      codes.enrollmentRefused,
      "The keys of this host's node are revoked. Nothing has changed.",
      {
        hint: 'Start the issuer on a member. To run it here without a node, first run sudo hypersync leave --force.',
      },
    );
}

/** Whether an issuer at another address has taken over. */
export function isSuperseded(folder: IssuerFolder): boolean {
  const latest = latestIssuer(folder);
  return latest !== undefined && latest.sha256 !== hash('sha256', folder.readSettings().address);
}

/**
 * Refuses to serve once another issuer has taken over. Clients then look for that issuer.
 * @throws HS-2903
 */
export function requireInCharge(folder: IssuerFolder): void {
  if (!isSuperseded(folder)) return;
  const { address } = folder.readSettings();
  const { sha256 } = latestIssuer(folder)!;
  const next = issuerAddresses(address, folder.readState().members).find((one) => hash('sha256', one) === sha256);
  throw new HyperSyncError(
    codes.issuerUnreachable,
    `The issuer at ${address} no longer serves, because ${next === undefined ? 'another one' : `the one at ${next}`} has taken over.`,
    {
      hint: `Use that one. On a member, run sudo hypersync issuer use ${next ?? 'ADDRESS'}, with any --ca-hash that hypersync issuer status prints there. If it is lost, run sudo hypersync issuer start on the former issuer's host.`,
    },
  );
}
