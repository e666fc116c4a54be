import { codes, HyperSyncError } from '@hypersync/base';
import { holderOf, ROLES, type ClientIdentity, type ClientToken, type Role } from '@hypersync/network';

/**
 * A file with a token or certificate on each line: `<role> <name> <sha256>`, the last as sha256sum or openssl print it; `#` begins a
 * remark. Throws HS-1007 with the line, and never says what stands in the last column: somebody may have put the token itself there.
 */
export function parseTokens(text: string, source: string): readonly ClientToken[] {
  const tokens = text.split('\n').flatMap((line, i): ClientToken[] => {
    const [role, name, printed = '', more] = line.replace(/#.*/, '').trim().split(/\s+/);
    if (role === '') return [];
    const sha256 = printed.replaceAll(':', '').toLowerCase();
    const fine = [...ROLES, 'none'].includes(role ?? '') && name !== undefined && /^[0-9a-f]{64}$/.test(sha256);
    if (fine && more === undefined) return [{ role: role as ClientToken['role'], name, sha256 }];
    throw new HyperSyncError(codes.invalidConfiguration, `${source}:${i + 1} is no token.`, {
      hint: 'A line has a role (read, write, admin, or none to take it back), a name, and the SHA-256 of the token or certificate.',
    });
  });
  const open = tokens.filter(({ role }) => role !== 'none');
  const twice = open.find(({ name }, i) => open.findIndex((token) => token.name === name) < i);
  if (twice === undefined) return tokens;
  throw new HyperSyncError(codes.invalidConfiguration, `${source} has two tokens of the name ${twice.name}.`);
}

/** Whoever reaches a loopback address without tokens owns the machine anyway. */
export const LOCAL_CALLER: ClientIdentity = { name: 'local', role: 'admin' };

/** Throws HS-2301. */
export function identify(tokens: readonly ClientToken[], authorization: string | undefined): ClientIdentity {
  const token = /^Bearer +([\x21-\x7e]{1,512}) *$/i.exec(authorization ?? '')?.[1];
  if (token === undefined)
    throw new HyperSyncError(codes.apiUnauthenticated, 'The request shows no token, nor the certificate of a client.');
  const holder = holderOf(token, tokens);
  if (holder === null) throw new HyperSyncError(codes.apiUnauthenticated, 'The token is not known here.');
  return holder;
}

/** Throws HS-2302. */
export function demandRole(caller: ClientIdentity, needed: Role): void {
  if (ROLES.indexOf(caller.role) >= ROLES.indexOf(needed)) return;
  throw new HyperSyncError(codes.apiForbidden, `This needs the role ${needed}; ${caller.name} has ${caller.role}.`, {
    details: { needed, role: caller.role },
  });
}
