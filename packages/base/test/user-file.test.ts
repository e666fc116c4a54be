import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { codes, decodeUserText, HyperSyncError, readUserFile, readUserText, tokenIn } from '../src/index.ts';

const JWT = `eyJhbGciOiJFZERTQSJ9.${'eyJwYXlsb2Fk'.repeat(20)}.${'s'.repeat(86)}`;
const wrap = (text: string, width: number, end = '\n') => text.match(new RegExp(`.{1,${width}}`, 'g'))!.join(end);
const utf16be = (text: string) => Buffer.from(text, 'utf16le').swap16();

describe('decodeUserText', () => {
  const text = 'name: Müller\nroot: /srv\n';

  it.each([
    ['UTF-8 with a byte-order mark', Buffer.from(`\uFEFF${text}`)],
    ['UTF-16LE with a byte-order mark', Buffer.from(`\uFEFF${text}`, 'utf16le')],
    ['UTF-16BE with a byte-order mark', utf16be(`\uFEFF${text}`)],
    ['UTF-16LE', Buffer.from(text, 'utf16le')],
    ['UTF-16BE', utf16be(text)],
    ['CRLF', Buffer.from(text.replaceAll('\n', '\r\n'))],
    ['CR', Buffer.from(text.replaceAll('\n', '\r'))],
    ['two concatenated files with byte-order marks', Buffer.from(text.replaceAll(/^(?=.)/gm, '\uFEFF'))],
  ])('reads %s', (_, bytes) => {
    expect(decodeUserText(bytes, 'file')).toBe(text);
  });

  it.each([
    [Buffer.from(text, 'latin1'), 'it is not valid UTF-8'],
    [Buffer.from([0xff, 0xfe, 0, 0, 0x61, 0, 0, 0]), 'it is encoded as UTF-32'],
    [Buffer.from(`\uFEFF${text}`, 'utf16le').subarray(0, -1), 'it is not valid UTF-16LE'],
    [Buffer.from('text\0more'), 'it contains NUL bytes'],
  ])('names the file and the cause of an unreadable encoding (%#)', (bytes, cause) => {
    expect(() => decodeUserText(bytes, 'a.yaml')).toThrow(`a.yaml cannot be read as text: ${cause}.`);
  });
});

describe('tokenIn', () => {
  it.each([
    ['surrounded by blank lines', `\n \n  ${JWT} \n\n`],
    ['wrapped', wrap(JWT, 76)],
    ['wrapped and double-spaced', wrap(JWT, 72, '\n\n')],
    ['wrapped as quoted-printable', wrap(JWT, 75, '=\n')],
    ['quoted in a reply', `> ${wrap(JWT, 70, '\n> ')}`],
    ['in quotes', `"${JWT}"`],
    ['followed by a signature', `${wrap(JWT, 76)}\nRegards\n`],
    ['followed by an older license', `${JWT}\n${JWT.replace(/s$/, 'x')}\n`],
  ])('finds a license that is %s', (_, text) => {
    expect(tokenIn(text)).toBe(JWT);
  });

  it('joins a wrapped opaque token, but not two tokens of equal length', () => {
    expect(tokenIn(wrap('a'.repeat(200), 76))).toBe('a'.repeat(200));
    expect(tokenIn(`${'a'.repeat(64)}\n${'b'.repeat(64)}\n`)).toBe('a'.repeat(64));
  });
});

describe('readUserFile', () => {
  it('follows a symbolic link and enforces the limit', () => {
    const directory = mkdtempSync(join(tmpdir(), 'user-file-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    writeFileSync(join(directory, 'file'), 'four');
    symlinkSync('file', join(directory, 'link'));
    expect(readUserText(join(directory, 'link'), 4)).toBe('four');
    expect(() => readUserFile(join(directory, 'link'), 3)).toThrow(expect.objectContaining({ code: 'HS-1008' }));
  });

  it('stops reading an endless file', () => {
    expect(() => readUserFile('/dev/zero', 1000)).toThrow('larger than the limit of 1000 bytes');
  });
});

it.each([
  ['a license', `/srv/${JWT}`, 's'.repeat(20)],
  ['a wrapped license', wrap(JWT, 76), 's'.repeat(20)],
  ['a password in a URL', 'https://ops:Marzipan@registry.example/path', 'Marzipan'],
])('an error never repeats %s', (_, value, secret) => {
  const error = new HyperSyncError(codes.fileUnreadable, `${value} cannot be read.`, { details: { path: value } });
  expect(JSON.stringify(error) + error.stack).not.toContain(secret);
  expect(error.message).toContain('cannot be read.');
});
