/**
 * @file The file that holds a backup of the data keys.
 *
 * | Part | Content |
 * |---|---|
 * | Line 1 | `hypersync data key backup 1` |
 * | Line 2 | JSON with `id`, `takenAt`, `expiresAt` and `salt`, which is 32 random bytes in hex |
 * | 256 frames | The length of the rest as 4 big-endian bytes, AES-256-GCM ciphertext, and its 16-byte tag |
 *
 * Frame n holds the entries (see key-entry.ts) whose ID starts with the byte n. Its nonce is 11 zero bytes and n, and
 * its associated data is the two lines. The key is scrypt (N = 2^17, r = 8, p = 1) of the passphrase, in NFC and UTF-8,
 * and the salt, which is new each time the file is written.
 */
import { createCipheriv, createDecipheriv, randomBytes, scrypt } from 'node:crypto';
import { open, stat, type FileHandle } from 'node:fs/promises';
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { fallbackIf, isSystemCallError } from '@hypersync/base/system-error';
import { anyText, decode, record } from '@hypersync/base/shape';
import { ENTRY_BYTES } from './key-entry.ts';
import { BUCKETS } from './key-table.ts';

const MAGIC = 'hypersync data key backup ';
const VERSION = '1';
const MAX_HEAD_BYTES = 1024;
const LENGTH_BYTES = 4;
const TAG_BYTES = 16;
/** The largest frame that is read. Key IDs are random, so no bucket comes near eight times its share of the keys. */
const MAX_FRAME_BYTES = (8 * ENTRY_BYTES * LIMITS.dataKeys) / BUCKETS;
const SCRYPT = { N: 2 ** 17, r: 8, p: 1, maxmem: 256 * 1024 * 1024 };

/** What a backup file says in the clear. Times are in RFC 3339. */
export interface BackupHead {
  readonly id: string;
  readonly takenAt: string;
  readonly expiresAt: string;
}

const HEAD = record<BackupHead & { readonly salt: string }>({
  id: anyText,
  takenAt: anyText,
  expiresAt: anyText,
  salt: anyText,
});

/** Yields the bytes of a backup file, given the entries of all buckets in order. */
export async function* encryptBackup(
  { id, takenAt, expiresAt }: BackupHead,
  passphrase: string,
  buckets: AsyncIterable<Uint8Array>,
): AsyncGenerator<Buffer> {
  const salt = randomBytes(32).toString('hex');
  const lines = Buffer.from(`${MAGIC}${VERSION}\n${JSON.stringify({ id, takenAt, expiresAt, salt })}\n`);
  const key = await deriveKey(passphrase, salt);
  yield lines;
  let bucket = 0;
  for await (const entries of buckets) {
    const cipher = createCipheriv('aes-256-gcm', key, nonceOf(bucket++)).setAAD(lines);
    const length = Buffer.alloc(LENGTH_BYTES);
    length.writeUInt32BE(entries.length + TAG_BYTES);
    yield Buffer.concat([length, cipher.update(entries), cipher.final(), cipher.getAuthTag()]);
  }
}

/** Returns whether a path is a readable file that begins like a key backup, of any version. */
export async function isKeyBackup(path: string): Promise<boolean> {
  // Opening a named pipe would block.
  if ((await stat(path).catch(fallbackIf(isSystemCallError, null)))?.isFile() !== true) return false;
  await using handle = await open(path, 'r').catch(fallbackIf(isSystemCallError, null));
  const start = await handle?.read(Buffer.alloc(MAGIC.length), 0, MAGIC.length, 0);
  return start?.buffer.toString('latin1') === MAGIC;
}

/** Reads a backup file, one bucket at a time. */
export class BackupReader {
  /** The header, which is known to be authentic only once `buckets` has yielded a bucket. */
  readonly head: BackupHead;
  readonly #handle: FileHandle;
  readonly #path: string;
  readonly #lines: Buffer;
  readonly #key: Buffer;

  private constructor(handle: FileHandle, path: string, head: BackupHead, lines: Buffer, key: Buffer) {
    this.head = head;
    this.#handle = handle;
    this.#path = path;
    this.#lines = lines;
    this.#key = key;
  }

  /**
   * Reads the header and derives the key.
   * @throws HS-2668 if the file is not a key backup of a known version.
   */
  static async open(handle: FileHandle, path: string, passphrase: string): Promise<BackupReader> {
    const { buffer, bytesRead } = await handle.read(Buffer.alloc(MAX_HEAD_BYTES), 0, MAX_HEAD_BYTES, 0);
    const [first = '', second = ''] = buffer.toString('latin1', 0, bytesRead).split('\n', 2);
    if (!first.startsWith(MAGIC)) throw unusable(path, 'is not a backup of data keys');
    if (first !== MAGIC + VERSION) throw unusable(path, 'has a format that this release does not know');
    const parsed = decode(Buffer.from(second, 'latin1'), HEAD, MAX_HEAD_BYTES);
    if (parsed === null) throw unusable(path, 'has a damaged header');
    const { id, takenAt, expiresAt, salt } = parsed;
    const lines = buffer.subarray(0, first.length + second.length + 2);
    return new BackupReader(handle, path, { id, takenAt, expiresAt }, lines, await deriveKey(passphrase, salt));
  }

  /**
   * Yields the entries of each bucket.
   *
   * @throws HS-2668 if the passphrase is wrong, or the file is damaged or incomplete.
   */
  async *buckets(): AsyncGenerator<Buffer> {
    let position = this.#lines.length;
    const take = async (length: number): Promise<Buffer> => {
      const { buffer, bytesRead } = await this.#handle.read(Buffer.alloc(length), 0, length, position);
      if (bytesRead < length) throw unusable(this.#path, 'is incomplete');
      position += length;
      return buffer;
    };
    for (let bucket = 0; bucket < BUCKETS; bucket++) {
      const length = (await take(LENGTH_BYTES)).readUInt32BE();
      if (length < TAG_BYTES || length > MAX_FRAME_BYTES) throw unusable(this.#path, 'is damaged');
      yield this.#decrypt(bucket, await take(length));
    }
    if ((await this.#handle.stat()).size > position) throw unusable(this.#path, 'has bytes after its end');
  }

  #decrypt(bucket: number, frame: Buffer): Buffer {
    const decipher = createDecipheriv('aes-256-gcm', this.#key, nonceOf(bucket), { authTagLength: TAG_BYTES });
    decipher.setAAD(this.#lines).setAuthTag(frame.subarray(-TAG_BYTES));
    try {
      return Buffer.concat([decipher.update(frame.subarray(0, -TAG_BYTES)), decipher.final()]);
    } catch {
      throw unusable(this.#path, bucket === 0 ? 'has another passphrase, or is damaged' : 'is damaged');
    }
  }
}

function deriveKey(passphrase: string, salt: string): Promise<Buffer> {
  return new Promise((resolve, reject) =>
    scrypt(passphrase.normalize('NFC'), Buffer.from(salt, 'hex'), 32, SCRYPT, (error, key) =>
      error === null ? resolve(key) : reject(error),
    ),
  );
}

const nonceOf = (bucket: number): Buffer => Buffer.alloc(12).fill(bucket, 11);

const unusable = (path: string, problem: string): HyperSyncError =>
  new HyperSyncError(codes.keyBackupUnusable, `${path} ${problem}. Nothing was changed.`);
