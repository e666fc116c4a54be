import { gzip } from 'pako';
import { Header, type HeaderData } from 'tar';

const BLOCK = 512;

/**
 * Packs files under `package/` into an npm tarball whose bytes depend only on the files: sorted entries, mode 0644, and
 * no times, owners or extended headers.
 *
 * The output of `node:zlib` depends on the library that Node.js was built with, so this uses pako, which gives the
 * bytes of the official builds of Node.js on every machine.
 * @param fields Header fields that are otherwise left empty.
 * @throws RangeError if a path does not fit a tar header.
 */
export function packFiles(files: ReadonlyMap<string, Uint8Array>, fields: HeaderData = {}): Uint8Array {
  const zipped = gzip(archiveOf(files, fields), { level: 9, legacyHash: false });
  // Byte 9 names the operating system. 255 means unknown (RFC 1952).
  zipped[9] = 255;
  return Buffer.from(zipped.buffer, zipped.byteOffset, zipped.length);
}

/** Returns the uncompressed archive of {@link packFiles}. */
export function archiveOf(files: ReadonlyMap<string, Uint8Array>, fields: HeaderData = {}): Uint8Array {
  const blocks = [...files]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([path, bytes]) => {
      const block = Buffer.alloc(BLOCK);
      const header = new Header({ ...fields, path: `package/${path}`, type: 'File', mode: 0o644, size: bytes.length });
      header.encode(block);
      if (new Header(block).path !== `package/${path}`)
        throw new RangeError(`The name ${path} is too long for a tar header.`);
      return [block, bytes, Buffer.alloc((BLOCK - (bytes.length % BLOCK)) % BLOCK)];
    });
  return Buffer.concat([...blocks, Buffer.alloc(2 * BLOCK)]);
}
