import { createHash } from 'node:crypto';
import { LIMITS } from '@hypersync/base';
import type { AbiReader, AbiWriter, NodeId } from '@hypersync/interface';
import type { Keyspace } from '../keyspace/keyspace.ts';
import type { Locator } from '../model/record.ts';
import { Refusal } from '../model/refusal.ts';

/** The size of a part. With its header, it fits into one proposal. */
export const PART_BYTES = LIMITS.proposalBytes - 1024;
/** The most parts of one command. The limit leaves room for the encoding around the largest keys and values. */
export const MAX_PARTS = 16;
/** The most unused parts that are remembered for each member. A further part replaces the oldest. */
export const REMEMBERED_PARTS = 256;

/**
 * The fields of a record that holds a part. Key space 0 is never active, so the record hides no key, and cleaning
 * discards it.
 */
const PART_RECORD = {
  kind: 'staged',
  space: 0,
  key: '',
  createRevision: 0,
  modRevision: 0,
  version: 0,
  lease: 0,
  previous: 0,
} as const;

/** Returns the SHA-256 with which a `join` command identifies the command that its parts encode. */
export const digestOfCommand = (encoded: Uint8Array): Buffer => createHash('sha256').update(encoded).digest();

/**
 * The parts of commands that are too large for one proposal, from feature version 3 on. A member proposes the parts,
 * and then a command that joins them. Parts are stored as records of the log, so cleaning discards those of a member
 * that has crashed, and no timeout is needed.
 */
export class CommandParts {
  readonly #unused = new Map<NodeId, readonly Locator[]>();

  get size(): number {
    return this.#unused.size;
  }

  /** Stores a part, and returns the locator by which its proposer names it. */
  add(keyspace: Keyspace, proposer: NodeId, bytes: Uint8Array, isMember: (id: NodeId) => boolean): Locator {
    for (const member of this.#unused.keys()) if (!isMember(member)) this.#unused.delete(member);
    const { locator } = keyspace.append({ ...PART_RECORD, value: bytes });
    this.#unused.set(proposer, [...(this.#unused.get(proposer) ?? []), locator].slice(-REMEMBERED_PARTS));
    return locator;
  }

  /**
   * Uses up parts, and returns their content.
   * @throws Refusal if one is not an unused part of this proposer or has been cleaned away, or the digest is wrong.
   */
  join(keyspace: Keyspace, proposer: NodeId, locators: readonly Locator[], digest: Uint8Array): Uint8Array {
    const unused = this.#unused.get(proposer) ?? [];
    const rest = unused.filter((locator) => !locators.includes(locator));
    if (rest.length === 0) this.#unused.delete(proposer);
    else this.#unused.set(proposer, rest);
    const parts = locators.map((locator) => {
      const record = unused.includes(locator) ? keyspace.log.read(locator) : null;
      if (record === null) throw new Refusal('part-missing');
      return record.value;
    });
    const joined = Buffer.concat(parts);
    if (!digestOfCommand(joined).equals(digest)) throw new Refusal('malformed');
    return joined;
  }

  write(writer: AbiWriter): void {
    writer.list([...this.#unused], ([member, locators]) => {
      writer.text(member);
      writer.list(locators, (locator) => writer.uint(locator));
    });
  }

  read(reader: AbiReader): void {
    reader.list(() => {
      const member = reader.text();
      const locators = reader.list(() => reader.uint());
      this.#unused.set(member, locators);
    });
  }
}
