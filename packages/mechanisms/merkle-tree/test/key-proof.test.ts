// @module-tag slow
import { createHash } from 'node:crypto';
import { KeyedCluster } from '@hypersync/testkit/consensus';
import { describe, expect, it } from 'vitest';
import plugin from '../src/index.ts';
import { verifyKeyProof } from '../../../runtime/client/src/operations/key-proof.ts';
import type { KeyProof, ProofRow } from '../src/verification/key-proof.ts';

const valueOf = (i: number): string => 'v'.repeat(i);
const cluster = new KeyedCluster(plugin, ['a', 'b']);
for (let i = 0; i < 60; i++) cluster.put('a', `key é${i}`, valueOf(i));
cluster.delete('a', 'gone');
const root = cluster.call('a', 'tree.root')['root'] as string;
const prove = (key: string) => cluster.call('a', 'tree.prove', { key })['proof'] as KeyProof;
const proveAbsence = (of: string) => cluster.call('a', 'tree.absence', { of })['proof'] as KeyProof;

/** Follows the README with nothing of src. Returns the proven value, or null for none. */
function verifyAsDocumented({ key, row, value, path }: KeyProof): string | null {
  const sha = (bytes: Iterable<number>) => createHash('sha256').update(Uint8Array.from(bytes)).digest('hex');
  const leb = (n: number): number[] => (n < 128 ? [n] : [128 + (n % 128), ...leb(Math.floor(n / 128))]);
  const text = (s: string) => [...leb(Buffer.byteLength(s)), ...Buffer.from(s)];
  const raw = (hex: string | null = null) => [...Buffer.from(hex ?? '', 'hex')];
  const hashOf = (r: ProofRow) =>
    sha([0, text(r.key), leb(r.counter), text(r.author), leb(r.sequence), r.kind, leb(r.size), raw(r.content)].flat());

  let expected: string | null = root;
  for (const { level, at, rows, children, before, after } of path) {
    const bitmap: number[] = [];
    for (const [i, child] of children.entries()) bitmap[i >> 3] = (bitmap[i >> 3] ?? 0) + (child ? 2 ** (i % 8) : 0);
    const body = children.flatMap((child, i) => [...raw(child), ...raw(rows[i])]);
    expect(sha([1, level, ...leb(rows.length), ...bitmap, ...body])).toBe(expected);
    expected = children[at]!;
    if (!row && at > 0) expect([hashOf(before!), before!.key < key]).toEqual([rows[at - 1], true]);
    if (!row && at < rows.length) expect([hashOf(after!), after!.key > key]).toEqual([rows[at], true]);
  }
  if (!row) return expected;
  const bytes = Buffer.from(value!, 'base64');
  expect(hashOf(row)).toBe(path.at(-1)!.rows[path.at(-1)!.at]);
  expect(row).toMatchObject({ key, size: bytes.length, content: row.size > 32 ? sha(bytes) : bytes.toString('hex') });
  return row.kind === 0 ? bytes.toString() : null;
}

/** Yields copies of a JSON value in which one part is changed or missing. */
function* mutationsOf(json: unknown): Generator {
  yield undefined;
  if (typeof json === 'number') yield* [json + 1, -1, 0.5];
  else if (typeof json === 'string') yield (json.startsWith('0') ? '1' : '0') + json.slice(1);
  else if (json === null) yield '0'.repeat(64);
  else if (Array.isArray(json)) {
    yield json.slice(0, -1);
    for (const [i, item] of json.entries()) for (const other of mutationsOf(item)) yield json.with(i, other);
  } else if (typeof json === 'object') {
    for (const [name, item] of Object.entries(json))
      for (const other of mutationsOf(item)) yield { ...json, [name]: other };
  }
}

describe('a JSON proof', () => {
  it('shows a value to both verifiers and names no other key', () => {
    for (let i = 0; i < 60; i++) {
      const proof = prove(`key é${i}`);
      expect(verifyKeyProof(root, proof.key, proof)).toEqual({
        kind: 'present',
        value: new TextEncoder().encode(valueOf(i)),
      });
      expect(verifyAsDocumented(proof)).toBe(valueOf(i));
      expect(new Set(JSON.stringify(proof).match(/key é\d+/g))).toEqual(new Set([proof.key]));
    }
  });

  it('shows that a key is deleted or was never written, also in an empty tree', () => {
    for (const proof of [prove('gone'), ...['', 'key é30x', 'z'].map(proveAbsence)]) {
      expect(verifyKeyProof(root, proof.key, proof)).toEqual({ kind: 'absent' });
      expect(verifyAsDocumented(proof)).toBeNull();
    }
    const empty = cluster.call('b', 'tree.absence', { of: 'k' });
    expect(verifyKeyProof(empty['root'] as string, 'k', empty['proof']).kind).toBe('absent');
    expect(verifyKeyProof(root, 'k', empty['proof']).kind).toBe('invalid');
  });

  it('is withheld by tree.prove if it would reveal neighbors', () => {
    expect(cluster.call('a', 'tree.prove', { key: 'missing' })).toEqual({ root, found: false, proof: null });
  });

  it('is invalid after any change, and for any other key that exists', () => {
    for (const proof of [prove('key é40'), proveAbsence('key é30x')]) {
      for (const changed of mutationsOf(proof)) expect(verifyKeyProof(root, proof.key, changed).kind).toBe('invalid');
      for (const key of ['key é30', 'key é31'])
        expect(verifyKeyProof(root, key, { ...proof, key }).kind).toBe('invalid');
    }
  });
});
