import { fchmodSync, fstatSync } from 'node:fs';
import { formatInvitation } from '@hypersync/base/enrollment';
import {
  createInvitation,
  dependentClients,
  listInvitations,
  revokeInvitation,
  type Member,
} from '@hypersync/enrollment';
import { probe } from '@hypersync/enrollment/ports';
import { integerFlag, usageError, type Context } from '../../context.ts';
import type { Output } from '../../environment.ts';
import { plain, quotedList, table } from '../../report.ts';
import { lifetimeFlag } from './flags.ts';
import { HOST_ISSUER, requireIssuer, requireValidIssuer, syncIssuer } from './host-issuer.ts';
import { HostNode } from './host-node.ts';
import { depositSettings } from './renew.ts';

export interface InviteFlags {
  readonly uses?: string;
  readonly expires?: string;
  readonly list?: boolean;
  readonly revoke?: string;
  readonly replace?: string;
}

/** How long an invitation is valid by default. */
export const INVITATION_LIFETIME_MS = 86_400_000;

/** Prints a new invitation, or lists or revokes the existing ones. */
export async function invite(context: Context, flags: InviteFlags): Promise<number> {
  const uses = integerFlag(flags.uses ?? '1', '--uses', { most: 500 });
  const lifetimeMs =
    flags.expires === undefined ? INVITATION_LIFETIME_MS : lifetimeFlag(flags.expires, '--expires', '1s', '365d');
  const folder = requireIssuer('invite');
  const { report, environment } = context;
  const now = environment.clock.now();
  if (flags.revoke !== undefined && !revokeInvitation(folder, flags.revoke))
    throw usageError('There is no invitation with this ID.', 'Run sudo hypersync invite list to see the IDs.');
  const synced = await syncIssuer(context, 'The issuer could not compare its records with those of the cluster.');

  if (flags.list === true || flags.revoke !== undefined) {
    const invitations = listInvitations(folder, now)
      .filter(({ id }) => id === (flags.revoke ?? id))
      .map((one) => ({ ...one, expires: new Date(one.expires).toISOString() }));
    const rows = invitations.map((one) => [
      one.id,
      one.state,
      `${one.usedBy.length} of ${one.uses}`,
      one.expires,
      one.usedBy.join(', '),
    ]);
    const text =
      rows.length === 0 ? 'There are no invitations.' : table([['ID', 'state', 'uses', 'expires', 'used by'], ...rows]);
    report.result({ schemaVersion: 1, kind: 'invitations', invitations }, plain(text));
    return 0;
  }

  requireValidIssuer(context, 'invite');
  const replaces = flags.replace === undefined ? undefined : memberToReplace(context, flags.replace, synced?.up ?? []);
  await warnIfUnreachable(context);
  warnOfDependentClients(context);
  // The new host may take the token file or the members file from this host's copy, which must be fresh.
  const node = HostNode.find();
  if (node?.enrollment.stage === 'member' && synced !== null) await depositSettings(context, node);
  restrictOutput(environment.stdout);
  const created = createInvitation(folder, { uses, now, lifetimeMs, replaces }, environment.random);
  const [invitation, expires] = [formatInvitation(created), new Date(now + lifetimeMs).toISOString()];
  report.note(
    `Invitation ${created.id} admits ${uses === 1 ? 'one host' : `${uses} hosts`}${replaces === undefined ? '' : ` in the place of "${replaces.id}"`} until ${expires}. Keep it secret. On the new host, run install.sh or hyper-install with --join FILE.`,
  );
  report.result({ schemaVersion: 1, kind: 'invitation', id: created.id, uses, expires, invitation }, invitation);
  return 0;
}

function memberToReplace({ report }: Context, name: string, up: readonly string[]): Member {
  const { members, localMember } = HOST_ISSUER.readState();
  const member = members.find(({ id }) => id === name);
  if (member === undefined)
    throw usageError(
      `${JSON.stringify(name.slice(0, 80))} is not a member. The members are: ${quotedList(members.map(({ id }) => id)) || 'none yet'}.`,
      'To add a host under a name that is free, leave out --replace.',
    );
  if (members.length === 1)
    throw usageError(
      `"${name}" is the only member, so no other could give its replacement the data.`,
      'Let the new host join under another name. If the data is lost, rebuild the cluster from a backup.',
    );
  if (up.includes(name))
    report.note(
      `Node "${name}" still runs. Before the new host joins, check that hypersync status tolerates a failure, and run this on the old host: sudo systemctl disable --now hypersync@${name}`,
    );
  if (name === localMember)
    report.note(
      'The issuer stays on this host. Before you retire the host, move it with hypersync issuer backup and issuer restore.',
    );
  return member;
}

/** Without the old CA's key, a new host can get a certificate only from the new CA. */
function warnOfDependentClients({ environment, report }: Context): void {
  if (HOST_ISSUER.readPreviousAuthority() !== null) return;
  const names = dependentClients(HOST_ISSUER, environment.clock.now()).map(({ name }) => name);
  if (names.length === 0) return;
  report.warn(
    `These clients cannot connect to the new host until they trust the new CA: ${quotedList([...new Set(names)])}. Their step follows in phase 2 of sudo hypersync issuer status.`,
  );
}

/** A NAT may keep a host from reaching its own address, so that is only a warning. */
async function warnIfUnreachable({ report }: Context): Promise<void> {
  const { address } = HOST_ISSUER.readSettings();
  const result = await probe(address);
  if (result.kind === 'open') return;
  report.warn(
    `The invitation names the issuer at ${address}, which this host cannot reach: ${result.why}. If the address has changed, run sudo hypersync issuer start --address HOST, and invite again.`,
  );
}

/** A shell creates the target of a redirection with the usual mode, which lets every user read the secret. */
function restrictOutput(stdout: Output): void {
  const { fd } = stdout as Partial<typeof process.stdout>;
  if (fd !== undefined && fstatSync(fd).isFile()) fchmodSync(fd, 0o600);
}
