/**
 * What a node can find wrong with its data:
 *
 * - `segment`: a segment or a head of a checkpoint is missing or corrupt.
 * - `index`: the key index is corrupt.
 * - `file`: another file of the data directory is missing or corrupt.
 * - `divergence`: the state differs from that of a majority of the members.
 * - `dispute`: the state differs from that of another member, and no majority says which is right.
 */
export const FINDING_KINDS = ['segment', 'index', 'file', 'divergence', 'dispute'] as const;

export type FindingKind = (typeof FINDING_KINDS)[number];

/** One problem that a node has found in its data. */
export interface Finding {
  readonly kind: FindingKind;
  /** The path of the file; null for a difference between members. */
  readonly file: string | null;
  readonly problem: string;
}
