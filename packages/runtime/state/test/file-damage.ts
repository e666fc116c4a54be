/** @file The ways in which a disk or an operator can damage one file. */
import { existsSync, readFileSync, renameSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import type { Prng } from '@hypersync/consensus-kit';

const PAGE_BYTES = 4096;
const WRITE_VERSION_OFFSET = 18;

export interface DamageTarget {
  readonly random: Prng;
  readonly path: string;
  /** What the file held earlier, or what a similar file holds. */
  readonly other: Buffer;
}

/** Changes a file in place. It must not be empty. */
function edit({ random, path }: DamageTarget, change: (bytes: Buffer, page: Buffer, pageAt: number) => void): void {
  const bytes = readFileSync(path);
  const at = PAGE_BYTES * random.between(0, Math.ceil(bytes.length / PAGE_BYTES) - 1);
  change(bytes, bytes.subarray(at, at + PAGE_BYTES), at);
  writeFileSync(path, bytes, { flag: 'r+' });
}

function flipBit(random: Prng, bytes: Buffer): void {
  bytes[random.between(0, bytes.length - 1)]! ^= 1 << random.between(0, 7);
}

export const FILE_DAMAGES: Readonly<Record<string, (target: DamageTarget) => void>> = {
  'flipped bit': (target) => edit(target, (bytes) => flipBit(target.random, bytes)),
  'flipped bit in a page header': (target) => edit(target, (_, page) => flipBit(target.random, page.subarray(0, 24))),
  'flipped bit in the file header': (target) => edit(target, (bytes) => flipBit(target.random, bytes.subarray(0, 100))),
  'zeroed page': (target) => edit(target, (_, page) => page.fill(0)),
  'page of another copy': (target) => edit(target, (_, page, at) => target.other.subarray(at).copy(page)),
  'misdirected page': (target) =>
    edit(target, (bytes, page, at) => bytes.copy(page, 0, at === 0 ? bytes.length >> 1 : at - PAGE_BYTES)),
  truncation: ({ random, path }) => truncateSync(path, random.between(0, readFileSync(path).length - 1)),
  deletion: ({ path }) => rmSync(path),
  'overwritten by another copy': ({ path, other }) => writeFileSync(path, other),
  'replaced by another copy'({ path, other }) {
    writeFileSync(`${path}.other`, other);
    renameSync(`${path}.other`, path);
  },
};

/** Runs a statement on a random row of a random table. SQLite itself finds nothing wrong with the result. */
function editRow({ random, path }: DamageTarget, statement: (table: string) => string): void {
  using database = new DatabaseSync(path);
  database.exec('PRAGMA synchronous = OFF');
  const table = random.pick(['blocks', 'blocks', 'blocks', 'segments', 'root']);
  const ids = database.prepare(`SELECT id FROM ${table}`).all();
  database.prepare(`${statement(table)} WHERE id = ?`).run(Number(random.pick(ids)['id']));
}

export const ROW_DAMAGES: Readonly<Record<string, (target: DamageTarget) => void>> = {
  'lost row': (target) => editRow(target, (table) => `DELETE FROM ${table}`),
  'altered row'(target) {
    const values = ['NULL', "'text'", '9223372036854775807', "x''", 'substr(bytes, 1, 40)'];
    editRow(target, (table) => `UPDATE ${table} SET bytes = ${target.random.pick(values)}`);
  },
  'content of another row': (target) =>
    editRow(target, (table) => `UPDATE ${table} SET bytes = (SELECT bytes FROM ${table} ORDER BY id DESC LIMIT 1)`),
};

export const contentOf = (path: string): Buffer => (existsSync(path) ? readFileSync(path) : Buffer.alloc(0));

/** Whether SQLite's own structures are intact, including those that only a write uses, such as the free lists. */
export function isStructureIntact(path: string): boolean {
  // SQLite opens a file with an unknown write version as read-only, and does not count that as damage.
  if (contentOf(path)[WRITE_VERSION_OFFSET]! > 2) return false;
  using database = new DatabaseSync(path);
  return database.prepare('PRAGMA integrity_check').get()?.['integrity_check'] === 'ok';
}
