import type { LockFile, SignerPolicy } from '@hypersync/manifest';

/** Describes the installed packages whose signing key the vendor has since revoked, if there are any. */
export function describeRevokedSigners(lock: LockFile, { keys }: SignerPolicy): string | null {
  const revoked = new Set(keys.filter((key) => key.revoked).map(({ id }) => id));
  const affected = [lock.runtime, ...Object.values(lock.plugins)].filter(({ evidence }) =>
    evidence.keys.some((id) => revoked.has(id)),
  );
  if (affected.length === 0) return null;
  const ids = new Set(affected.flatMap(({ evidence }) => evidence.keys).filter((id) => revoked.has(id)));
  return `${affected.length} installed package(s) were verified with ${[...ids].join(', ')}, which the vendor has revoked`;
}
