import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { codes, HyperSyncError, sha256Hex, toUtf8 } from '@hypersync/base';
import { readSourcePackage } from '../build/bundle.ts';
import { contentsIn, cycloneDx, nodeComponent, SBOM_FILE } from '../build/sbom.ts';
import { writeFiles } from '../build/write-files.ts';
import { hostCheck, UNPACKING_PROGRAMS } from './host-check.ts';
import type { InstallerFiles } from './installer-bundle.ts';

/** The platforms that have a Node.js binary in the lock file and a POSIX shell. */
export const ONE_FILE_PLATFORMS = ['linux-x64', 'linux-arm64'] as const;
export type OneFilePlatform = (typeof ONE_FILE_PLATFORMS)[number];

/**
 * Writes a self-extracting installer for hosts without Node.js: a shell script followed by an archive of Node.js and
 * the bundle. The first run checks the archive's digest and unpacks it into a private cache directory named by that
 * digest. If the user's cache is missing, read-only or mounted noexec, it uses the temporary directory instead.
 *
 * It is not a Node.js single executable application, because the same binary must also run the installed runtime, and
 * lazy chunks must stay lazy.
 */
export async function writeSelfExtracting(
  files: InstallerFiles,
  options: { readonly checkout: string; readonly platform: OneFilePlatform; readonly out: string },
): Promise<string> {
  const bytes = Buffer.concat(await packSelfExtracting(files, options.checkout, options.platform));
  mkdirSync(options.out, { recursive: true });
  const target = join(options.out, `hyper-install-${options.platform}`);
  const partial = `${target}.partial`;
  writeFileSync(partial, bytes);
  chmodSync(partial, 0o755);
  renameSync(partial, target);
  return target;
}

/**
 * Returns the bytes of a self-extracting installer, in two parts. They are the same for the same inputs, and the second
 * depends only on Node.js.
 * @throws HS-1716 if the platform's Node.js is not installed.
 */
export async function packSelfExtracting(
  files: InstallerFiles,
  checkout: string,
  platform: OneFilePlatform,
): Promise<readonly [head: Uint8Array, node: Uint8Array]> {
  const { directory, version } = requireNode(checkout, platform);
  const { component, parts } = contentsIn(files.get(SBOM_FILE)!);
  const binary = readFileSync(join(directory, 'bin', 'node'));
  // These stay outside the installer's folder, whose files must equal those that `self-update` downloads.
  const beside = new Map([
    ['node.LICENSE', readFileSync(join(directory, 'LICENSE'))],
    [SBOM_FILE, toUtf8(cycloneDx({ component, parts: [...parts, nodeComponent(platform, version)] }))],
    ['node', binary],
  ]);
  const [own, shared] = compressInTwo(await packPayload(files, beside), binary.length);
  return [Buffer.concat([toUtf8(stub(Buffer.concat([own, shared]), platform)), own]), shared];
}

/** Compresses an archive as two gzip members, which unpack as one. The second has the last file, of this size. */
function compressInTwo(archive: Uint8Array, lastSize: number): readonly [Uint8Array, Uint8Array] {
  const block = 512;
  // A file has one block as its header, and two empty blocks end the archive.
  const cut = archive.length - (Math.ceil(lastSize / block) + 3) * block;
  return [gzipSync(archive.subarray(0, cut), { level: 6 }), gzipSync(archive.subarray(cut), { level: 6 })];
}

/** Whether the Node.js of a platform is installed, which a self-extracting installer needs. */
export function hasNodeBinary(checkout: string, platform: OneFilePlatform): boolean {
  return findNode(checkout, platform) !== undefined;
}

/**
 * Returns the package with the Node.js of a platform.
 * @throws HS-1716 if it is not installed, or lacks the license that must ship with it.
 */
