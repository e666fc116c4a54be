/** @file The commands that show and end a change of the CA. */
import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { codes, HyperSyncError } from '@hypersync/base';
import { caChangeOf, dependentClients } from '@hypersync/enrollment';
import { readTokens } from '@hypersync/server/configuration';
import { readConfiguration, uncheckedOffer } from '../../configuration.ts';
import { confirm } from '../../confirm.ts';
import { usageError, type Context } from '../../context.ts';
import { plain, quotedList } from '../../report.ts';
import { caChangeLines, clientRenewCommand, memberCommand, namesOf, type IssuerStatus } from './ca-change-text.ts';
import { HOST_ISSUER, ownAuthorityHash, requireIssuer, requireValidIssuer, syncIssuer } from './host-issuer.ts';
import { HostNode } from './host-node.ts';

export interface EndFlags {
  readonly yes?: boolean;
}

/** Runs `issuer status`. */
export async function showIssuer(context: Context): Promise<number> {
  requireValidIssuer(context, 'issuer status');
  return reportIssuer(context);
}

/** Ends a change of the CA, provided that this cuts off no known client. */
export async function finishChange(context: Context, { yes }: EndFlags): Promise<number> {
  const status = await requireTrust(context, 'issuer finish');
  if (status.phase !== 'clients') return reportIssuer(context);
  if (status.clients.length > 0)
    throw usageError(
      `These clients still depend on the old CA: ${namesOf(status)}. Nothing has changed.`,
      `On their hosts, run ${clientRenewCommand(status)}. Revoke those that are no longer in use, or cut them all off with sudo hypersync issuer retire.`,
    );
  const warning = status.untracked.join(' ');
  if (
    status.untracked.length > 0 &&
    yes !== true &&
    !(await confirm(context.environment, `${warning} Do they all have the new ca.crt?`))
  )
    throw new HyperSyncError(codes.confirmationRequired, `${warning} Nothing has changed.`, {
      hint: 'Once they all have the new ca.crt, repeat the command with --yes.',
    });
  HOST_ISSUER.finishChange();
  return reportIssuer(context);
}

/** Ends a change of the CA although clients may depend on the old one. That needs consent. */
export async function retireAuthority(context: Context, { yes }: EndFlags): Promise<number> {
  const status = await requireTrust(context, 'issuer retire');
  if (status.phase !== 'clients') return reportIssuer(context);
  const known = status.clients.length === 0 ? [] : [`This cuts off these clients: ${namesOf(status)}.`];
  const losses = [...known, ...status.untracked].join(' ');
  if (losses !== '' && yes === true) context.report.warn(losses);
  else if (losses !== '' && !(await confirm(context.environment, `${losses} Retire the old CA?`)))
    throw new HyperSyncError(codes.confirmationRequired, `${losses} Nothing has changed.`, {
      hint: 'Renew those clients first. To cut them off, repeat the command with --yes.',
    });
  HOST_ISSUER.finishChange();
  return reportIssuer(context);
}

async function requireTrust(context: Context, command: string): Promise<IssuerStatus> {
  requireIssuer(command);
  const status = await statusOf(context);
  if (status.phase !== 'trusting') return status;
  throw usageError(
    `These members do not trust the new CA, and so have no certificate from the new CA yet: ${quotedList(status.untrusting)}.`,
    `On each, run ${memberCommand(status)}. If its host is lost, replace it with sudo hypersync invite --replace NAME.`,
  );
}

async function statusOf(context: Context): Promise<IssuerStatus> {
  const synced = await syncIssuer(context, "The issuer's lists may be out of date.");
  const hasOldKey = HOST_ISSUER.readPreviousAuthority() !== null;
  const tokens = HOST_ISSUER.isReplacing ? tokenClients(context) : [];
  const isIncomplete =
    HOST_ISSUER.isReplacing &&
    (synced === null || ((synced.recorded === null || synced.isFull === true) && !hasOldKey));
  const now = context.environment.clock.now();
  return {
    address: HOST_ISSUER.readSettings().address,
    caHash: ownAuthorityHash(),
    expires: new X509Certificate(HOST_ISSUER.readAuthority().certificate).validToDate.toISOString(),
    ...caChangeOf(HOST_ISSUER),
    clients: dependentClients(HOST_ISSUER, now).map(({ name, sha256 }) => ({ name, sha256 })),
    untracked: [
      ...(tokens.length > 0
        ? [`The issuer cannot tell which CAs the clients in the token file trust: ${quotedList(tokens)}.`]
        : []),
      ...(isIncomplete
        ? ["The cluster's record of clients is full or not available, so there may be further clients."]
        : []),
    ],
  };
}

function tokenClients(context: Context): readonly string[] {
  const config = HostNode.find()?.configuration;
  if (config === undefined || !existsSync(config)) return [];
  const tokens = readTokens(readConfiguration(context, { config }, uncheckedOffer(context))) ?? [];
  return [...new Set(tokens.filter(({ role }) => role !== 'none').map(({ name }) => name))];
}

/** @param hasMoved Whether the other members may still ask another issuer. */
export async function reportIssuer(context: Context, hasMoved = false): Promise<number> {
  const status = await statusOf(context);
  const facts = { ...status, trustsPreviousCa: status.phase !== 'complete' };
  context.report.result(
    { schemaVersion: 1, kind: 'issuer', ...facts },
    caChangeLines(status, hasMoved).map(plain).join('\n'),
  );
  return 0;
}
