/** @file Decides which of the vendor's signed files warrant a new generation although no package has changed. */
import { bytesEqual, canonicalJson, LIMITS, type JsonValue } from '@hypersync/base';
import { parseLicenseKeys } from '@hypersync/entitlement';
import { parseRevocationList, yankOf, type LockFile, type TierId } from '@hypersync/manifest';
import type { Context } from '../context.ts';
import { isFileFailure } from '../error-kinds.ts';
import type { Origin } from '../sources/origin.ts';

/** The files that say who may sign, and with what evidence. */
const TRUST = /root\.json$|policy|evidence/;

/** Returns the name under which a plan lists the manifest of its tier. */
export const manifestRecord = (tier: TierId): string => `${tier}.manifest.json`;

/**
 * Lists the signed metadata files that differ from the generation's in a way that concerns this host. Everything else,
 * such as another customer's revocation, reaches the nodes through the installation's newest metadata.
 */
export function changedRecords({ environment, store }: Context, lock: LockFile, origin: Origin): readonly string[] {
  const folder = `${store.root}/generations/${lock.generation}/metadata`;
  const differs = (name: string, bytes: Uint8Array): boolean => {
    const concern = concernIn(name, lock);
    if (concern === null) return false;
    try {
      const kept = environment.fs.readFile(`${folder}/${name}`, LIMITS.tufTargetsBytes);
      return !bytesEqual(kept, bytes) && canonicalJson(concern(kept)) !== canonicalJson(concern(bytes));
    } catch (thrown) {
      // A missing, damaged or unreadable file counts as changed, so that a new generation replaces it.
      if (isFileFailure(thrown)) return true;
      throw thrown;
    }
  };
  const changed = [...origin.catalog.files()].flatMap(([name, bytes]) => (differs(name, bytes) ? [name] : []));
  if (lock.manifest.sha512 !== origin.manifest.sha512) changed.push(manifestRecord(origin.manifest.manifest.tier));
  return changed.sort();
}

/** Returns a function that extracts what a file says about an installation, or null if it says nothing. */
function concernIn(name: string, { runtime, plugins }: LockFile): ((bytes: Uint8Array) => JsonValue) | null {
  if (TRUST.test(name)) return (bytes) => Buffer.from(bytes).toString('base64');
  if (name === 'license-keys.json') return (bytes) => parseLicenseKeys(bytes, name).keys.map(({ kid }) => kid);
  if (name !== 'revocations.json') return null;
  return (bytes) => {
    const list = parseRevocationList(bytes, name);
    return [runtime, ...Object.values(plugins)].map((one) => yankOf(list, one.name, one.version)?.level ?? null);
  };
}
