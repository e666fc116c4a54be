import { basename } from 'node:path';
import { canonicalJsonBytes, codes, HyperSyncError, LIMITS, sha256Hex, toUtf8, type JsonValue } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { storageError, type LogFile, type LogFiles } from '@hypersync/storage';
import type { NodeEvent } from '../epoch/node-event.ts';
import type { Time } from '../primitives/time.ts';
import { describeEvent } from '../telemetry/event-texts.ts';
import { DecisionDigest } from './decision-digest.ts';
import { hashEntry, type AuditEntry } from './entry.ts';
import { auditFile, WRITE_BYTES } from './files.ts';
import type { AuditInventory } from './inventory.ts';

/** An administrative action, or an attempt at one, to record in the audit log. */
export interface AuditedAct {
  /**
   * The actor: the name of a token or certificate, `local` for a command run on this machine, or `node` for the node
   * itself.
   */
  readonly by: string;
  /** An event of the audit catalogue, or one that an embedding application defines. */
  readonly event: string;
  readonly facts?: Readonly<Record<string, JsonValue>>;
}

/** Identifies the last entry of an audit log, and through the hash chain all earlier ones. */
export interface AuditHead {
  /** Number of the last entry; 0 if the log is empty. */
  readonly number: number;
  readonly hash: string;
}

const UNAUDITED: ReadonlySet<NodeEvent['type']> = new Set(['peer', 'readiness', 'slow-sync', 'disk-space']);

/** Longest time before a decision is covered by a digest entry, in microseconds. */
const DIGEST_MICROS = 10_000_000;
/**
 * Limit on entries buffered while the disk is failing. Further entries are only counted, and the count is logged later.
 */
const MAX_BUFFERED = 10_000;

interface AuditLogDeps {
  readonly directory: string;
  readonly node: NodeId;
  readonly files: LogFiles;
  readonly time: Time;
  readonly head: AuditHead;
  readonly tail: { readonly path: string; readonly size: number };
  readonly inventory?: AuditInventory | null;
  readonly onDamage?: ((file: string, problem: string) => void) | undefined;
}

/** An open audit log. Created by `openAuditLog`. */
export class AuditLog {
  readonly #deps: AuditLogDeps;
  readonly #digest: DecisionDigest;
  #head: AuditHead;
  #tail: { path: string; size: number; file: LogFile | null };
  #buffer: (AuditHead & { readonly line: string })[] = [];
  #skipped = 0;
  #writing: Promise<void> = Promise.resolve();
  #isWriteDue = false;
  #problem: HyperSyncError | null = null;
  #cancelDigest: (() => void) | null = null;

