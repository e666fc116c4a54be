import { spawnSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const SOURCE = fileURLToPath(new URL('../../peers/etcd-raft.go', import.meta.url));
const CACHE = fileURLToPath(new URL('../../../../node_modules/.cache/hypersync-peers/', import.meta.url));
/** Where Debian's golang-etcd-server-dev puts the library. */
const GOPATH = '/usr/share/gocode';

/**
 * Builds the etcd raft benchmark and returns a function that measures proposals per CPU second. Returns null if the
 * Debian packages are missing.
 */
export function buildEtcdRaft(): ((proposals: number, warmUp: number, valueBytes: number) => number) | null {
  mkdirSync(CACHE, { recursive: true });
  const program = join(CACHE, 'etcd-raft');
  const env = { ...process.env, GO111MODULE: 'off', GOPATH, GOCACHE: join(CACHE, 'go') };
  if (spawnSync('go', ['build', '-o', program, SOURCE], { env }).status !== 0) return null;
  return (...numbers) => {
    const { status, stdout, stderr } = spawnSync(program, numbers.map(String), { encoding: 'utf8' });
    if (status !== 0) throw new Error(`etcd's library failed: ${stderr}`);
    return Number(stdout);
  };
}
