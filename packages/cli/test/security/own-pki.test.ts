import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { program } from '../program.ts';

const THREE = 'a=127.0.0.1:7001,b=[::1]:7002,c=c.example:7003';
let folder = '';
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'hypersync pki '))));
afterEach(() => rmSync(folder, { recursive: true }));

const at = (path: string): string => join(folder, path);
const read = (path: string): string => readFileSync(at(path), 'utf8');

it('certs does not replace a CA certificate whose key is missing', async () => {
  writeFileSync(at('ca.crt'), 'the only copy');
  const { code, err } = await program(null, 'certs', '--nodes', THREE, '--out', folder);
  expect([code, err]).toEqual([64, expect.stringContaining('contains ca.crt but not ca.key')]);
  expect([readdirSync(folder), read('ca.crt')]).toEqual([['ca.crt'], 'the only copy']);
});
