import { fchmodSync, fstatSync } from 'node:fs';
import { formatInvitation } from '@hypersync/base/enrollment';
import { createInvitation, listInvitations, revokeInvitation } from '@hypersync/enrollment';
import { integerFlag, usageError, type Context } from '../../context.ts';
import type { Output } from '../../environment.ts';
import { plain, table } from '../../report.ts';
import { lifetimeFlag } from './flags.ts';
import { requireIssuer } from './host-issuer.ts';

export interface InviteFlags {
  readonly uses?: string;
  readonly expires?: string;
  readonly list?: boolean;
  readonly revoke?: string;
}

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

  restrictOutput(environment.stdout);
  const created = createInvitation(folder, { uses, now, lifetimeMs }, environment.random);
  const [invitation, expires] = [formatInvitation(created), new Date(now + lifetimeMs).toISOString()];
  report.note(
    `Invitation ${created.id} admits ${uses === 1 ? 'one host' : `${uses} hosts`} until ${expires}. Keep it secret. On the new host, run install.sh or hyper-install with --join FILE.`,
  );
  report.result({ schemaVersion: 1, kind: 'invitation', id: created.id, uses, expires, invitation }, invitation);
  return 0;
}

/** A shell creates the target of a redirection with the usual mode, which lets every user read the secret. */
function restrictOutput(stdout: Output): void {
  const { fd } = stdout as Partial<typeof process.stdout>;
  if (fd !== undefined && fstatSync(fd).isFile()) fchmodSync(fd, 0o600);
}
