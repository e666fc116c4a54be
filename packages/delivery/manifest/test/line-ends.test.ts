import { cpSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { loadCatalog, loadVendorCatalog } from '../src/index.ts';

const MANIFESTS = join(import.meta.dirname, '../../../../manifests');
const standard = loadCatalog(MANIFESTS);

describe.each<[string, (text: string) => Buffer]>([
  ['CR line ends', (text) => Buffer.from(text.replaceAll('\n', '\r'))],
  ['UTF-16 and CRLF', (text) => Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`, 'utf16le')],
])('manifests with %s', (_, encode) => {
  function copy(replaced: Readonly<Record<string, string>> = {}): string {
    const directory = mkdtempSync(join(tmpdir(), 'manifests-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    cpSync(MANIFESTS, directory, { recursive: true });
    for (const name of globSync('**/*.{yaml,json}', { cwd: directory }))
      writeFileSync(join(directory, name), encode(replaced[name] ?? readFileSync(join(directory, name), 'utf8')));
    return directory;
  }

  it('give the same catalog', () => expect(loadCatalog(copy())).toEqual(standard));

  it.each([
    ['tier-mapping.json', '{\n"schemaVersion": 1,\nkind\n}\n'],
    ['tier-overrides.yaml', '# A comment\nschemaVersion: 1\nschemaVersion: 1\n'],
    ['tier-overrides.yaml', '# A comment\nschemaVersion: 1\ntiers: 7\nkind: tier-overrides\n'],
  ])('have the line of a mistake in %s reported', (name, text) => {
    expect(() => loadVendorCatalog(copy({ [name]: text }), standard)).toThrow(/:3: |at line 3,/);
  });
});
