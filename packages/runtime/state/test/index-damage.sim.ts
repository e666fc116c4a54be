import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { codes, isHyperSyncError } from '@hypersync/base';
import { Prng } from '@hypersync/consensus-kit';
import { expect, it } from 'vitest';
import { SEED } from '../../../../test/seed.ts';
import { IS_LONG } from '../../../../test/strict.ts';
import { isWithin } from '../src/kv/index/memtable.ts';
import type { Key } from '../src/kv/model/record.ts';
import { contentOf, FILE_DAMAGES, isStructureIntact, ROW_DAMAGES } from './file-damage.ts';
import { ALL_KEYS, StoreOnDisk } from './index-fixture.ts';

const GEOMETRY = { bytes: 32 * 1024, records: 48 };
const LEASES = [1, 2, Number.MAX_SAFE_INTEGER];
/** The long keys make the trees several levels deep. */
const KEYS: readonly Key[] = Array.from({ length: 400 }, (_, i) =>
  i === 0 ? '' : `${i}`.padStart(3, '0').padEnd(i % 50 === 1 ? 4096 : 20 + ((i * 37) % 300), '\xfe'),
);

interface Write {
  readonly revision: number;
  readonly keys: readonly Key[];
  readonly value: string | null;
  readonly lease: number;
}

/** Damages the files of a store, and compares all its answers with the list of its writes. */
class DamageTrial {
  readonly #random: Prng;
  readonly #disk = new StoreOnDisk(GEOMETRY);
  /** The writes to each key, oldest first. */
  readonly #history = new Map<Key, Write[]>(KEYS.map((key) => [key, []]));
  readonly #writes: Write[] = [];
  /** Earlier contents of the index file, and that of a store with another history. */
  readonly #copies: Buffer[] = [];
  /** The kinds of damage that have been reported, and the situations in which they were. */
  readonly reported = new Set<string>();

  constructor(seed: number) {
    this.#random = new Prng(seed);
  }

