/** @file Answers `npm audit` with the vendor's recalls. */
import type { IncomingMessage } from 'node:http';
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import { codes, errorFrom, HyperSyncError, LIMITS, parseJson, sha256Hex, toUtf8 } from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import { tierCovers, type TierId } from '@hypersync/manifest';
import { tierOf } from '../access.ts';
import type { Tree } from '../tree/tree.ts';

/** The versions of each package that a project has installed. */
export type AuditedVersions = ReadonlyMap<string, readonly unknown[]>;

const SEVERITY = { hidden: 'low', warn: 'moderate', block: 'high', quarantine: 'critical' } as const;

/**
 * Reads the body of npm's bulk advisory request, which npm compresses.
 * @throws HS-1817.
 */
export async function readAuditRequest(request: IncomingMessage): Promise<AuditedVersions> {
  const maxBytes = LIMITS.auditRequestBytes;
  try {
    const chunks: Buffer[] = [];
    let size = 0;
    for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
      size += chunk.length;
      if (size > maxBytes) throw new RangeError(`It is larger than ${maxBytes} bytes.`);
      chunks.push(chunk);
    }
    const body = Buffer.concat(chunks);
    const isZipped = request.headers['content-encoding'] === 'gzip';
    const bytes = isZipped ? await promisify(gunzip)(body, { maxOutputLength: maxBytes }) : body;
    const value = parseJson(bytes, { maxBytes, maxDepth: 3, source: 'The body' });
    if (!isObject(value) || !Object.values(value).every(Array.isArray))
      throw new TypeError('It must map the names of packages to lists of versions.');
    return new Map(Object.entries(value as Record<string, readonly unknown[]>));
  } catch (cause) {
    throw new HyperSyncError(codes.auditRejected, `The audit request is invalid. ${errorFrom(cause).message}`, {
      cause,
    });
  }
}

/** Returns an advisory for each audited version that is recalled, as far as the caller's tier includes it. */
export function advisoriesFor(tree: Tree, tier: TierId, audited: AuditedVersions, origin: string) {
  const recalls = tree.revocations.yanked.filter(({ package: name, version }) => {
    const needed = tierOf(tree, name, version);
    return audited.get(name)?.includes(version) === true && needed !== null && tierCovers(tier, needed);
  });
  const byPackage = Map.groupBy(recalls, (recall) => recall.package);
  return Object.fromEntries(
    byPackage.entries().map(([name, list]) => [
      name,
      list.map(({ version, level, reason, replacement }) => ({
        // npm caches an advisory by its ID.
        id: Number.parseInt(sha256Hex(toUtf8(`${name}@${version} ${level}`)).slice(0, 8), 16),
        url: `${origin}/${name}`,
        title: `Recalled (level ${level}): ${reason}${replacement === null ? '' : ` Use ${replacement} instead.`}`,
        severity: SEVERITY[level],
        vulnerable_versions: version,
        cwe: [],
        cvss: { score: 0, vectorString: null },
      })),
    ]),
  );
}
