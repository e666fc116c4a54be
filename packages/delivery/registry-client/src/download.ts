import { codes, HyperSyncError, LIMITS, sha512Hex } from '@hypersync/base';
import type { Connection } from './connection.ts';
import { decodeBody } from './http/content-encoding.ts';
import { noPartial, partialFile } from './partial-file.ts';
import { digestMismatch, resumableBody, type ResumableBody } from './http/resumable-body.ts';
import { withRetries } from './retry.ts';
import { milliseconds } from './http/transfer-watch.ts';

/** The signed size and digest of a download. */
interface Wanted {
  readonly name: string;
  readonly size: number;
  readonly sha512: string;
}

/** The progress of one tarball download, in bytes. */
export interface DownloadProgress {
  readonly name: string;
  readonly received: number;
  readonly total: number;
}

/** How far a download may fall behind the minimum rate before its progress no longer restores the retries. */
const RESUME_GRACE_MS = 30 * 60_000;
const RANGE_NOT_SATISFIABLE = 416;

/**
 * Downloads a file and verifies its size and digest. An interrupted transfer resumes, also in a later process if
 * `partials` names a directory.
 * @throws HS-1408 if the content does not match.
 */
export async function downloadExactly(
  connection: Connection,
  { name, size, sha512 }: Wanted,
  at: { readonly url: URL; readonly partials: string | null },
  onProgress?: (progress: DownloadProgress) => void,
): Promise<Uint8Array> {
  const partial = at.partials === null ? noPartial : partialFile(at.partials, sha512);
  const body = resumableBody(at.url, size, await partial.read(size), (received) =>
    onProgress?.({ name, received: Math.min(received, size), total: size }),
  );
  try {
    const isWanted = (bytes: Uint8Array): boolean => bytes.length === size && sha512Hex(bytes) === sha512;
    const bytes = await download(connection, { url: at.url, size, isWanted }, body);
    if (bytes === null) throw digestMismatch(at.url, 'its SHA-512 differs');
    await partial.remove();
    return bytes;
  } catch (error) {
    // Keep the received bytes for resuming, unless they are known to be wrong or a later process could not decode them.
    const wrong = error instanceof HyperSyncError && error.code === codes.downloadDigestMismatch;
    await (wrong || body.codings().length > 0 ? partial.remove() : partial.write(body.bytes()));
    throw error;
  }
}

/** Downloads a tarball that has no signed size or digest. Returns null if `isWanted` rejects it. */
export function downloadUnsigned(
  connection: Connection,
  url: URL,
  isWanted: (bytes: Uint8Array) => boolean,
): Promise<Uint8Array | null> {
  const body = resumableBody(url, null, new Uint8Array(), () => undefined);
  return download(connection, { url, size: null, isWanted }, body);
}

interface RemoteFile {
  readonly url: URL;
  readonly size: number | null;
  isWanted(bytes: Uint8Array): boolean;
}

async function download(connection: Connection, file: RemoteFile, body: ResumableBody): Promise<Uint8Array | null> {
  for (let again = false; ; again = true) {
    await withRetries(connection.retry, () => attempt(connection, file, body), progressOf(body));
    const bytes = contentOf(file, body);
    // Restart a resumed download only once, or a server that corrupts each of them could stall us forever (attack C08).
    if (bytes !== null || again || !body.spliced()) return bytes;
    body.restart();
  }
}

async function attempt({ transport }: Connection, { url }: RemoteFile, body: ResumableBody): Promise<void> {
  const get = (): Promise<void> => {
    const range = body.received() > 0 ? { rangeFrom: body.received() } : {};
    return transport.send(url, { accept: 'application/octet-stream', ...range, sink: body });
  };
  try {
    await get();
  } catch (error) {
    // The server refuses the range if the partial data cannot be a prefix of its file.
    if (
      body.received() === 0 ||
      !(error instanceof HyperSyncError) ||
      error.details['status'] !== RANGE_NOT_SATISFIABLE
    )
      throw error;
    body.restart();
    await get();
  }
}

/**
 * Returns a function that tells whether the body has grown beyond any earlier attempt. A server that sends a few bytes
 * per connection cannot use this to stall a client forever (attack T25).
 */
function progressOf(body: ResumableBody): () => boolean {
  const started = milliseconds();
  let best = body.received();
  return () => {
    if (body.received() <= best) return false;
    best = body.received();
    return milliseconds() - started < RESUME_GRACE_MS + (best * 1000) / LIMITS.downloadMinBytesPerSecond;
  };
}

/**
 * Returns the wanted file, or null. With `Content-Encoding: gzip`, some servers compress a `.tgz` a second time and
 * others only describe the file as it is, so both the decoded and the undecoded bytes are tried.
 */
function contentOf(file: RemoteFile, body: ResumableBody): Uint8Array | null {
  const raw = body.bytes();
  if (body.codings().length > 0) {
    try {
      const decoded = decodeBody(raw, body.codings(), file.size ?? LIMITS.tarballBytes, file.url);
      if (file.isWanted(decoded)) return decoded;
    } catch {
      // The Content-Encoding header may be wrong. The undecoded bytes are checked next, so nothing unverified is
      // returned.
    }
  }
  return file.isWanted(raw) ? raw : null;
}
