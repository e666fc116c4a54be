/** @file Receives a backup file for an application's cluster, and stores it as blobs. */
import { randomUUID } from 'node:crypto';
import { codes, HyperSyncError } from '@hypersync/base';
import { AbiWriter, encodeEntries, type KeyedValues } from '@hypersync/interface';
import {
  describeApplication,
  encodeHead,
  isNameOf,
  MAX_BLOB_BYTES,
  requireRestorable,
  type Application,
  type ApplicationRecord,
  type BlobRef,
  type RestoredBackup,
  type SnapshotEntry,
  type SnapshotHead,
} from '@hypersync/state';
import { SnapshotParts } from '../mechanism-state/snapshot-upload.ts';
import type { Node } from '../node/node.ts';
import type { HeldBackups } from '../runner/held-backups.ts';

/** The keys of a file from `entries` are stored in blobs of about this size. */
const BATCH_BYTES = 1024 * 1024;

/** A complete and verified upload. */
export interface UploadedBackup {
  readonly head: SnapshotHead;
  readonly entries: number;
  readonly restored: RestoredBackup;
}

/** One upload. It holds at most a line of the file in memory. */
export class ApplicationUpload {
  readonly #node: Node;
  readonly #machine: Application;
  readonly #backups: HeldBackups;
  readonly #name = randomUUID();
  readonly #parts = new SnapshotParts();
  readonly #blobs: BlobRef[] = [];
  /** It is fixed now, so that a member which is asked late does not take a finished restore for a new one. */
  readonly #count: number;
  #batch: KeyedValues[] = [];
  #batchBytes = 0;
  #isChecked = false;

  constructor(node: Node, machine: Application, backups: HeldBackups) {
    this.#node = node;
    this.#machine = machine;
    this.#backups = backups;
    this.#count = (node.epoch.application?.restored?.count ?? 0) + 1;
  }

  get length(): number {
    return this.#parts.length;
  }

  get isComplete(): boolean {
    return this.#parts.reader.isComplete;
  }

  /** Refuses a file that does not belong to this application as soon as its header has arrived. */
  async append(data: Uint8Array, isLast: boolean): Promise<void> {
    const entries = this.#parts.append(data, isLast);
    const { head } = this.#parts.reader;
    if (head !== null && !this.#isChecked) requireOwnBackup(head, this.#node.epoch.application!, this.#machine);
    this.#isChecked = head !== null;
    for (const entry of entries)
      await (head?.application === undefined ? this.#collect(entry) : this.#add(entry.values[0]!));
  }

  /** @throws HS-2029 if the file is truncated. */
  async end(): Promise<UploadedBackup> {
    const { reader } = this.#parts;
    const head = reader.end();
    await this.#flush();
    // This cluster knows all the recent operations in a backup of its own.
    const isForeign = head.operations !== undefined && head.cluster !== this.#node.clusterId;
    const dedup = isForeign ? this.#checkedOperations(Buffer.from(head.operations, 'base64')) : new Uint8Array();
    const ref = await this.#backups.add(this.#name, encodeHead({ dedup, meta: new Uint8Array(), blobs: this.#blobs }));
    const saved = head.application;
    const form = saved && { form: { version: saved.version, ...(saved.streams && { streams: saved.streams }) } };
    return { head, entries: reader.entries, restored: { ...ref, count: this.#count, ...form } };
  }

  #checkedOperations(operations: Uint8Array): Uint8Array {
    try {
      this.#node.member.state.encodeOperations(operations);
      return operations;
    } catch (cause) {
      throw new HyperSyncError(codes.snapshotCorrupt, 'The snapshot has an invalid list of operations.', { cause });
    }
  }

  async #collect({ key, values }: SnapshotEntry): Promise<void> {
    const bytes = values.reduce((sum, { length }) => sum + length, key.length);
    if (this.#batchBytes + bytes > BATCH_BYTES) await this.#flush();
    this.#batch.push({ key, values });
    this.#batchBytes += bytes;
  }

  async #flush(): Promise<void> {
    if (this.#batch.length === 0) return;
    const writer = new AbiWriter(Number.MAX_SAFE_INTEGER);
    encodeEntries(writer, this.#batch);
    this.#batch = [];
    this.#batchBytes = 0;
    await this.#add(writer.take());
  }

  async #add(bytes: Uint8Array): Promise<void> {
    if (bytes.length > MAX_BLOB_BYTES)
      throw new HyperSyncError(
        codes.limitExceeded,
        `An entry of the snapshot has more than ${MAX_BLOB_BYTES} bytes. Nothing was restored.`,
        { hint: 'Pass the entries to load() in a program, and found a new cluster with that state machine.' },
      );
    this.#blobs.push(await this.#backups.add(this.#name, bytes));
  }
}

/** @throws HS-2065 unless this cluster's application can start from a file. */
function requireOwnBackup(head: SnapshotHead, current: ApplicationRecord, { own }: Application): void {
  const { application: saved, revision, partial } = head;
  const refusal = (what: string): HyperSyncError =>
    new HyperSyncError(
      codes.applicationMismatch,
      `The backup is of ${what}, but this cluster runs ${describeApplication(current)}. Nothing was restored.`,
      { hint: 'Name a backup of this application, or the cluster to which the file belongs.' },
    );
  if (revision !== undefined) throw refusal('the built-in store');
  if (partial === true) throw refusal('the keys that a migration has dropped');
  if (saved?.name !== undefined && saved.name !== current.name && !isNameOf(saved.name, own))
    throw refusal(describeApplication(saved));
  requireRestorable(saved ?? null, own);
}
