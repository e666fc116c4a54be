import { canonicalJsonBytes, codes, HyperSyncError, LIMITS, sha256Hex, toUtf8, type JsonValue } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { NodeEvent } from '../epoch/node-event.ts';
import { systemTime, type Time } from '../primitives/time.ts';
import type { LogFile, LogFiles } from '../storage/log-files.ts';
import { nodeLogFiles } from '../storage/node-log-files.ts';
import { storageError } from '../storage/storage-error.ts';
import { tellEvent } from '../telemetry/event-texts.ts';
import { DecisionDigest } from './decision-digest.ts';
import { NOTHING_BEFORE, sealEntry, type AuditEntry } from './entry.ts';
import { auditFile, auditFiles, lastEntry, linesOf, WRITE_BYTES } from './files.ts';

/** What somebody did, or wanted to. */
export interface AuditedAct {
  /** Name of a token or certificate; `local` for whoever works on this machine, `node` for the node itself. */
  readonly by: string;
  readonly event: string;
  readonly facts?: Readonly<Record<string, JsonValue>>;
}

export interface AuditHead {
  /** Of the last entry; 0 before the first. */
  readonly number: number;
  readonly hash: string;
}

/** Decisions wait at most so long for their digest. */
const DIGEST_MICROS = 10_000_000;
/** Entries that wait for a disk that fails; more are counted, and that is what is then written. */
const MOST_WAITING = 10_000;

/**
 * An append-only log in which each entry holds the hash of the one before: who changes, removes or inserts one has to write
 * all later ones anew. Acts are durable before they are done; decisions are digested in batches. Opened once per folder.
 * Throws HS-2027, and HS-2081 where the last entry was changed.
 */
export async function openAuditLog(options: {
  readonly directory: string;
  readonly node: NodeId;
  readonly files?: LogFiles;
  readonly time?: Time;
}): Promise<AuditLog> {
  const { directory, files = nodeLogFiles, time = systemTime } = options;
  try {
    await files.makeFolder(directory);
  } catch (thrown) {
    throw storageError(thrown, `Making ${directory}`);
  }
  let head: AuditHead = { number: 0, hash: NOTHING_BEFORE };
  let place = { path: '', size: Number.POSITIVE_INFINITY };
  for (const path of (await auditFiles(directory, files)).toReversed()) {
    const { lines, size, torn } = await linesOf(path, files);
    const last = lastEntry(lines, path);
    if (last === null) {
      // A crash while its first entry was written, or damage: its name is needed again, and what it holds may be.
      if (torn) await setAside(path, `${path}.torn-${time.wall().at}`, files);
      continue;
    }
    head = { number: last.number, hash: last.hash };
    // What a crash tore stays where it is; the log goes on in a new file.
    if (!torn) place = { path, size };
    break;
  }
  return new AuditLog({ directory, node: options.node, files, time, head, place });
}

async function setAside(path: string, to: string, files: LogFiles): Promise<void> {
  try {
    await files.rename(path, to);
  } catch (thrown) {
    throw storageError(thrown, `Moving ${path}`);
  }
}

interface AuditLogParts {
  readonly directory: string;
  readonly node: NodeId;
  readonly files: LogFiles;
  readonly time: Time;
  readonly head: AuditHead;
  readonly place: { readonly path: string; readonly size: number };
}

export class AuditLog {
  readonly #parts: AuditLogParts;
  readonly #digest: DecisionDigest;
  #head: AuditHead;
  #place: { path: string; size: number; file: LogFile | null };
  #waiting: { readonly number: number; readonly line: string }[] = [];
  #skipped = 0;
  #writing: Promise<void> = Promise.resolve();
  #isWriteDue = false;
  #problem: HyperSyncError | null = null;
  #cancelDigest: (() => void) | null = null;