  async prepare(): Promise<Buffer> {
    for (let i = 0; i < 20; i++) await this.#advance();
    await this.#disk.reopen();
    return contentOf(this.#disk.indexFile);
  }

  async run(damages: number, foreignIndex: Buffer): Promise<void> {
    this.#copies.push(foreignIndex, await this.prepare());
    for (let i = 0; i < damages; i++) await this.#round();
  }

  async #round(): Promise<void> {
    const random = this.#random;
    const disk = this.#disk;
    const file = random.pick(['index', 'index', 'index', 'log', 'segment'] as const);
    const isRunning = random.chance(1, 2);
    await this.#advance();
    // Only a batch leaves something in the write-ahead log.
    if (file === 'log') while (contentOf(`${disk.indexFile}-wal`).length === 0) await this.#advance();
    const log = contentOf(`${disk.indexFile}-wal`);
    if (!isRunning) await disk.close();
    // A reopened store has nothing cached.
    else if (file !== 'log' && random.chance(2, 3)) await disk.reopen();
    if (!isRunning && file === 'log') writeFileSync(`${disk.indexFile}-wal`, log);
    if (random.chance(1, 4)) this.#copies.splice(1, this.#copies.length - 4, contentOf(disk.indexFile));

    const segmentPath = (): string => join(disk.directory, random.pick(disk.saved.refs).hash);
    const path = file === 'segment' ? segmentPath() : disk.indexFile + (file === 'log' ? '-wal' : '');
    const original = contentOf(path);
    const other = file === 'segment' ? contentOf(segmentPath()) : random.pick(this.#copies);
    const [kind, damage] = random.pick(Object.entries({ ...FILE_DAMAGES, ...(file === 'index' && ROW_DAMAGES) }));
    damage({ random, path, other });

    const situation = `${file} of a ${isRunning ? 'running' : 'stopped'} store`;
    try {
      await this.#useDamaged(isRunning);
    } catch (cause) {
      const isReported = isHyperSyncError(cause) && cause.code === codes.storageCorrupt && disk.findings.length > 0;
      if (!isReported) throw new Error(`${kind} in the ${situation}: ${String(cause)}`, { cause });
    }
    const findings = disk.findings.splice(0);
    for (const finding of findings) {
      assert.equal(finding.kind, file === 'segment' ? 'blob' : 'index');
      this.reported.add(kind).add(situation);
    }
    if (file === 'segment') writeFileSync(path, original);
    // Damage that nothing has met yet can surface here, but only once.
    await this.#recover().catch((thrown: unknown) => {
      assert(findings.length === 0 && disk.findings.length > 0, thrown as Error);
      return this.#recover();
    });
    if (file !== 'segment' && findings.length === 0) await this.#removeLatentDamage();
    disk.findings.length = 0;
  }

  /** Damage that leaves every row readable is reported by some later write, which must not be in another round. */
  async #removeLatentDamage(): Promise<void> {
    const disk = this.#disk;
    await disk.close();
    if (!isStructureIntact(disk.indexFile)) rmSync(disk.indexFile);
    await disk.reopen();
  }

  async #useDamaged(isRunning: boolean): Promise<void> {
    if (!isRunning) await this.#disk.reopen();
    if (this.#random.chance(1, 2)) await this.#advance();
    this.#check();
    this.#disk.keyspace.index.scrub().toArray();
  }

  /** Returns to the last checkpoint and repeats the later writes, as a node does. */
  async #recover(): Promise<void> {
    const disk = this.#disk;
    await disk.reopen();
    for (const { revision, keys, value, lease } of this.#writes.slice(disk.keyspace.state.revision - 1)) {
      disk.write(keys, value, lease);
      assert.equal(disk.keyspace.state.revision, revision);
    }
    await disk.checkpoint();
    disk.keyspace.index.scrub().toArray();
    this.#check();
  }

  async #advance(): Promise<void> {
    const random = this.#random;
    const disk = this.#disk;
    for (let i = 0; i < 3; i++) {
      const first = random.between(0, KEYS.length - 1);
      const isDelete = random.chance(1, 4);
      const keys = isDelete
        ? KEYS.slice(first, first + random.pick([5, 60])).filter((key) => this.#at(key) !== undefined)
        : [...new Set(Array.from({ length: 20 }, () => random.pick(KEYS)))];
      const revision = this.#writes.length + 2;
      const lease = isDelete ? 0 : random.pick([0, 0, ...LEASES]);
      const write = { revision, keys, value: isDelete ? null : `${revision}`.padEnd(8), lease };
      this.#writes.push(write);
      for (const key of keys) this.#history.get(key)!.push(write);
      disk.write(keys, write.value, lease);
    }
    const { revision, compactRevision } = disk.keyspace.state;
    if (random.chance(1, 8)) disk.execute({ type: 'compact', revision: Math.max(compactRevision, revision - 6) });
    await disk.checkpoint();
  }

  #at(key: Key, revision = Number.POSITIVE_INFINITY): Write | undefined {
    const write = this.#history.get(key)!.findLast((one) => one.revision <= revision);
    return write?.value === null ? undefined : write;
  }

  #check(): void {
    const random = this.#random;
    const disk = this.#disk;
    const { keyspace } = disk;
    for (const key of KEYS) assert.equal(disk.value(key), this.#at(key)?.value);
    const past = random.between(keyspace.state.compactRevision, keyspace.state.revision);
    const range = { from: random.pick(KEYS), to: random.pick(KEYS) };
    for (const [bounds, revision] of [[ALL_KEYS], [ALL_KEYS, past], [range]] as const) {
      const expected = KEYS.filter((key) => isWithin(bounds, key) && this.#at(key, revision) !== undefined);
      assert.deepEqual(
        Array.from(keyspace.scan(bounds, revision), ([key, { modRevision }]) => [key, modRevision]),
        expected.map((key) => [key, this.#at(key, revision)!.revision]),
      );
    }
    for (const lease of LEASES)
      assert.deepEqual(
        keyspace.leased(lease),
        KEYS.filter((key) => this.#at(key)?.lease === lease),
      );
  }
}

it('a store with a damaged file gives right answers or reports the damage, and recovers', async () => {
  const trial = new DamageTrial(SEED);
  await trial.run(IS_LONG ? 2000 : 120, await new DamageTrial(SEED + 1).prepare());
  const situations = ['index', 'segment'].flatMap((file) => [
    `${file} of a running store`,
    `${file} of a stopped store`,
  ]);
  const kinds = ['flipped bit', 'zeroed page', 'truncation', 'deletion', 'lost row', 'overwritten by another copy'];
  expect([...trial.reported]).toEqual(expect.arrayContaining([...situations, ...kinds]));
});