export function requireNode(
  checkout: string,
  platform: OneFilePlatform,
): { readonly directory: string; readonly version: string } {
  const [name, directory] = [`node-${platform}`, findNode(checkout, platform)];
  if (directory !== undefined && existsSync(join(directory, 'LICENSE')))
    return { directory, version: readSourcePackage(directory).version };
  const message =
    directory === undefined
      ? `The package ${name} is not installed for ${checkout}.`
      : `${directory} lacks the LICENSE of Node.js, which the installer must carry.`;
  throw new HyperSyncError(codes.nodeBinaryMissing, message, {
    hint: `Run "npm install --force --prefix DIR ${name}@${process.versions.node}" and set NODE_PATH=DIR/node_modules, or choose other platforms.`,
  });
}

/** Finds a platform's Node.js among the dependencies of a checkout or of the installed npm package. */
function findNode(root: string, platform: OneFilePlatform): string | undefined {
  const name = `node-${platform}`;
  const folders = createRequire(join(root, 'package.json')).resolve.paths(name) ?? [];
  return folders.map((folder) => join(folder, name)).find((path) => existsSync(join(path, 'bin', 'node')));
}

async function packPayload(files: InstallerFiles, beside: ReadonlyMap<string, Uint8Array>): Promise<Uint8Array> {
  const { create } = await import('tar');
  const stage = mkdtempSync(join(tmpdir(), 'hyper-install-'));
  try {
    writeFiles(stage, beside, ['node']);
    writeFiles(join(stage, 'hyper-install'), files);
    const paths = ['hyper-install', ...[...files.keys()].map((path) => `hyper-install/${path}`), ...beside.keys()];
    return await buffer(
      create({ cwd: stage, portable: true, noPax: true, noMtime: true, noDirRecurse: true, strict: true }, paths),
    );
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
# A service may start with no PATH at all.
command -v mkdir >/dev/null 2>&1 || PATH=\${PATH:+$PATH:}/usr/bin:/bin
digest=${digest}
offset=${offset}
fail() { printf 'hyper-install: %s\\nnext: %s\\n' "$2" "$3" >&2; exit "$1"; }
${hostCheck(UNPACKING_PROGRAMS)}
advice='set XDG_CACHE_HOME to a directory of this user that has 250 MB free and is not mounted noexec.'
passed_over=
# Selects the directory $1 if it is this user's own, and if this user can write programs there and run them.
choose() {
  cache=$1
  home=$cache/installer-$digest
  if ! (umask 077 && mkdir -p "$cache") 2>/dev/null; then why='cannot be created'
  elif [ -L "$cache" ] || [ ! -O "$cache" ]; then why='is a link or belongs to another user'
  elif [ -x "$home/node" ]; then return 0
  elif ! probe=$(mktemp "$cache/.probe-XXXXXXXX" 2>/dev/null); then why='is not writable'
  elif chmod 700 "$probe" && [ -x "$probe" ]; then rm -f "$probe"; return 0
  else rm -f "$probe"; why='is mounted noexec'; fi
  passed_over="$passed_over $cache $why."
  return 1
}
{ [ -n "\${XDG_CACHE_HOME:-}\${HOME:-}" ] && choose "\${XDG_CACHE_HOME:-$HOME/.cache}/hypersync"; } ||
  choose "\${TMPDIR:-/var/tmp}/hypersync-$(id -u)" ||
  fail 78 "the installer has nowhere to unpack itself.$passed_over" "$advice"
if [ ! -x "$home/node" ]; then
  before=$(umask)
  umask 077
  stage=$(mktemp -d "$cache/.unpack-XXXXXXXX") || fail 73 "cannot write in $cache." "$advice"
  trap 'rm -rf "$stage"' EXIT
  trap 'exit 130' INT TERM
  tail -c +"$offset" "$0" > "$stage/payload" || fail 73 "cannot unpack to $cache." 'free 250 MB there, or set XDG_CACHE_HOME.'
  if has sha256sum; then found=$(sha256sum < "$stage/payload"); else found=$(openssl dgst -sha256 -r < "$stage/payload"); fi
  [ "\${found%% *}" = "$digest" ] || fail 80 'this file is damaged or was modified.' 'download it from your vendor again.'
  mkdir "$stage/home"
  tar -xzf "$stage/payload" -C "$stage/home" || fail 73 "cannot unpack to $cache." 'free 250 MB there, or set XDG_CACHE_HOME.'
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
