import { toUtf8 } from '@hypersync/base';
import { codeOf } from './disk-error.ts';
import type { FileSystem } from './file-system.ts';
import { removeIfThere } from './recovery.ts';
import { layoutOf, type Layout } from './layout.ts';
import { replaceFiles } from './metadata-files.ts';

export interface Launcher {
  /** The absolute path of the Node.js binary. */
  readonly node: string;
  /**
   * Whether to copy the binary into the installation. The installer's own Node.js lives in a cache that may be cleared.
   */
  readonly keepNode: boolean;
  /** The runtime's entry file, relative to its tree. */
  readonly entry: string;
}

/**
 * Writes `<root>/bin/hypersync`, a script that runs the active generation. Files that are up to date are left alone.
 */
export async function keepLauncher(fs: FileSystem, layout: Layout, launcher: Launcher): Promise<void> {
  const { node, keepNode } = launcher;
  // The binary comes first, so that the script never refers to a missing one.
  const files = new Map(keepNode ? [[OWN_NODE, fs.readFile(node, MAX_NODE_BYTES)]] : []);
  files.set('hypersync', toUtf8(launcherText(launcher)));
  for (const [name, bytes] of files) if (hasContent(fs, `${layout.bin}/${name}`, bytes)) files.delete(name);
  if (files.size > 0) await replaceFiles(fs, layout.bin, files, 0o755);
  if (!keepNode) removeIfThere(fs, `${layout.bin}/${OWN_NODE}`);
}

/** Not named `node`, so that adding this directory to PATH does not shadow the user's Node.js. */
const OWN_NODE = 'nodejs';

/** Returns the path of the Node.js binary that is copied into an installation. */
export const ownNodePath = (root: string): string => `${layoutOf(root).bin}/${OWN_NODE}`;

const MAX_NODE_BYTES = 1 << 29;

function hasContent(fs: FileSystem, path: string, bytes: Uint8Array): boolean {
  try {
    return Buffer.compare(fs.readFile(path, bytes.length), bytes) === 0;
  } catch (thrown) {
    // The file is longer than expected or missing.
    if (['EFBIG', 'ENOENT'].includes(codeOf(thrown) ?? '')) return false;
    throw thrown;
  }
}

/** Returns the launcher script. It resolves its own location, so symlinks to it and moved installations work. */
function launcherText({ node, keepNode, entry }: Launcher): string {
  return `#!/bin/sh
# Made by hyper-install. Runs the active generation.
root=$(dirname -- "$(dirname -- "$(readlink -f -- "$0")")")
program=$root/current/runtime/${entry}
node=${keepNode ? `$root/bin/${OWN_NODE}` : quoted(node)}
[ -x "$node" ] || node=$(command -v node) || {
  printf 'hypersync: Node.js was not found.\\nnext: run hyper-install again, or add node to PATH.\\n' >&2
  exit 78
}
[ -e "$program" ] || {
  printf 'hypersync: no generation is active in %s.\\nnext: hyper-install --tier CORE\\n' "$root" >&2
  exit 78
}
# With the glibc and V8 defaults, a busy node uses about 100 MB more memory for at most 20% more write throughput.
export MALLOC_ARENA_MAX="\${MALLOC_ARENA_MAX:-1}" MALLOC_MMAP_THRESHOLD_="\${MALLOC_MMAP_THRESHOLD_:-131072}"
# Collecting a young generation this small takes less time than waking helper threads.
young='--max-semi-space-size=2 --no-parallel-scavenge --no-concurrent-array-buffer-sweeping'
exec "$node" $young --heap-growing-percent=50 --v8-pool-size=2 "$program" "$@"
`;
}

const quoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;
