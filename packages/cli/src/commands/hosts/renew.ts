import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { requireUnexpired } from '@hypersync/base/enrollment';
import {
  HOST_SETTINGS,
  readHostSettings,
  readRecord,
  writeRecord,
  type HostSettings,
  type IssuerFolder,
} from '@hypersync/enrollment';
import { checkCredentials } from '@hypersync/network';
import { readCertificates } from '@hypersync/network/issuing';
import type { Context } from '../../context.ts';
import { quotedList } from '../../report.ts';
import { HostNode } from './host-node.ts';
import { requireRoot } from './machine.ts';
import { captureSettings } from './settings/index.ts';

const ISSUER_HOST_FILE = 'issuer-host.json';
/** One round each brings the new CA, a certificate from it and the end of the old CA, and the last confirms that. */
const MAX_ROUNDS = 4;

export interface RenewFlags {
  readonly now?: boolean;
}

export interface Renewal {
  readonly renewed: boolean;
  readonly waitsFor: readonly string[];
  readonly phase: string;
}

/** Renews the member's certificate if the issuer finds that due, and follows a change of the CA. */
export async function renew(context: Context, flags: RenewFlags): Promise<number> {
  requireRoot('renew');
  const node = HostNode.require();
  return reportRenewal(context, node, await renewCertificate(context, node, { isForced: flags.now === true }));
}

/**
 * Renews the member's certificate at the issuer, if that is due or forced. The TLS key is kept, so only the
 * certificate's file is replaced, in one rename. The node notices the new file by itself.
 * @throws HS-2202 if the node could not start with what the issuer has sent. Nothing has changed then.
 */
export async function renewCertificate(
  context: Context,
  node: HostNode,
  { isForced }: { readonly isForced: boolean },
): Promise<Renewal> {
  if (!existsSync(node.configuration))
    throw new HyperSyncError(
      codes.notFounded,
      `Node "${node.name}" gets its first certificate when the cluster starts.`,
    );
  const { interrupted, clock } = context.environment;
  requireUnexpired(readCertificates({ pem: node.read('ca.crt'), source: node.path('ca.crt') })[0], clock.now());
  let renewed = false;
  // The issuer counts only what a member reports to have in its files, and such a report can start the next phase.
  for (let round = 1; ; round++) {
    const present = existsSync(node.path('node.crt')) ? node.read('node.crt') : '';
    const request = { tlsKey: node.tlsKey, certificate: present, authorities: node.read('ca.crt') };
    const answer = await node.issuerClient(interrupted).renew({ ...request, isForced: isForced && round === 1 });
    const { authorities: ca, certificate, waitsFor, address, phase } = answer;
    if (address !== '' && address !== node.enrollment.address) node.updateEnrollment({ address });
    if ((certificate === null && ca === request.authorities) || round === MAX_ROUNDS) {
      await depositSettings(context, node);
      return { renewed, waitsFor, phase };
    }

    const sources = { ca: "the issuer's answer", certificate: "the issuer's answer", key: node.path('node.key') };
    const roster = { self: node.name, members: [{ id: node.name, address: node.enrollment.address }] };
    const credentials = { ca, certificate: certificate ?? present, key: node.read('node.key') };
    checkCredentials(credentials, { sources, roster, now: clock.now() });
    if (ca !== request.authorities) node.write('ca.crt', ca);
    if (certificate !== null) node.write('node.crt', certificate);
    renewed ||= certificate !== null;
  }
}

/** Leaves this host's settings with the issuer, and keeps those of the issuer's host, for their replacements. */
export async function depositSettings(context: Context, node: HostNode): Promise<void> {
  try {
    const { issuerHost } = await node
      .issuerClient(context.environment.interrupted)
      .deposit(captureSettings(context, node));
    if (issuerHost !== null) writeRecord(node.path(ISSUER_HOST_FILE), issuerHost);
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    context.report.warn(`A replacement of this host may not get its latest settings. ${thrown.message}`);
  }
}

/** Returns the settings that a member has kept of the last issuer's host, if they are newer than this issuer's. */
export function issuerHostSettings(node: HostNode, issuer: IssuerFolder): HostSettings | null {
  const kept = readRecord(node.path(ISSUER_HOST_FILE), HOST_SETTINGS);
  const saved = kept && readHostSettings(issuer, kept.member);
  if (kept === null || (saved?.changed ?? 0) >= kept.changed) return null;
  return { ...kept, secrets: saved?.secrets ?? null };
}

/** Prints the outcome of a certificate renewal, and returns the exit code. */
export function reportRenewal({ report }: Context, node: HostNode, { renewed, waitsFor, phase }: Renewal): number {
  const expires = new X509Certificate(node.read('node.crt')).validToDate.toISOString();
  const lines = [
    `Node "${node.name}" ${renewed ? 'has a new certificate, which is' : 'keeps its certificate, which is'} valid until ${expires}.`,
    ...(waitsFor.length === 0 ? [] : [`These members do not trust the new CA yet: ${quotedList(waitsFor)}.`]),
    ...(phase === 'complete'
      ? []
      : ["The CA is being changed. For the next step, run sudo hypersync issuer status on the issuer's host."]),
  ];
  report.result({ schemaVersion: 1, kind: 'renewal', node: node.name, renewed, expires, waitsFor }, lines.join('\n'));
  return 0;
}
