/** @file Reads the file of `audit export`, which may be larger than memory and may have been saved by an editor. */
import { createReadStream } from 'node:fs';
import { codes, HyperSyncError, LIMITS, toUtf8 } from '@hypersync/base';
import { hasSystemCode, isSystemCallError, systemCodeOf } from '@hypersync/base/system-error';
import { readEntry, type AuditEntry } from './entry.ts';

const HINT = 'Use the file as hypersync audit export wrote it: uncompressed UTF-8, with one entry on each line.';

/**
 * Yields the entries of an export with their file and line, after checking the hash of each. Byte-order marks, CRLF and
 * blank lines change no entry, so they are accepted.
 *
 * @throws HS-2081 if a line is not a valid entry, and HS-1004 if the file cannot be read as text.
 */
export async function* exportedEntries(
  path: string,
): AsyncGenerator<{ readonly entry: AuditEntry; readonly source: string }> {
  let number = 0;
  for await (const line of linesIn(path)) {
    const [text, source] = [line.trim(), `${path}:${++number}`];
    if (text === '') continue;
    if (!text.startsWith('{') || !text.endsWith('}'))
      throw new HyperSyncError(
        codes.auditLogModified,
        `${source} is not a whole audit entry: the file was cut off or reformatted, or is not an export.`,
        { hint: HINT },
      );
    yield { entry: readEntry(toUtf8(text), source), source };
  }
}

async function* linesIn(path: string): AsyncGenerator<string> {
  const unreadable = (why: string): HyperSyncError =>
    new HyperSyncError(codes.fileUnreadable, `${path} cannot be read as an audit export: ${why}.`, { hint: HINT });
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  let rest = '';
  try {
    for await (const chunk of createReadStream(path) as AsyncIterable<Buffer>) {
      decoder ??= new TextDecoder(encodingOf(chunk), { fatal: true });
      const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n');
      rest = lines.pop()!;
      yield* lines;
      if (rest.length > LIMITS.auditLineBytes) throw unreadable(`a line exceeds ${LIMITS.auditLineBytes} bytes`);
    }
    yield rest + (decoder?.decode() ?? '');
  } catch (thrown) {
    if (hasSystemCode(thrown, 'ERR_ENCODING_INVALID_ENCODED_DATA'))
      throw unreadable(`it is not valid ${decoder!.encoding.toUpperCase()}`);
    if (!isSystemCallError(thrown)) throw thrown;
    const why = hasSystemCode(thrown, 'ENOENT') ? 'it does not exist' : systemCodeOf(thrown);
    throw new HyperSyncError(codes.fileUnreadable, `${path} cannot be read: ${why}.`);
  }
}

/** A redirection in Windows PowerShell writes UTF-16 with a byte-order mark. */
function encodingOf([a, b]: Uint8Array): string {
  if (a === 0xff && b === 0xfe) return 'utf-16le';
  return a === 0xfe && b === 0xff ? 'utf-16be' : 'utf-8';
}