  constructor(deps: AuditLogDeps) {
    this.#deps = deps;
    this.#head = deps.head;
    this.#tail = { ...deps.tail, file: null };
    this.#digest = new DecisionDigest(({ epoch, from, to, digest }) =>
      this.#append({ by: 'node', event: 'decisions', facts: { epoch, from, to, digest } }),
    );
  }

  /** The number and hash of the last entry. Store it elsewhere to detect later that the log was truncated. */
  get head(): AuditHead {
    return this.#head;
  }

  /** The error that is keeping buffered entries from being written, or null. */
  get problem(): HyperSyncError | null {
    return this.#problem;
  }

  /** Logs a node's events. Pass it to `createNode` as `witness`. */
  readonly witness = (event: NodeEvent): void => {
    if (event.type === 'decision') {
      this.#digest.add(event.decision);
      this.#cancelDigest ??= this.#deps.time.wake(this.#deps.time.monotonic() + DIGEST_MICROS, () => this.#endBatch());
      return;
    }
    // Changes of connections and of health are not actions or decisions, so they are not audited.
    if (UNAUDITED.has(event.type)) return;
    // `migrateFor` records a failed migration itself, with the administrator's name.
    if (event.type === 'migration-failed') return;
    const { id, facts } = describeEvent(event);
    this.#append({ by: 'node', event: id, facts });
  };

  /**
   * Logs an action and resolves when the entry is durable. Carry out the action only afterwards.
   *
   * @throws HS-2027 if the entry cannot be written.
   */
  async record(act: AuditedAct): Promise<void> {
    // The disk may have recovered, in which case this write frees buffer space.
    // A write also checks the files, so that their loss is on record before the action.
    if (this.#problem !== null || this.#deps.inventory != null) await this.#writeSoon();
    const isBuffered = this.#append(act);
    await this.#writing;
    if (this.#problem !== null) throw this.#problem;
    if (!isBuffered)
      throw new HyperSyncError(
        codes.storageFailed,
        `Too many audit entries are waiting to be written to ${this.#tail.path}.`,
      );
  }

  /** Logs something that has already happened, without waiting for the disk. */
  note(act: AuditedAct): void {
    this.#append(act);
  }

  /** Logs that a file is damaged or lost. The loss of the newest file leaves no other trace in the chain. */
  noteDamage({ file, problem, isNewest = false }: { file: string; problem: string; isNewest?: boolean }): void {
    this.#append({ by: 'node', event: 'audit.damaged', facts: { file, problem, ...(isNewest && { newest: true }) } });
    this.#deps.onDamage?.(file, problem);
  }

  /** Removes a file from the inventory. Call it before the file is deleted on purpose. */
  async release(path: string): Promise<void> {
    await (this.#writing = this.#writing.then(() => this.#deps.inventory?.forget(path)));
  }

  /**
   * Writes the pending digest and the buffered entries, and returns a head that is durable.
   *
   * @throws HS-2027 if they cannot be written.
   */
  async flush(): Promise<AuditHead> {
    this.#endBatch();
    const head = this.#head;
    await this.#writeSoon();
    if (this.#problem !== null) throw this.#problem;
    return head;
  }

  /** Makes the next write start a new file. A file with a failed write stays, because that write must be repeated. */
  rotate(): void {
    this.#writing = this.#writing.then(() => {
      if (this.#problem === null && this.#tail.size > 0) this.#markTailFull();
    });
  }

  /**
   * Writes the buffered entries and closes the file.
   *
   * @throws HS-2027 if they cannot be written.
   */
  async close(): Promise<void> {
    this.#endBatch();
    await this.#writeSoon();
    await (this.#writing = this.#writing.then(() => this.#deps.inventory?.save()));
    await this.#tail.file?.close();
    if (this.#problem !== null) throw this.#problem;
  }

  #endBatch(): void {
    this.#cancelDigest?.();
    this.#cancelDigest = null;
    this.#digest.end();
  }

  /** Buffers an entry. Returns false, and only counts the entry, if the buffer is full. */
  #append({ by, event, facts = {} }: AuditedAct): boolean {
    void this.#writeSoon();
    if (this.#buffer.length >= MAX_BUFFERED) {
      this.#skipped++;
      return false;
    }
    const { node, time } = this.#deps;
    const number = this.#head.number + 1;
    const at = new Date(time.wall().at / 1000).toISOString();
    const { hash, line } = hashEntry({ number, at, node, by, event, facts: bounded(facts), previous: this.#head.hash });
    this.#head = { number, hash };
    this.#buffer.push({ number, hash, line });
    return true;
  }

  /** Schedules a write after the one in progress. All callers until it starts share it. */
  #writeSoon(): Promise<void> {
    if (!this.#isWriteDue) this.#writing = this.#writing.then(() => this.#write());
    this.#isWriteDue = true;
    return this.#writing;
  }

  #logSkipped(): void {
    const entries = this.#skipped;
    this.#skipped = 0;
    if (entries > 0) this.#append({ by: 'node', event: 'audit.skipped', facts: { entries } });
  }

  /** Writes the buffered entries. After a failure they stay buffered, and the next write retries at the same offset. */
  async #write(): Promise<void> {
    this.#isWriteDue = false;
    try {
      await this.#recoverFromLostFiles();
      while (this.#buffer.length > 0) {
        const file = await this.#openOrRotate(this.#buffer[0]!.number);
        const lines = this.#linesThatFit();
        const bytes = toUtf8(lines.join(''));
        await file.write(bytes, this.#tail.size);
        this.#tail.size += bytes.length;
        const { number, hash } = this.#buffer[lines.length - 1]!;
        this.#buffer = this.#buffer.slice(lines.length);
        this.#problem = null;
        this.#logSkipped();
        await this.#deps.inventory?.wrote(this.#tail.path, this.#tail.size, bytes, { number, hash });
      }
    } catch (thrown) {
      this.#problem = storageError(thrown, `Cannot write ${this.#tail.path}`);
    }
  }

  /** Makes the current file count as full, so that the next write starts a new file. */
  #markTailFull(): void {
    this.#tail.size = LIMITS.auditFileBytes;
  }

  /** Logs the files that the inventory reports as lost. If the current file is among them, a new one is started. */
  async #recoverFromLostFiles(): Promise<void> {
    const { inventory, directory, files } = this.#deps;
    if (inventory == null) return;
    const lost = await inventory.findLost();
    if (this.#buffer.length === 0) this.#problem = null;
    if (lost.length === 0) return;
    if (lost.some(({ file }) => file === basename(this.#tail.path))) this.#markTailFull();
    for (const file of lost) this.noteDamage(file);
    await files.makeFolder(directory);
  }

  /** Returns the lines for one write. The line that reaches the write's or the file's size limit is the last. */
  #linesThatFit(): readonly string[] {
    const lines: string[] = [];
    let remaining = Math.min(WRITE_BYTES, LIMITS.auditFileBytes - this.#tail.size);
    for (const { line } of this.#buffer) {
      if (remaining <= 0) break;
      lines.push(line);
      remaining -= Buffer.byteLength(line);
    }
    return lines;
  }

  /**
   * Whether a write to the current file would be lost or leave a hole. After a failed write, the file's size is
   * unknown, so the result is false.
   */
  async #isTailDamaged(): Promise<boolean> {
    const { path, file, size } = this.#tail;
    if (file === null || this.#problem !== null) return false;
    return (await this.#deps.files.isUnchanged?.(path, file, size)) === false;
  }

  /**
   * Returns the file for the next write, which is a new file if the current one is full or damaged.
   *
   * @param first The number of the first entry to write, after which a new file is named.
   */
  async #openOrRotate(first: number): Promise<LogFile> {
    const { directory, files } = this.#deps;
    if (this.#tail.size < LIMITS.auditFileBytes && (await this.#isTailDamaged())) {
      const facts = { file: basename(this.#tail.path), problem: 'It was removed, replaced or truncated while in use.' };
      this.#markTailFull();
      this.noteDamage(facts);
      await files.makeFolder(directory);
    }
    if (this.#tail.size >= LIMITS.auditFileBytes) {
      await this.#tail.file?.close();
      this.#tail.file = null;
      const path = auditFile(directory, first);
      this.#tail = { path, size: 0, file: await files.open(path, 'new') };
      await files.syncFolder(directory);
    }
    this.#tail.file ??= await files.open(this.#tail.path, 'existing');
    return this.#tail.file;
  }
}

/** Replaces facts that are too large for one line with their size and digest. */
function bounded(facts: AuditEntry['facts']): AuditEntry['facts'] {
  const bytes = canonicalJsonBytes(facts);
  return bytes.length <= LIMITS.auditLineBytes / 2 ? facts : { bytes: bytes.length, sha256: sha256Hex(bytes) };
}
