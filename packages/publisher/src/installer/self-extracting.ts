import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { codes, HyperSyncError, sha256Hex, toUtf8 } from '@hypersync/base';
import type { InstallerFiles } from './installer-bundle.ts';

/** The platforms that have a Node.js binary in the lock file and a POSIX shell. */
export const ONE_FILE_PLATFORMS = ['linux-x64', 'linux-arm64'] as const;
export type OneFilePlatform = (typeof ONE_FILE_PLATFORMS)[number];

/**
 * Writes a self-extracting installer for hosts without Node.js: a shell script followed by an archive of Node.js and
 * the bundle. The first run checks the archive's digest and unpacks it into a private cache directory named by that
 * digest.
 *
 * It is not a Node.js single executable application, because the same binary must also run the installed runtime, and
 * lazy chunks must stay lazy.
 */
export async function writeSelfExtracting(
  files: InstallerFiles,
  options: { readonly checkout: string; readonly platform: OneFilePlatform; readonly out: string },
): Promise<string> {
  const node = join(options.checkout, 'node_modules', `node-${options.platform}`, 'bin', 'node');
  if (!existsSync(node)) {
    throw new HyperSyncError(
      codes.nodeBinaryMissing,
      `The Node.js binary for ${options.platform} is not in this checkout (${node}).`,
    );
  }
  const payload = gzipSync(await packPayload(files, readFileSync(node), options.out), { level: 6 });
  const target = join(options.out, `hyper-install-${options.platform}`);
  const partial = `${target}.partial`;
  writeFileSync(partial, Buffer.concat([toUtf8(stub(payload, options.platform)), payload]), { mode: 0o755 });
  renameSync(partial, target);
  return target;
}

async function packPayload(files: InstallerFiles, node: Uint8Array, out: string): Promise<Uint8Array> {
  const { create } = await import('tar');
  mkdirSync(out, { recursive: true });
  const stage = mkdtempSync(join(out, '.one-file-'));
  try {
    mkdirSync(join(stage, 'hyper-install'));
    writeFileSync(join(stage, 'node'), node, { mode: 0o755 });
    for (const [path, bytes] of files) writeFileSync(join(stage, 'hyper-install', path), bytes, { mode: 0o644 });
    const paths = ['node', 'hyper-install', ...[...files.keys()].map((path) => `hyper-install/${path}`)];
    const chunks: Buffer[] = [];
    const stream = create({ cwd: stage, portable: true, noPax: true, noMtime: true, noDirRecurse: true }, paths);
    for await (const chunk of stream) chunks.push(chunk);
    return Buffer.concat(chunks);
  } finally {
    rmSync(stage, { recursive: true, force: true });
  }
}

/**
 * Returns the shell script. It contains the payload's offset, which has a fixed width because it depends on the
 * script's own length.
 */
function stub(payload: Uint8Array, platform: OneFilePlatform): string {
  const digest = sha256Hex(payload);
  const text = (offset: string): string => `#!/bin/sh
# hyper-install for ${platform}: Node and the installer in one file.
set -eu
digest=${digest}
offset=${offset}
fail() { printf 'hyper-install: %s\\nnext: %s\\n' "$2" "$3" >&2; exit "$1"; }
[ -n "\${XDG_CACHE_HOME:-}\${HOME:-}" ] || fail 78 'neither HOME nor XDG_CACHE_HOME is set, so the installer has nowhere to unpack itself.' 'set XDG_CACHE_HOME to a writable directory.'
cache=\${XDG_CACHE_HOME:-$HOME/.cache}/hypersync
home=$cache/installer-$digest
if [ ! -x "$home/node" ]; then
  before=$(umask)
  umask 077
  mkdir -p "$cache" 2>/dev/null || fail 73 "cannot create $cache." 'set XDG_CACHE_HOME to a writable directory.'
  stage=$(mktemp -d "$cache/.unpack-XXXXXXXX") || fail 73 "cannot write in $cache." 'set XDG_CACHE_HOME to a writable directory with 200 MB free.'
  trap 'rm -rf "$stage"' EXIT
  trap 'exit 130' INT TERM
  tail -c +"$offset" "$0" > "$stage/payload" || fail 73 "cannot unpack to $cache." 'free 200 MB there, or set XDG_CACHE_HOME.'
  if command -v sha256sum >/dev/null 2>&1; then found=$(sha256sum < "$stage/payload")
  elif command -v openssl >/dev/null 2>&1; then found=$(openssl dgst -sha256 -r < "$stage/payload")
  else fail 78 'neither sha256sum nor openssl is available to verify this file.' 'install coreutils or openssl.'; fi
  [ "\${found%% *}" = "$digest" ] || fail 80 'this file is damaged or was modified.' 'download it from your vendor again.'
  mkdir "$stage/home"
  tar -xzf "$stage/payload" -C "$stage/home" || fail 73 "cannot unpack to $cache." 'free 200 MB there, or set XDG_CACHE_HOME.'
  # The rename fails if a concurrent run finished first, but that run unpacked the same files.
  mv -T "$stage/home" "$home" 2>/dev/null || [ -x "$home/node" ] || fail 73 "cannot create $home." 'check the permissions of that directory.'
  rm -rf "$stage"
  trap - EXIT INT TERM
  umask "$before"
fi
exec "$home/node" "$home/hyper-install/hyper-install.mjs" "$@"
`;
  const width = 9;
  const length = toUtf8(text('0'.repeat(width))).length;
  return text(String(length + 1).padStart(width, '0'));
}
