import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { codes, HyperSyncError } from '@hypersync/base';
import { checkCredentials } from '@hypersync/network';
import type { Context } from '../../context.ts';
import { quotedList } from '../../report.ts';
import { HostNode } from './host-node.ts';
import { requireRoot } from './machine.ts';

export interface RenewFlags {
  readonly now?: boolean;
}

export interface Renewal {
  readonly renewed: boolean;
  readonly waitsFor: readonly string[];
}

/** Renews the member's certificate if the issuer finds that due, and follows a change of the CA. */
export async function renew(context: Context, flags: RenewFlags): Promise<number> {
  requireRoot('renew');
  const node = HostNode.require();
  return reportRenewal(context, node, await renewCertificate(context, node, flags.now === true));
}

/**
 * The TLS key stays, so that one rename completes a renewal. The node notices the new file by itself.
 * @throws HS-2202 if the node could not start with what the issuer has sent. Nothing has changed then.
 */
export async function renewCertificate(context: Context, node: HostNode, isForced: boolean): Promise<Renewal> {
  if (!existsSync(node.configuration))
    throw new HyperSyncError(
      codes.notFounded,
      `Node "${node.name}" gets its first certificate when the cluster starts.`,
    );
  const { interrupted, clock } = context.environment;
  const present = existsSync(node.path('node.crt')) ? node.read('node.crt') : '';
  const request = { tlsKey: node.tlsKey, certificate: present, authorities: node.read('ca.crt'), isForced };
  const { authorities: ca, certificate, waitsFor, address } = await node.issuerClient(interrupted).renew(request);
  if (address !== '' && address !== node.enrollment.address) node.updateEnrollment({ address });
  if (certificate === null && ca === request.authorities) return { renewed: false, waitsFor };

  const sources = { ca: "the issuer's answer", certificate: "the issuer's answer", key: node.path('node.key') };
  const roster = { self: node.name, members: [{ id: node.name, address: node.enrollment.address }] };
  const credentials = { ca, certificate: certificate ?? present, key: node.read('node.key') };
  checkCredentials(credentials, { sources, roster, now: clock.now() });
  if (ca !== request.authorities) node.write('ca.crt', ca);
  if (certificate !== null) node.write('node.crt', certificate);
  // The issuer counts only what a member reports to have in its files.
  const confirmation = { ...request, authorities: ca, certificate: credentials.certificate, isForced: false };
  await node.issuerClient(interrupted).renew(confirmation);
  return { renewed: certificate !== null, waitsFor };
}

export function reportRenewal({ report }: Context, node: HostNode, { renewed, waitsFor }: Renewal): number {
  const expires = new X509Certificate(node.read('node.crt')).validToDate.toISOString();
  const lines = [
    `Node "${node.name}" ${renewed ? 'has a new certificate, which is' : 'keeps its certificate, which is'} valid until ${expires}.`,
    ...(waitsFor.length === 0
      ? []
      : [`It gets one from the new CA once these members have run hypersync issuer use: ${quotedList(waitsFor)}.`]),
  ];
  report.result({ schemaVersion: 1, kind: 'renewal', node: node.name, renewed, expires, waitsFor }, lines.join('\n'));
  return 0;
}
