import { isDeepStrictEqual } from 'node:util';
import { codes, HyperSyncError } from '@hypersync/base';
import { holderOf, type ClientToken } from '@hypersync/network';
import { ROLES, type ClientIdentity } from '@hypersync/access';

/**
 * Parses an access list. Each line is `<role> <name> <sha256>` for a token or certificate, with the digest as sha256sum
 * or openssl prints it. `#` starts a comment.
 * @throws HS-1007 with the line number. The last column is never quoted, because it might hold a token by mistake.
 */
export function parseTokens(text: string, source: string): readonly ClientToken[] {
  const tokens = linesOf(text).flatMap((line, i): ClientToken[] => {
    if (line === '') return [];
    const token = tokenOf(line);
    if (token !== null) return [token];
    throw new HyperSyncError(codes.invalidConfiguration, `${source}:${i + 1} is not a valid token entry.`, {
      hint: 'Each line must have a role (read, write, admin, or none to revoke), a name, and the SHA-256 of the token or certificate.',
    });
  });
  const open = tokens.filter(({ role }) => role !== 'none');
  const twice = open.find(({ name }, i) => open.findIndex((token) => token.name === name) < i);
  if (twice === undefined) return tokens;
  throw new HyperSyncError(codes.invalidConfiguration, `${source} has two tokens named "${twice.name}".`);
}

/**
 * Returns what remains of the list in force under a text that `parseTokens` has refused. Such a text grants
 * nothing new and lifts no revocation, but it withdraws every entry that it no longer lists correctly. A digest on an
 * invalid line counts as revoked, because that line may be a misspelled revocation.
 */
export function remainingTokens(inForce: readonly ClientToken[], text: string): readonly ClientToken[] {
  const listed = linesOf(text).flatMap((line): ClientToken[] => {
    const token = tokenOf(line);
    const sha256 = /[0-9a-f]{64}/.exec(line.replaceAll(':', '').toLowerCase())?.[0];
    if (token !== null) return [token];
    return sha256 === undefined ? [] : [{ role: 'none', name: 'invalid', sha256 }];
  });
  const isIn = (tokens: readonly ClientToken[], token: ClientToken): boolean =>
    tokens.some((one) => isDeepStrictEqual(one, token));
  return [
    ...inForce.filter((token) => token.role === 'none' || isIn(listed, token)),
    ...listed.filter((token) => token.role === 'none' && !isIn(inForce, token)),
  ];
}

const linesOf = (text: string): readonly string[] => text.split('\n').map((line) => line.replace(/#.*/, '').trim());

/** Parses one line of an access list; null if it is invalid. */
function tokenOf(line: string): ClientToken | null {
  const [word, name, printed = '', more] = line.split(/\s+/);
  const role = [...ROLES, 'none' as const].find((one) => one === word);
  const sha256 = printed.replaceAll(':', '').toLowerCase();
  const isValid = role !== undefined && name !== undefined && /^[0-9a-f]{64}$/.test(sha256) && more === undefined;
  return isValid ? { role, name, sha256 } : null;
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
