import { toBase64 } from '@hypersync/consensus-kit';
import { toHex } from '../hex.ts';
import { headerOf, KINDS, type Row } from '../row.ts';
import { find, indexOfKey, pageHash, type Page, type Tree } from '../search-tree.ts';
import type { KeyProof, ProofPage, ProofRow } from './key-proof.ts';

/** Returns the JSON proof for a key. Only if the key has no row does it reveal other rows. */
export function proveKey(tree: Tree, key: string): KeyProof {
  const row = find(tree, key);
  const path: ProofPage[] = [];
  let page = tree;
  while (page !== null) {
    const { level, leaves } = page;
    const at = indexOfKey(page, key);
    const rows = leaves.map(({ hash }) => toHex(hash));
    const children = page.children.map((child) => (child === null ? null : toHex(pageHash(child))));
    path.push({ level, at, rows, children, ...(row === undefined && neighbors(page, at)) });
    page = leaves[at]?.row.key === key ? null : page.children[at]!;
  }
  if (row === undefined) return { format: 1, key, path };
  return { format: 1, key, row: proofRow(row), value: toBase64(row.value), path };
}

function neighbors({ leaves }: Page, at: number): Pick<ProofPage, 'before' | 'after'> {
  const before = leaves[at - 1]?.row;
  const after = leaves[at]?.row;
  return { ...(before && { before: proofRow(before) }), ...(after && { after: proofRow(after) }) };
}

function proofRow(row: Row): ProofRow {
  const header = headerOf(row);
  return { ...header, kind: KINDS.indexOf(row.kind), content: toHex(header.content) };
}
