/** @file Invitations. Root writes one file for each, which holds only a digest of its secret. */
import { hash, timingSafeEqual } from 'node:crypto';
import { rmSync } from 'node:fs';
import { codes, HyperSyncError, type Random } from '@hypersync/base';
import { authorityHash, type Invitation } from '@hypersync/base/enrollment';
import { count, flag, optional, record, text } from '@hypersync/base/shape';
import { readRecord, writeRecord } from './files.ts';
import type { IssuerFolder, Use } from './folder.ts';
import { recordKey } from './issued.ts';
import { MEMBER, type Member, type Ticket } from './protocol.ts';

interface Stored {
  readonly id: string;
  readonly sha256: string;
  readonly uses: number;
  /** In ms since the Unix epoch. */
  readonly expires: number;
  readonly isRevoked: boolean;
  /** The member that the invited host replaces. */
  readonly replaces?: Member | undefined;
}

/** An invitation as `listInvitations` reports it. */
export interface InvitationStatus extends Pick<Stored, 'id' | 'uses' | 'expires'> {
  readonly state: 'open' | 'used' | 'expired' | 'revoked';
  readonly usedBy: readonly string[];
}

const STORED = record<Stored>({
  id: text,
  sha256: text,
  uses: count,
  expires: count,
  isRevoked: flag,
  replaces: optional(MEMBER),
});

/** An expired invitation is kept for this long, so that its holder is told why it fails. */
const KEPT_MS = 30 * 86_400_000;

const fileOf = (folder: IssuerFolder, id: string): string => folder.file(`invitation-${id}.json`);

/** Creates an invitation, and deletes the invitations that expired long ago. Only the result holds the secret. */
export function createInvitation(
  folder: IssuerFolder,
  {
    uses,
    now,
    lifetimeMs,
    replaces,
  }: Readonly<Record<'uses' | 'now' | 'lifetimeMs', number>> & Pick<Stored, 'replaces'>,
  random: Random,
): Invitation {
  const issuer = folder.readSettings().address;
  for (const { id, expires } of folder.readAll('invitation', STORED))
    if (expires + KEPT_MS < now) deleteInvitation(folder, id);

  const id = Buffer.from(random.bytes(4)).toString('hex');
  const secret = Buffer.from(random.bytes(32)).toString('base64url');
  const expires = Math.round(now + lifetimeMs);
  writeRecord(fileOf(folder, id), { id, sha256: hash('sha256', secret), uses, expires, isRevoked: false, replaces });
  return { issuer, authority: authorityHash(folder.readAuthority().certificate), id, secret };
}

/** Lists the invitations, the first to expire first. */
export function listInvitations(folder: IssuerFolder, now: number): readonly InvitationStatus[] {
  const { uses } = folder.readState();
  return folder
    .readAll('invitation', STORED)
    .map((stored) => statusOf(stored, uses, now))
    .toSorted((a, b) => a.expires - b.expires);
}

/** Revokes an invitation, and returns false if it does not exist. */
export function revokeInvitation(folder: IssuerFolder, id: string): boolean {
  const stored = findInvitation(folder, id);
  if (stored === null) return false;
  const { sha256, expires } = stored;
  recordKey(folder, { sha256, name: id, role: 'invitation', authority: '', issued: 0, expires, isRevoked: true });
  writeRecord(fileOf(folder, id), { ...stored, isRevoked: true });
  return true;
}

/** Revokes the invitations whose secrets have these digests. */
export function revokeListed(folder: IssuerFolder, digests: ReadonlySet<string>): void {
  for (const { id, sha256, isRevoked } of folder.readAll('invitation', STORED))
    if (!isRevoked && digests.has(sha256)) revokeInvitation(folder, id);
}

export function deleteInvitation(folder: IssuerFolder, id: string): void {
  rmSync(fileOf(folder, id), { force: true });
}

/** Returns an invitation, or null if the ID is unknown or malformed. */
export function findInvitation(folder: IssuerFolder, id: string): Stored | null {
  return /^[0-9a-f]{8}$/.test(id) ? readRecord(fileOf(folder, id), STORED) : null;
}

/**
 * Checks that the holder of a ticket may use it.
 * @param uses The uses that count against the invitation.
 * @throws HS-2902 if the secret is wrong, or the invitation is revoked, used up or expired.
 */
export function checkTicket(folder: IssuerFolder, { id, secret }: Ticket, uses: readonly Use[], now: number): void {
  // An unknown invitation yields an empty digest, which the comparison of the lengths refuses.
  const sha256 = Buffer.from(findInvitation(folder, id)?.sha256 ?? '', 'hex');
  const given = hash('sha256', secret, 'buffer');
  if (sha256.length !== given.length || !timingSafeEqual(sha256, given)) throw unknown();
  checkOpen(folder, id, uses, now);
}

/** @throws HS-2902 unless the invitation can admit another host. */
export function checkOpen(folder: IssuerFolder, id: string, uses: readonly Use[], now: number): void {
  const stored = findInvitation(folder, id);
  if (stored === null) throw unknown();
  const { state, usedBy, expires } = statusOf(stored, uses, now);
  if (state === 'open') return;
  const reason = {
    revoked: 'was revoked',
    used: `has already been used, by ${usedBy.map((name) => `"${name}"`).join(', ')}`,
    expired: `expired at ${new Date(expires).toISOString()}`,
  }[state];
  throw new HyperSyncError(codes.invitationRefused, `Invitation ${id} ${reason}.`);
}

function statusOf({ id, uses, expires, isRevoked }: Stored, all: readonly Use[], now: number): InvitationStatus {
  const usedBy = all.filter(({ invitation }) => invitation === id).map(({ member }) => member.id);
  const status = { id, uses, expires, usedBy };
  if (isRevoked) return { ...status, state: 'revoked' };
  if (usedBy.length >= uses) return { ...status, state: 'used' };
  return { ...status, state: now > expires ? 'expired' : 'open' };
}

const unknown = (): HyperSyncError =>
  new HyperSyncError(codes.invitationRefused, 'The issuer does not know this invitation.');
