/** @file The text of the shell scripts in `<root>/bin`. */

/** The Node.js that a launcher uses. */
export interface LauncherNode {
  /** The absolute path of the Node.js binary. */
  readonly node: string;
  /**
   * Whether to copy the binary into the installation. The installer's own Node.js lives in a cache that may be cleared.
   */
  readonly keepNode: boolean;
  /**
   * A path that leads to the binary through symbolic links, such as `/opt/node/bin/node`. An update that removes a
   * versioned directory usually points that path to the new one. The default is the link that the scripts already name.
   */
  readonly link?: string | null;
}

/** The variable that makes `bin/hypersync` start another runtime than that of the active generation. */
export const RUNTIME_VARIABLE = 'HYPERSYNC_RUNTIME_FILE';

/** Not named `node`, so that adding this directory to PATH does not shadow the user's Node.js. */
export const OWN_NODE = 'nodejs';

/**
 * Ignores SIGHUP until the node handles it. The signal asks a node to reload, so it must not end a node that is still
 * starting.
 */
const IGNORE_HANGUP = `[ "$1" != serve ] || trap '' HUP\n`;

/**
 * The least memory for the `balanced` heap. With less, that heap would leave a busy node too little room for large
 * responses.
 */
const MIN_BALANCED_BYTES = 768 * 2 ** 20;

/**
 * Shell code that sets `optimize`, the default of HYPERSYNC_OPTIMIZE. Only `serve` gains from a larger heap. The code
 * finds the same limit as `memoryLimit`, which cannot be used here because the heap must be sized before Node.js
 * starts.
 */
const CHOOSE_DEFAULT = `is_memory_short() {
  amount=\${HYPERSYNC_MEMORY_LIMIT%%[!0-9]*}
  case $HYPERSYNC_MEMORY_LIMIT in *GiB) bits=30 ;; *MiB) bits=20 ;; *KiB) bits=10 ;; *) bits=0 ;; esac
  [ -n "$amount" ] && [ "$amount" -le $((${MIN_BALANCED_BYTES - 1} >> bits)) ] && return
  read -r _ amount _ </proc/meminfo && [ "$amount" -lt ${MIN_BALANCED_BYTES / 1024} ] && return
  while IFS=: read -r _ controller group; do
    [ "\${controller:-memory}" = memory ] || continue
    group=/$controller$group
    while [ -n "$group" ]; do
      for file in max high limit_in_bytes; do
        read -r amount </sys/fs/cgroup"$group/memory.$file" && [ "$amount" -lt ${MIN_BALANCED_BYTES} ] && return
      done
      group=\${group%/*}
    done
  done </proc/self/cgroup
  return 1
}
optimize=memory
[ "$1" != serve ] || is_memory_short 2>/dev/null || optimize=balanced`;

/**
 * The initial old space is a compromise. At 80 MiB, a busy leader can take over 100 MB more than with the small heap.
 * At 64 MiB, `kv.put` loses about half of its gain.
 */
const BALANCED_HEAP = '--max-semi-space-size=8 --initial-old-space-size=72';

/**
 * Shell code that sets `known` to the entries of `flags` that this Node.js accepts. V8 drops flags between versions,
 * and the system's Node.js can change after the script is written. With `--version`, Node.js names the flags that it
 * refuses, and exits.
 */
const KEEP_KNOWN_FLAGS = `refused=$("$node" $flags --version 2>&1 >/dev/null)
known=
for flag in $flags; do
  case $refused in *"$flag"*) ;; *) known="$known $flag" ;; esac
done`;

