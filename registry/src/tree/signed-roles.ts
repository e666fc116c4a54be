import { isHyperSyncError, LIMITS, parseJson, type JsonObject } from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import { readFileOf } from './tree-files.ts';

/** The current metadata of one TUF role. */
export interface SignedRole {
  /** `root`, `timestamp`, `snapshot`, `targets` or `tier-<slug>`. */
  readonly role: string;
  readonly version: number;
  /** The expiry time, in ms since the Unix epoch. */
  readonly expires: number;
  readonly bytes: Uint8Array;
  /** The hex SHA-512 digest of each target that the role lists, by path. */
  readonly targets: ReadonlyMap<string, string>;
}

/**
 * Lists the current TUF roles of a tree.
 * @param verified The files of the verified catalog, by local name. Tier roles are not among them and are read from the
 * tree. One that is missing or damaged is left out: it affects only its tier, and fsck reports it.
 */
export async function readSignedRoles(
  directory: string,
  verified: ReadonlyMap<string, Uint8Array>,
  rootVersion: number,
): Promise<readonly SignedRole[]> {
  const roles = ['root', 'timestamp', 'snapshot', 'targets'].flatMap((role) => {
    const bytes = verified.get(role === 'root' ? `${rootVersion}.root.json` : `${role}.json`);
    return bytes === undefined ? [] : [parseRole(role, bytes)];
  });
  const snapshot = verified.get('snapshot.json');
  for (const [file, listing] of snapshot === undefined ? [] : entriesOf(signedPart(snapshot)['meta'])) {
    const role = /^(tier-[a-z-]+)\.json$/.exec(file)?.[1];
    if (role === undefined) continue;
    try {
      const path = `tuf/metadata/${Number(listing['version'])}.${file}`;
      const bytes = await readFileOf(directory, path, LIMITS.tufTargetsBytes);
      if (bytes !== null) roles.push(parseRole(role, bytes));
    } catch (error) {
      if (!isHyperSyncError(error)) throw error;
    }
  }
  return roles.filter(({ expires }) => !Number.isNaN(expires));
}

function parseRole(role: string, bytes: Uint8Array): SignedRole {
  const { version, expires, targets } = signedPart(bytes);
  const digests = entriesOf(targets).flatMap(([path, { hashes }]) => {
    const sha512 = isObject(hashes) ? hashes['sha512'] : undefined;
    return typeof sha512 === 'string' ? [[path, sha512] as const] : [];
  });
  return {
    role,
    version: Number(version),
    expires: typeof expires === 'string' ? Date.parse(expires) : Number.NaN,
    bytes,
    targets: new Map(digests),
  };
}

function signedPart(bytes: Uint8Array): JsonObject {
  const limits = { maxBytes: LIMITS.tufTargetsBytes, maxDepth: LIMITS.manifestDepth, source: 'TUF metadata' };
  const document = parseJson(bytes, limits);
  return isObject(document) && isObject(document['signed']) ? document['signed'] : {};
}

function entriesOf(value: JsonObject[string] | undefined): readonly (readonly [string, JsonObject])[] {
  return Object.entries(isObject(value) ? value : {}).flatMap(([key, entry]) =>
    isObject(entry) ? [[key, entry] as const] : [],
  );
}
