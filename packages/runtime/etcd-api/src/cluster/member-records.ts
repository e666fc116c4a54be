/** @file What a node knows about the etcd listener of each member, and the file that keeps it across restarts. */
import { renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import { flush } from '@hypersync/base/durable-write';
import * as shape from '@hypersync/base/shape';
import { readVerified, withDigest } from './digest-file.ts';

/** The address of one member's etcd listener. */
export interface MemberRecord {
  readonly id: string;
  /** The advertised `host:port`; null if the member has no listener. */
  readonly address: string | null;
  /** Grows each time the member opens its listener, so that the later of two records can be recognized. */
  readonly generation: number;
}

/** A host and a port, with nothing that would change the meaning of a URL. */
const ADDRESS = /^(\[[0-9a-f:.]{2,45}\]|[\w.-]{1,253}):\d{1,5}$/i;

const isAddress = (value: unknown): value is string => typeof value === 'string' && ADDRESS.test(value);

export const isMemberRecord = shape.record<MemberRecord>({
  id: shape.text,
  address: shape.nullable(isAddress),
  generation: shape.count,
});

/**
 * The records of all members, kept in a file as a JSON array after its SHA-256 in hex. The members can supply the
 * records again, so a file that is damaged or cannot be written loses only the addresses of members that are down.
 */
export class MemberRecords {
  readonly #file: string | undefined;
  readonly #records = new Map<string, MemberRecord>();
  readonly #onFileError = bestEffortErrorHandler("Storing the members' etcd addresses");
  #isSaved = true;

  /** @param file Without it, the records last as long as the process. */
  constructor(file: string | undefined) {
    this.#file = file;
    for (const record of this.#read()) this.#records.set(record.id, record);
  }

  get(id: string): MemberRecord | undefined {
    return this.#records.get(id);
  }

  set({ id, address, generation }: MemberRecord): void {
    const known = this.#records.get(id);
    if (known?.address === address && known.generation === generation) return;
    this.#records.set(id, { id, address, generation });
    this.#isSaved = false;
  }

  /** Forgets every member that is not listed. */
  keepOnly(ids: readonly string[]): void {
    for (const id of this.#records.keys()) if (!ids.includes(id) && this.#records.delete(id)) this.#isSaved = false;
  }

  /** Writes the file if anything has changed. After a failure, the next call tries again. */
  save(): void {
    if (this.#isSaved || this.#file === undefined) return;
    const content = shape.encode([...this.#records.values()]);
    try {
      writeFileSync(`${this.#file}.new`, withDigest(content));
      renameSync(`${this.#file}.new`, this.#file);
      // The flush is not awaited, because waiting would stop the node for as long as its disk hangs.
      Promise.all([flush(this.#file), flush(dirname(this.#file))]).catch(this.#onFileError);
      this.#isSaved = true;
    } catch (thrown) {
      this.#onFileError(thrown);
    }
  }

  #read(): readonly MemberRecord[] {
    if (this.#file === undefined) return [];
    const content = readVerified(this.#file, this.#onFileError);
    return (content && shape.decode(content, shape.list(isMemberRecord))) ?? [];
  }
}