  /** @internal */
  constructor(parts: AuditLogParts) {
    this.#parts = parts;
    this.#head = parts.head;
    this.#place = { ...parts.place, file: null };
    this.#digest = new DecisionDigest(({ epoch, from, to, digest }) =>
      this.#append({ by: 'node', event: 'decisions', facts: { epoch, from, to, digest } }),
    );
  }

  /** Kept somewhere else, it shows later that nothing up to it was taken away. */
  get head(): AuditHead {
    return this.#head;
  }

  /** Why entries wait to be written; null while they do not. */
  get problem(): HyperSyncError | null {
    return this.#problem;
  }

  /** For `createNode`. */
  readonly witness = (event: NodeEvent): void => {
    if (event.type === 'decision') {
      this.#digest.add(event.decision);
      this.#cancelDigest ??= this.#parts.time.wake(this.#parts.time.monotonic() + DIGEST_MICROS, () =>
        this.#endBatch(),
      );
      return;
    }
    // Peers come and go without anybody having decided anything.
    if (event.type === 'peer') return;
    const { id, facts } = tellEvent(event);
    this.#append({ by: 'node', event: id, facts });
  };

  /** Resolves when the act is durable: do it only then. Throws HS-2027. */
  async record(act: AuditedAct): Promise<void> {
    // The disk may work again, and so make room.
    if (this.#problem !== null) await this.#writeSoon();
    const isTaken = this.#append(act);
    await this.#writing;
    if (this.#problem !== null) throw this.#problem;
    if (!isTaken) throw new HyperSyncError(codes.storageFailed, `Too many entries wait for ${this.#place.path}.`);
  }

  /** For what has happened already: nobody waits for the disk. */
  note(act: AuditedAct): void {
    this.#append(act);
  }

  /** Writes what waits. Throws HS-2027. */
  async close(): Promise<void> {
    this.#endBatch();
    await this.#writeSoon();
    await this.#place.file?.close();
    if (this.#problem !== null) throw this.#problem;
  }

  #endBatch(): void {
    this.#cancelDigest?.();
    this.#cancelDigest = null;
    this.#digest.end();
  }

  /** False where too much waits already: then it is only counted. */
  #append({ by, event, facts = {} }: AuditedAct): boolean {
    void this.#writeSoon();
    if (this.#waiting.length >= MOST_WAITING) {
      this.#skipped++;
      return false;
    }
    const { node, time } = this.#parts;
    const number = this.#head.number + 1;
    const at = new Date(time.wall().at / 1000).toISOString();
    const { hash, line } = sealEntry({ number, at, node, by, event, facts: bounded(facts), previous: this.#head.hash });
    this.#head = { number, hash };
    this.#waiting.push({ number, line });
    return true;
  }

  /** After the write that runs, and once for all who ask until then. */
  #writeSoon(): Promise<void> {
    if (!this.#isWriteDue) this.#writing = this.#writing.then(() => this.#write());
    this.#isWriteDue = true;
    return this.#writing;
  }

  #tellSkipped(): void {
    const entries = this.#skipped;
    this.#skipped = 0;
    if (entries > 0) this.#append({ by: 'node', event: 'audit.skipped', facts: { entries } });
  }

  /** What fails stays, and goes with the next entry to the same place. */
  async #write(): Promise<void> {
    this.#isWriteDue = false;
    try {
      while (this.#waiting.length > 0) {
        const file = await this.#fileFor(this.#waiting[0]!.number);
        const lines = this.#linesThatFit();
        const bytes = toUtf8(lines.join(''));
        await file.write(bytes, this.#place.size);
        this.#place.size += bytes.length;
        this.#waiting = this.#waiting.slice(lines.length);
        this.#problem = null;
        this.#tellSkipped();
      }
    } catch (thrown) {
      this.#problem = storageError(thrown, `Writing ${this.#place.path}`);
    }
  }

  /** A file ends with the line that reaches its limit, however much waits. */
  #linesThatFit(): readonly string[] {
    const lines: string[] = [];
    let room = Math.min(WRITE_BYTES, LIMITS.auditFileBytes - this.#place.size);
    for (const { line } of this.#waiting) {
      if (room <= 0) break;
      lines.push(line);
      room -= Buffer.byteLength(line);
    }
    return lines;
  }

  async #fileFor(first: number): Promise<LogFile> {
    const { directory, files } = this.#parts;
    if (this.#place.size >= LIMITS.auditFileBytes) {
      await this.#place.file?.close();
      this.#place.file = null;
      const path = auditFile(directory, first);
      this.#place = { path, size: 0, file: await files.open(path, 'new') };
      await files.syncFolder(directory);
    }
    this.#place.file ??= await files.open(this.#place.path, 'existing');
    return this.#place.file;
  }
}

/** Facts that no line can hold are represented by their digest. */
function bounded(facts: AuditEntry['facts']): AuditEntry['facts'] {
  const bytes = canonicalJsonBytes(facts);
  return bytes.length <= LIMITS.auditLineBytes / 2 ? facts : { bytes: bytes.length, sha256: sha256Hex(bytes) };
}
