import { toUtf8 } from '@hypersync/base';
import { codeOf } from './disk-error.ts';
import type { FileSystem } from './file-system.ts';
import { removeIfThere } from './heal.ts';
import { layoutOf, type Layout } from './layout.ts';
import { replaceFiles } from './metadata-files.ts';

export interface Launcher {
  /** Absolute path of the Node that this host has. */
  readonly node: string;
  /** Whether a copy of it stays with the installation: it came with the installer, into a cache that may be emptied. */
  readonly keepNode: boolean;
  /** The runtime's entry file, within its tree. */
  readonly entry: string;
}

/** `<root>/bin/hypersync`: starts the program of whichever generation is in place. Written once; a second time nothing happens. */
export async function keepLauncher(fs: FileSystem, layout: Layout, launcher: Launcher): Promise<void> {
  const { node, keepNode } = launcher;
  // In this order: the script never names a Node that is not there yet.
  const files = new Map(keepNode ? [[OWN_NODE, fs.readFile(node, MAX_NODE_BYTES)]] : []);
  files.set('hypersync', toUtf8(launcherText(launcher)));
  for (const [name, bytes] of files) if (holds(fs, `${layout.bin}/${name}`, bytes)) files.delete(name);
  if (files.size > 0) await replaceFiles(fs, layout.bin, files, 0o755);
  if (!keepNode) removeIfThere(fs, `${layout.bin}/${OWN_NODE}`);
}

/** Not `node`: whoever has this folder in PATH must not get another Node by it. */
const OWN_NODE = 'nodejs';

/** Where the Node that came with the installer stays. */
export const ownNodePath = (root: string): string => `${layoutOf(root).bin}/${OWN_NODE}`;

const MAX_NODE_BYTES = 1 << 29;

function holds(fs: FileSystem, path: string, bytes: Uint8Array): boolean {
  try {
    return Buffer.compare(fs.readFile(path, bytes.length), bytes) === 0;
  } catch (thrown) {
    // Longer than it should be, or not there.
    if (['EFBIG', 'ENOENT'].includes(codeOf(thrown) ?? '')) return false;
    throw thrown;
  }
}

/** Links to it work, and so does an installation that was moved. */
function launcherText({ node, keepNode, entry }: Launcher): string {
  return `#!/bin/sh
# Made by hyper-install. Runs the generation that is in place.
root=$(dirname -- "$(dirname -- "$(readlink -f -- "$0")")")
program=$root/current/runtime/${entry}
node=${keepNode ? `$root/bin/${OWN_NODE}` : quoted(node)}
[ -x "$node" ] || node=$(command -v node) || {
  printf 'hypersync: there is no Node here.\\nnext: run hyper-install, or put node into PATH.\\n' >&2
  exit 78
}
[ -e "$program" ] || {
  printf 'hypersync: no generation is in place in %s.\\nnext: hyper-install --tier CORE\\n' "$root" >&2
  exit 78
}
# Left to themselves, glibc and V8 let a busy node take a hundred megabytes more, for a fifth more writes at most.
export MALLOC_ARENA_MAX="\${MALLOC_ARENA_MAX:-1}" MALLOC_MMAP_THRESHOLD_="\${MALLOC_MMAP_THRESHOLD_:-131072}"
# So small a young generation is collected sooner than other threads could be woken to help.
young='--max-semi-space-size=2 --no-parallel-scavenge --no-concurrent-array-buffer-sweeping'
exec "$node" $young --heap-growing-percent=50 --v8-pool-size=2 "$program" "$@"
`;
}

const quoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;
