import {
  canonicalJson,
  codes,
  errorFrom,
  HyperSyncError,
  LIMITS,
  parseJson,
  sha256Hex,
  toUtf8,
  type JsonValue,
} from '@hypersync/base';
import { anyText, count, isObject, record } from '@hypersync/base/shape';

/** One entry of the audit log, stored as one line of canonical JSON. */
export interface AuditEntry {
  /** Sequence number, starting at 1, without gaps. */
  readonly number: number;
  /** Time by this machine's clock, in ISO 8601, UTC. */
  readonly at: string;
  readonly node: string;
  /** The actor; see {@link AuditedAct.by}. */
  readonly by: string;
  /**
   * An event ID from `describeEvent`, the name of an administrative action such as `migration.asked`, or `decisions`.
   */
  readonly event: string;
  readonly facts: Readonly<Record<string, JsonValue>>;
  /** The `hash` of the previous entry; all zeros in the first entry. */
  readonly previous: string;
  /** SHA-256 of the canonical JSON of all other fields, in hex. */
  readonly hash: string;
}

const isAuditEntry = record<AuditEntry>({
  number: count,
  at: anyText,
  node: anyText,
  by: anyText,
  event: anyText,
  facts: (facts): facts is AuditEntry['facts'] => isObject(facts),
  previous: anyText,
  hash: anyText,
});

/** The `previous` hash of the first entry. */
export const ZERO_HASH = '0'.repeat(64);

/** Computes an entry's hash and the line to store for it. */
export function hashEntry(entry: Omit<AuditEntry, 'hash'>): { readonly hash: string; readonly line: string } {
  const hash = hashOf(entry);
  return { hash, line: `${canonicalJson({ ...entry, hash })}\n` };
}

/**
 * Parses one line and checks its hash.
 *
 * @param source The file and line number, for error messages.
 * @throws HS-2081 if the line is not a valid entry.
 */
export function readEntry(line: Uint8Array, source: string): AuditEntry {
  let entry: unknown;
  try {
    entry = parseJson(line, { maxBytes: LIMITS.auditLineBytes, maxDepth: 8, source });
  } catch (cause) {
    throw new HyperSyncError(
      codes.auditLogModified,
      `${source} is not a valid audit entry: ${errorFrom(cause).message}`,
      { cause },
    );
  }
  if (!isAuditEntry(entry))
    throw new HyperSyncError(
      codes.auditLogModified,
      `${source} is not a valid audit entry: a field is missing or malformed.`,
      { details: { source } },
    );
  const { hash, ...rest } = entry;
  if (hash === hashOf(rest)) return entry;
  throw new HyperSyncError(
    codes.auditLogModified,
    `The audit entry at ${source} was modified: its hash does not match.`,
    {
      details: { source },
    },
  );
}

function hashOf(entry: Omit<AuditEntry, 'hash'>): string {
  return sha256Hex(toUtf8(canonicalJson(entry)));
}
