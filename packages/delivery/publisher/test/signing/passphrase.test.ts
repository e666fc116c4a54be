import { generateKeyPairSync } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { expect, it, onTestFinished } from 'vitest';
import { readPassphrase } from '../../src/cli/passphrase.ts';

const PASSPHRASE = ' correct horse ';

async function read(bytes: Uint8Array, keysEncryptedWith = PASSPHRASE) {
  const workspace = mkdtempSync(join(tmpdir(), 'passphrase-'));
  onTestFinished(() => rmSync(workspace, { recursive: true }));
  const options = { type: 'pkcs8', format: 'pem', cipher: 'aes-256-cbc', passphrase: keysEncryptedWith } as const;
  mkdirSync(join(workspace, 'keys'));
  writeFileSync(join(workspace, 'keys/root-1.pem'), generateKeyPairSync('ed25519').privateKey.export(options));
  const passphraseFile = join(workspace, 'passphrase');
  writeFileSync(passphraseFile, bytes);
  const fromFile = await readPassphrase(Readable.from([]), { workspace, passphraseFile });
  const fromStdin = await readPassphrase(Readable.from([bytes]), { workspace, passphraseStdin: true });
  expect(fromStdin?.reveal()).toBe(fromFile?.reveal());
  return fromFile?.reveal();
}

it.each([
  ['with a byte-order mark', Buffer.from(`\uFEFF${PASSPHRASE}\r\n`)],
  ['in UTF-16', Buffer.from(`\uFEFF${PASSPHRASE}\r\n`, 'utf16le')],
  ['after blank lines', Buffer.from(`\n\n${PASSPHRASE}\r`)],
])('reads a passphrase %s, and keeps its spaces', async (_, bytes) => {
  expect(await read(bytes)).toBe(PASSPHRASE);
});

it('still opens a workspace whose passphrase includes the byte-order mark', async () => {
  expect(await read(Buffer.from(`\uFEFF${PASSPHRASE}\n`), `\uFEFF${PASSPHRASE}`)).toBe(`\uFEFF${PASSPHRASE}`);
});
