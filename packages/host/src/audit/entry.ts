import {
  canonicalJson,
  codes,
  HyperSyncError,
  LIMITS,
  parseJson,
  sha256Hex,
  toUtf8,
  type JsonValue,
} from '@hypersync/base';

/** One line of the audit log. */
export interface AuditEntry {
  /** From 1 on, without gaps. */
  readonly number: number;
  /** ISO 8601, UTC, by this machine's clock. */
  readonly at: string;
  readonly node: string;
  /** Who did it: as `AuditedAct.by`. */
  readonly by: string;
  /** `migration.started`, `decisions`, ...: the ids of `tellEvent`, and those of administrative acts. */
  readonly event: string;
  readonly facts: Readonly<Record<string, JsonValue>>;
  /** `hash` of the entry before; of the first: zeros. */
  readonly previous: string;
  /** SHA-256 over the canonical JSON of all the rest, hex. */
  readonly hash: string;
}

export const NOTHING_BEFORE = '0'.repeat(64);

/** An entry with its hash, and the line that stands for it. */
export function sealEntry(entry: Omit<AuditEntry, 'hash'>): { readonly hash: string; readonly line: string } {
  const hash = hashOf(entry);
  return { hash, line: `${canonicalJson({ ...entry, hash })}\n` };
}

/** Throws HS-2081 for anything that `sealEntry` did not make. `source` is file and line. */
export function readEntry(line: Uint8Array, source: string): AuditEntry {
  let entry: AuditEntry;
  try {
    entry = parseJson(line, { maxBytes: LIMITS.auditLineBytes, maxDepth: 8, source }) as unknown as AuditEntry;
  } catch (cause) {
    throw new HyperSyncError(codes.auditLogModified, `${source} is no entry: ${(cause as Error).message}`, { cause });
  }
  const { hash, ...rest } = Object(entry) as AuditEntry;
  if (hash === hashOf(rest)) return entry;
  throw new HyperSyncError(codes.auditLogModified, `${source} was changed: its hash is another.`, {
    details: { source },
  });
}

function hashOf(entry: Omit<AuditEntry, 'hash'>): string {
  return sha256Hex(toUtf8(canonicalJson(entry)));
}