/** Returns the script that runs the active generation. `entry` is relative to the runtime's tree. */
export function runtimeScript(node: LauncherNode, entry: string): string {
  return `${prelude('hypersync', 'Runs the active generation.', node, `current/runtime/${entry}`, IGNORE_HANGUP)}
# The installer tests a generation before it becomes the active one.
program=\${${RUNTIME_VARIABLE}:-$program}
unset ${RUNTIME_VARIABLE}
[ -e "$program" ] || {
  printf 'hypersync: no generation is active in %s.\\nnext: hyper-install status --root "%s"\\n' "$root" "$root" >&2
  exit 78
}
${CHOOSE_DEFAULT}
case \${HYPERSYNC_OPTIMIZE:-$optimize} in
memory) buffers=2 mapped=131072 heap='--max-semi-space-size=2' ;;
balanced) buffers=8 mapped=8388608 heap='${BALANCED_HEAP}' ;;
throughput) buffers=8 mapped=8388608 heap='--max-semi-space-size=8 --initial-old-space-size=128 --no-memory-reducer' ;;
*)
  printf 'hypersync: HYPERSYNC_OPTIMIZE is invalid.\\nnext: set it to balanced, memory or throughput, or unset it.\\n' >&2
  exit 78
  ;;
esac
# With its defaults, glibc keeps much of the memory that a busy node has freed.
export MALLOC_ARENA_MAX="\${MALLOC_ARENA_MAX:-1}" MALLOC_MMAP_THRESHOLD_="\${MALLOC_MMAP_THRESHOLD_:-$mapped}"
# Collecting a young generation this small takes less time than waking helper threads.
young='--no-parallel-scavenge --no-concurrent-array-buffer-sweeping'
# This flag also sets how much new buffer memory starts a minor collection. By default, only a full one would free it.
young="$young --scavenger-max-new-space-capacity-mb=$buffers"
# With a higher threshold, code that runs only at the start gets neither type feedback nor machine code.
compiler='--invocation-count-for-feedback-allocation=64'
# By default, V8 discards code that was unused for six full collections. A node that stores large values can run six
# within seconds, so V8 should go by the time instead.
compiler="$compiler --flush-code-based-on-time"
# In Node.js 26, a direct call from optimized code can abort the process.
compiler="$compiler --no-turbo-fast-api-calls"
flags="$heap $young $compiler --heap-growing-percent=50 --v8-pool-size=2"
${KEEP_KNOWN_FLAGS}
exec "$node" $known "$program" "$@"
`;
}

/** Returns the script that runs the installation's copy of the installer. `program` is relative to the root. */
export function installerScript(node: LauncherNode, program: string): string {
  return `${prelude('hyper-install', "Runs this installation's copy of the installer.", node, program)}
[ -e "$program" ] || {
  printf 'hyper-install: %s is missing.\\nnext: run the installer from your vendor again.\\n' "$program" >&2
  exit 78
}
export HYPERSYNC_ROOT="\${HYPERSYNC_ROOT:-$root}"
exec "$node" "$program" "$@"
`;
}

/** Returns the Node.js that a script names, or null if it is not one of these scripts. */
export function nodeInScript(script: string, ownPath: string): LauncherNode | null {
  if (script.includes(`\nnode=$root/bin/${OWN_NODE}\n`)) return { node: ownPath, keepNode: true };
  const word = /^node='(\/.*)'$/m.exec(script)?.[1];
  return word === undefined ? null : { node: unquoted(word), keepNode: false };
}

/** Returns the link that a script tries if its Node.js is gone, or null if it names none. */
export function linkInScript(script: string): string | null {
  const word = /^\[ -x "\$node" \] \|\| node='(\/.*)'$/m.exec(script)?.[1];
  return word === undefined ? null : unquoted(word);
}

/** Returns the name of the copy of the installer that a script runs, or null if it runs none. */
export function installerInScript(script: string): string | null {
  return /^program=\$root\/'installer\/([^/']+)\//m.exec(script)?.[1] ?? null;
}

/**
 * Sets `root`, `program` and `node`. The script resolves its own location, so symlinks to it and moved installations
 * work, and it does not depend on PATH.
 */
function prelude(name: string, purpose: string, binary: LauncherNode, program: string, first = ''): string {
  const { node, keepNode, link = null } = binary;
  const tryLink = keepNode || link === null ? '' : `[ -x "$node" ] || node=${quoted(link)}\n`;
  return `#!/bin/sh
# Made by hyper-install. ${purpose}
${first}self=$(command -p readlink -f -- "$0" 2>/dev/null || readlink -f -- "$0")
root=\${self%/*/*}
program=$root/${quoted(program)}
node=${keepNode ? `$root/bin/${OWN_NODE}` : quoted(node)}
${tryLink}[ -x "$node" ] || node=$(command -v node) || {
  printf '${name}: Node.js was not found.\\nnext: run the installer from your vendor again, or add node to PATH.\\n' >&2
  exit 78
}`;
}

const quoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;
const unquoted = (word: string): string => word.replaceAll(`'\\''`, "'");
