/**
 * @file Reads the files that people supply to the programs: settings, plans, licenses, tokens, passphrases and
 * certificates. Editors, shells and mail clients save these in many forms, which this module reduces to one.
 */
import { closeSync, openSync, readSync } from 'node:fs';
import { concatBytes } from './encoding/bytes.ts';
import { HyperSyncError } from './error.ts';
import { codes } from './errors/codes.ts';

const CHUNK_BYTES = 64 * 1024;

const READ_FAILURES: Readonly<Record<string, string>> = {
  ENOENT: 'the file does not exist',
  EACCES: 'permission denied',
  EISDIR: 'it is a directory',
  ELOOP: 'its symbolic links form a loop',
  ENAMETOOLONG: 'the name is too long for a file',
};

/**
 * Reads a file that the user named. It may be a symbolic link, as mounted secrets are, or a pipe.
 * @throws HS-1004 if it is unreadable, HS-1008 if it exceeds `maxBytes`.
 */
export function readUserFile(path: string, maxBytes: number): Uint8Array {
  let file: number | undefined;
  try {
    file = openSync(path, 'r');
    const chunks: Uint8Array[] = [];
    for (let total = 0; total <= maxBytes;) {
      const chunk = new Uint8Array(CHUNK_BYTES);
      const length = readSync(file, chunk);
      if (length === 0) return concatBytes(chunks);
      chunks.push(chunk.subarray(0, length));
      total += length;
    }
  } catch (cause) {
    const { code = 'unknown error' } = cause as NodeJS.ErrnoException;
    // The cause is left out because it repeats the path, which may be a secret that was passed by mistake.
    throw new HyperSyncError(codes.fileUnreadable, `${path} cannot be read: ${READ_FAILURES[code] ?? code}.`, {
      details: { path },
    });
  } finally {
    if (file !== undefined) closeSync(file);
  }
  throw new HyperSyncError(codes.limitExceeded, `${path} is larger than the limit of ${maxBytes} bytes.`);
}

/** Reads a text file that the user named. See {@link readUserFile} and {@link decodeUserText}. */
export function readUserText(path: string, maxBytes: number): string {
  return decodeUserText(readUserFile(path, maxBytes), path);
}

/**
 * Decodes UTF-8 or UTF-16, with or without a byte-order mark, and converts all line endings to `\n`. Blank lines are
 * kept, so that line numbers in later errors match the file.
 * @throws HS-1004 for any other encoding.
 */
export function decodeUserText(bytes: Uint8Array, source: string): string {
  const encoding = encodingOf(bytes);
  const unreadable = (why: string): HyperSyncError =>
    new HyperSyncError(codes.fileUnreadable, `${source} cannot be read as text: ${why}.`, {
      hint: 'Check that it is the right file, and save it as plain text in UTF-8.',
      details: { path: source },
    });
  if (encoding === 'utf-32') throw unreadable('it is encoded as UTF-32');
  let text: string;
  try {
    text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    throw unreadable(`it is not valid ${encoding.toUpperCase()}`);
  }
  if (text.includes('\0')) throw unreadable('it contains NUL bytes');
  // Concatenating files leaves a byte-order mark at the start of each part.
  return text.replaceAll(/\r\n?/g, '\n').replaceAll(/^\uFEFF+/gm, '');
}

/**
 * Without a byte-order mark, UTF-16 shows in the zero byte of the first character, which is ASCII in all our formats.
 */
function encodingOf([a, b, c, d]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' | 'utf-32' {
  if ((c === 0 && d === 0) || (a === 0 && b === 0)) return 'utf-32';
  if ((a === 0xff && b === 0xfe) || b === 0) return 'utf-16le';
  return (a === 0xfe && b === 0xff) || a === 0 ? 'utf-16be' : 'utf-8';
}

/** Mail clients and `base64` wrap at 60 columns or more. A shorter line is therefore complete. */
const MIN_WRAP_WIDTH = 60;

/**
 * Extracts the first license or access token from a text. It skips blank lines, removes quotes and mail quoting, and
 * joins a token that was wrapped over several lines. The result is empty if there is no token.
 */
export function tokenIn(text: string): string {
  const lines = text.split('\n').map((line) => line.replaceAll(/^(\s*> )+|[\u200B\u00AD]/g, '').trim());
  const nonBlank = lines.filter((line) => line !== '');
  const [first = ''] = nonBlank;
  const token = /^["']?eyJ/.test(first) ? joinJwt(nonBlank) : joinWrapped(lines.slice(lines.indexOf(first)));
  return token.replace(/^(["'])(.*)\1$/, '$2');
}

/** A JWT shows where it ends, so any wrapping can be undone. */
function joinJwt(lines: readonly string[]): string {
  let token = '';
  for (const line of lines) {
    // A JWT has no padding, so a trailing "=" is a quoted-printable soft line break.
    const part = line.replace(/=$/, '');
    const signature = token.split('.')[2];
    const isLicenseComplete = signature?.length === ED25519_SIGNATURE_CHARS;
    const startsAnother = signature !== undefined && part.startsWith('eyJ');
    if (token !== '' && (isLicenseComplete || startsAnother || !/^[\w.-]+["']?$/.test(part))) break;
    token += part;
  }
  return token;
}

const ED25519_SIGNATURE_CHARS = 86;

/** An opaque token counts as wrapped if its lines have one width and a shorter line ends it. */
function joinWrapped(lines: readonly string[]): string {
  const [first = ''] = lines;
  const last = lines.findIndex((line) => line.length !== first.length);
  const tail = lines[last] ?? '';
  const isWrapped = first.length >= MIN_WRAP_WIDTH && tail.length < first.length && /^[\w.+/=-]+$/.test(tail);
  return isWrapped ? lines.slice(0, last + 1).join('') : first;
}
