import { syncBuiltinESMExports } from 'node:module';
import zlib from 'node:zlib';
import { sha256Hex, toUtf8 } from '@hypersync/base';
import { expect, onTestFinished, test, vi } from 'vitest';
import { packFiles } from '../src/pack-files.ts';

const lines = Array.from({ length: 5000 }, (_, index) => `export const v${index} = ${(index * index) % 997};\n`);
const FILES = new Map([
  ['package.json', toUtf8('{}\n')],
  ['dist/index.js', toUtf8(lines.join(''))],
]);

// An update of pako or tar that changes a digest would change the bytes of published versions.
test('packs the bytes that 0.5.0 packed on an official build of Node.js, whatever zlib Node.js uses', () => {
  const gzip = vi.spyOn(zlib, 'gzipSync').mockReturnValue(Buffer.from('the output of another zlib'));
  syncBuiltinESMExports();
  onTestFinished(() => {
    gzip.mockRestore();
    syncBuiltinESMExports();
  });
  expect(sha256Hex(packFiles(FILES))).toBe('b95bbc8f440e64f4288485bea068923e3cdcba14a0cecb88a9fa1cb9572f73cb');
  expect(sha256Hex(packFiles(FILES, { uid: 0, gid: 0, mtime: new Date(0) }))).toBe(
    '1a29aa8a9c98d63343bcecefcb2b27c5bdf0418c65d7be59630aedb22c22b3b3',
  );
});

test('refuses a name that a tar header would cut off', () => {
  expect(() => packFiles(new Map([['x'.repeat(101), toUtf8('')]]))).toThrow(RangeError);
});
