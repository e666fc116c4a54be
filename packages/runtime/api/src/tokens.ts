import { codes, HyperSyncError } from '@hypersync/base';
import { holderOf, type ClientToken } from '@hypersync/network';
import { ROLES, type ClientIdentity } from '@hypersync/access';

/**
 * Parses an access list. Each line is `<role> <name> <sha256>` for a token or certificate, with the digest as sha256sum
 * or openssl prints it. `#` starts a comment.
 * @throws HS-1007 with the line number. The last column is never quoted, because it might hold a token by mistake.
 */
export function parseTokens(text: string, source: string): readonly ClientToken[] {
  const tokens = text.split('\n').flatMap((line, i): ClientToken[] => {
    const [role, name, printed = '', more] = line.replace(/#.*/, '').trim().split(/\s+/);
    if (role === '') return [];
    const sha256 = printed.replaceAll(':', '').toLowerCase();
    const fine = [...ROLES, 'none'].includes(role ?? '') && name !== undefined && /^[0-9a-f]{64}$/.test(sha256);
    if (fine && more === undefined) return [{ role: role as ClientToken['role'], name, sha256 }];
    throw new HyperSyncError(codes.invalidConfiguration, `${source}:${i + 1} is not a valid token entry.`, {
      hint: 'Each line must have a role (read, write, admin, or none to revoke), a name, and the SHA-256 of the token or certificate.',
    });
  });
  const open = tokens.filter(({ role }) => role !== 'none');
  const twice = open.find(({ name }, i) => open.findIndex((token) => token.name === name) < i);
  if (twice === undefined) return tokens;
  throw new HyperSyncError(codes.invalidConfiguration, `${source} has two tokens named "${twice.name}".`);
}

/** Identity of an anonymous caller of a loopback API without tokens. Local callers are trusted as admins. */
export const LOCAL_CALLER: ClientIdentity = { name: 'local', role: 'admin' };

/**
 * Identifies the caller by bearer token.
 * @throws HS-2301 if the token is missing or unknown.
 */
export function identify(tokens: readonly ClientToken[], authorization: string | undefined): ClientIdentity {
  const token = /^Bearer +([\x21-\x7e]{1,512}) *$/i.exec(authorization ?? '')?.[1];
  if (token === undefined)
    throw new HyperSyncError(
      codes.apiUnauthenticated,
      'The request has neither a bearer token nor a client certificate.',
    );
  const holder = holderOf(token, tokens);
  if (holder === null) throw new HyperSyncError(codes.apiUnauthenticated, 'The token is unknown or revoked.');
  return holder;
}
