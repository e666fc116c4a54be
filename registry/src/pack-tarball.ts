import { constants, gzipSync } from 'node:zlib';
import { Header } from 'tar';

const BLOCK = 512;

/** Packs files under `package/` into a reproducible npm tarball in memory: sorted, without times or owners. */
export function packTarball(files: ReadonlyMap<string, Uint8Array>): Uint8Array {
  const blocks = [...files]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([path, bytes]) => {
      const header = Buffer.alloc(BLOCK);
      const facts = { mode: 0o644, uid: 0, gid: 0, size: bytes.length, mtime: new Date(0) };
      const isTruncated = new Header({ ...facts, path: `package/${path}`, type: 'File' }).encode(header);
      if (isTruncated) throw new RangeError(`The name ${path} is too long for a tar header.`);
      return [header, bytes, Buffer.alloc((BLOCK - (bytes.length % BLOCK)) % BLOCK)];
    });
  const zipped = gzipSync(Buffer.concat([...blocks, Buffer.alloc(2 * BLOCK)]), { level: constants.Z_BEST_COMPRESSION });
  // Byte 9 names the operating system. 255 means unknown (RFC 1952).
  zipped[9] = 255;
  return zipped;
}
