import { gzipSync } from 'node:zlib';
import { Header } from 'tar';

const BLOCK = 512;

/** Creates a reproducible `.tgz` with the files under `package/`, sorted by path and with fixed metadata. */
export function fakeTarball(files: ReadonlyMap<string, Uint8Array>): Uint8Array {
  const blocks: Uint8Array[] = [];
  for (const path of [...files.keys()].sort()) {
    const bytes = files.get(path) ?? new Uint8Array();
    const header = Buffer.alloc(BLOCK);
    const facts = { path: `package/${path}`, mode: 0o644, uid: 0, gid: 0, size: bytes.length, mtime: new Date(0) };
    new Header({ ...facts, type: 'File' }).encode(header, 0);
    blocks.push(header, bytes, Buffer.alloc((BLOCK - (bytes.length % BLOCK)) % BLOCK));
  }
  // Return a plain Uint8Array, because `Buffer.slice` shares memory and a tampering test would change the original.
  return new Uint8Array(gzipSync(Buffer.concat([...blocks, Buffer.alloc(2 * BLOCK)]), { level: 6 }));
}
