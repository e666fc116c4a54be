import { readdir, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { crc32 } from 'node:zlib';
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { pathExists } from '@hypersync/base/platform';
import { AbiReader, AbiWriter, encodeEntries, readEntries } from '@hypersync/interface';
import {
  corruptionError,
  nodeLogFiles,
  openDisk,
  parseFileName,
  readDurable,
  SECTOR,
  storageError,
  writeDurably,
  type Disk,
  type OnFinding,
  type Recovery,
} from '@hypersync/storage';
import { decodeGenesis, encodeGenesis, type EpochEntry } from '../epoch/epoch.ts';
import { FILE_PROBLEMS, GuardedFile, MARKER, readExpendable } from './guarded-file.ts';
import { LogLength } from './log-length.ts';

/** Called with the position at which a torn write was truncated from the log. */
export type OnCut = (cut: NonNullable<Recovery['cut']>) => void;

interface LogOptions {
  readonly segmentBytes: number | undefined;
  readonly beforeWrite: () => Promise<void>;
  /** Throws if the log has too few records for the state. */
  readonly checkAgainstState: (records: number, directory: string) => void;
  readonly onCut: OnCut;
  readonly onRepair: OnFinding;
}

/** The files of one epoch: its genesis, its write-ahead log, and what shows that the log is complete. */
export class EpochFolder {
  readonly #number: number;
  readonly #path: string;
  readonly #logFolder: string;
  readonly #behind: string;
  readonly #begin: GuardedFile;
  readonly #used: GuardedFile;
  readonly #vote: GuardedFile;
  readonly #length: LogLength;
  #disk: Disk | null = null;

  constructor(path: string, number: number) {
    this.#number = number;
    this.#path = path;
    this.#logFolder = join(path, 'log');
    this.#behind = join(path, 'behind');
    this.#begin = new GuardedFile(join(path, 'begin'));
    this.#used = new GuardedFile(join(path, 'used'));
    this.#vote = new GuardedFile(join(path, 'vote'));
    this.#length = new LogLength(join(path, 'length'));
  }

  /** The number of records in the log; undefined unless it is open. */
  get records(): number | undefined {
    return this.#disk?.records;
  }

  /**
   * Reads the genesis. Returns null if the node has not entered the epoch. A migration that was only prepared leaves
   * such a folder.
   *
   * @throws HS-2024 if the genesis is corrupt, or is missing although the log has records.
   */
  async readEntry(): Promise<EpochEntry | null> {
    const { path } = this.#begin;
    const bytes = await readDurable(path, LIMITS.beginningBytes);
    if (bytes === null) {
      if (await this.#hasRecords()) throw corruptionError(path, 0, 'the file is missing');
      return null;
    }
    const entry = decodeEntry(bytes, path);
    const { number } = entry.genesis.epoch;
    if (number !== this.#number) throw corruptionError(path, 0, `it belongs to epoch ${number}`);
    this.#begin.holds(encoderOf(entry, bytes));
    return entry;
  }

  writeEntry(entry: EpochEntry): Promise<void> {
    const bytes = encodeEntry(entry);
    return this.#begin.write(bytes, encoderOf(entry, bytes));
  }

  get isCatchingUp(): boolean {
    return pathExists(this.#behind);
  }

  /** @throws HS-2027 on an I/O error. */
  async markCatchingUp(isCatchingUp: boolean): Promise<void> {
    if (isCatchingUp) return writeDurably(this.#behind, MARKER);
    try {
      await rm(this.#behind, { force: true });
      await nodeLogFiles.syncFolder(dirname(this.#behind));
    } catch (thrown) {
      throw storageError(thrown, `Cannot delete ${this.#behind}`);
    }
  }

  /**
   * Returns when the node entered the epoch. If that time is missing or damaged, `now` is stored in its
   * place.
   */
  async enteredAt(now: number): Promise<number> {
    const path = join(this.#path, 'entered');
    const stored = await readExpendable(path, 32);
    if (stored.kind === 'intact') return Number(Buffer.from(stored.content).toString());
    await writeDurably(path, Buffer.from(String(now)));
    return now;
  }

  /**
   * Reads the member's vote on the end of the epoch.
   *
   * @throws HS-2024 if the vote is corrupt.
   */
  async readVote(): Promise<Uint8Array | null> {
    const vote = await readDurable(this.#vote.path, LIMITS.messageBytes);
    if (vote !== null) this.#vote.holds(() => vote);
    return vote;
  }

  writeVote(vote: Uint8Array): Promise<void> {
    return this.#vote.write(vote);
  }

  /**
   * Reads a final state. Returns null if the file is missing or damaged, because the other members that have voted for
   * the state have copies.
   */
  async readFinalState(digest: string): Promise<Uint8Array | null> {
    const state = await readExpendable(join(this.#path, `final-${digest}`), LIMITS.beginningBytes);
    return state.kind === 'intact' ? state.content : null;
  }

  writeFinalState(digest: string, state: Uint8Array): Promise<void> {
    return writeDurably(join(this.#path, `final-${digest}`), state);
  }

  /**
   * Opens the epoch's log. A log that is missing or shorter than it was is an error: the node would forget its votes.
   *
   * @throws HS-2024 if the log has lost data.
   */
  async openLog({ segmentBytes, beforeWrite, checkAgainstState, onCut, onRepair }: LogOptions): Promise<Disk> {
    const directory = this.#logFolder;
    const length = this.#length;
    const used = await readExpendable(this.#used.path, 16);
    const known = await length.read();
    if (used.kind !== 'missing' && (await this.#logFiles()).length === 0)
      throw new HyperSyncError(codes.storageCorrupt, `The write-ahead log in ${directory} is missing.`);
    const disk = await openDisk({
      directory,
      segmentBytes,
      beforeWrite,
      afterWrite: (records) => length.set(records),
      checkLength(records) {
        checkAgainstState(records, directory);
        if (known.kind !== 'intact' || records >= known.content) return;
        const message = `The write-ahead log in ${directory} ends after record ${records}, but ${known.content} records were acknowledged.`;
        throw new HyperSyncError(codes.storageCorrupt, message, { details: { lengthFile: length.path } });
      },
      onRecovery({ cut, discarded }) {
        if (cut !== null) onCut(cut);
        if (discarded !== undefined)
          onRepair({ file: discarded, problem: 'it is corrupt but unused', isRepaired: true });
      },
    });
    try {
      if (used.kind !== 'intact') await this.#used.write(MARKER);
      else this.#used.holds(() => MARKER);
      length.open(disk.records ?? 0);
    } catch (thrown) {
      await disk.close();
      throw thrown;
    }
    if (used.kind === 'corrupt' || (used.kind === 'missing' && disk.records !== 0))
      onRepair({ file: this.#used.path, problem: FILE_PROBLEMS[used.kind], isRepaired: true });
    if (known.kind === 'corrupt') onRepair({ file: length.path, problem: FILE_PROBLEMS.corrupt, isRepaired: true });
    return this.#track(disk);
  }

  async *scrub(onFinding: OnFinding): AsyncGenerator<number, void> {
    for (const part of [this.#begin, this.#used, this.#vote, this.#length]) yield* part.scrub(onFinding);
    if (this.#disk?.scrub !== undefined) yield* this.#disk.scrub(onFinding);
  }

  /** Ends all repairs, so that the folder can be deleted. */
  async release(): Promise<void> {
    this.#disk = null;
    this.#length.close();
    await Promise.all([this.#begin.release(), this.#used.release(), this.#vote.release()]);
  }

  /** Scrubs the disk and keeps the length file open until the disk is closed. */
  #track(disk: Disk): Disk {
    const close = disk.close.bind(disk);
    disk.close = async () => {
      await close();
      if (this.#disk !== disk) return;
      this.#disk = null;
      this.#length.close();
    };
    return (this.#disk = disk);
  }

  async #logFiles(): Promise<readonly string[]> {
    const names = pathExists(this.#logFolder) ? await readdir(this.#logFolder) : [];
    return names.filter((name) => parseFileName(name) !== null);
  }

  /** A log that was never written to is one small segment with nothing after its header. */
  async #hasRecords(): Promise<boolean> {
    const [first, ...others] = await this.#logFiles();
    if (first === undefined) return false;
    if (others.length > 0) return true;
    const bytes = await nodeLogFiles.read(join(this.#logFolder, first), Number.MAX_SAFE_INTEGER);
    return bytes.subarray(SECTOR, 2 * SECTOR).some((byte) => byte !== 0);
  }
}

/** Returns a function that gives the bytes of an entry again. It shares the entry's state instead of keeping a copy. */
function encoderOf(entry: EpochEntry, bytes: Uint8Array): () => Uint8Array {
  const checksum = crc32(bytes);
  return () => {
    const again = encodeEntry(entry);
    if (crc32(again) === checksum) return again;
    throw new HyperSyncError(codes.storageFailed, 'The genesis in memory differs from the one that was stored.');
  };
}

/** Encodes the `begin` file: the length-prefixed genesis, a flag, and the offered entries if the flag is set. */
function encodeEntry({ genesis, offer }: EpochEntry): Uint8Array {
  const encoded = encodeGenesis(genesis);
  const writer = new AbiWriter(Number.MAX_SAFE_INTEGER, encoded.length + 64 * 1024);
  writer.bytes(encoded);
  writer.flag(offer !== null);
  if (offer !== null) encodeEntries(writer, offer);
  return writer.written();
}

function decodeEntry(bytes: Uint8Array, source: string): EpochEntry {
  const reader = new AbiReader(bytes, true);
  const genesis = decodeGenesis(reader.bytes(), source);
  const offer = reader.flag() ? readEntries(reader) : null;
  reader.end();
  return { genesis, offer };
}
