/** @file `@hypersync/mechanism-merkle-tree/proofs`: inclusion, absence, range and consistency proofs. */
export { decodeProof, proveInclusion, verifyInclusion, type InclusionProof } from './verification/proof.ts';
export {
  proveAbsence,
  proveConsistency,
  proveRange,
  verifyAbsence,
  verifyConsistency,
  verifyRange,
  type RowChange,
} from './verification/set-proofs.ts';
export type { Row } from './row.ts';
export { rootHash, treeOf, type Tree } from './search-tree.ts';
