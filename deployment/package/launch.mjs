// Starts a program of the npm package on the pinned Node.js. This is plain JavaScript because it runs on the system's
// Node, whatever its version. The pinned version is used even if the system's is newer, because its compressor
// determines the bytes of a build.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { constants } from 'node:os';
import { pinnedNode } from './pinned-node.mjs';

const SOURCES = {
  'hyper-publish': 'packages/delivery/publisher/src/main.ts',
  'hyper-registry': 'registry/src/main.ts',
};
const FORWARDED_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'];

const inPackage = (path) => new URL(`../../${path}`, import.meta.url);

export async function launch(program) {
  const node = pinnedNode();
  if (node !== process.execPath && (await runOn(node))) return;
  requireSupportedNode(program);
  stopWithParent();
  // `npx` runs this file in a checkout too, where the bundle is missing or out of date.
  const source = inPackage(SOURCES[program]);
  const entry = existsSync(source) ? source : inPackage(`deployment/dist/programs/${program}.mjs`);
  if (!existsSync(entry)) {
    fail(
      `${program} is missing from this package, because it was packed without running its "prepare" script.`,
      'Install from the git URL again without --ignore-scripts, or install a tarball made by "npm pack".',
    );
  }
  await import(entry.href);
}

/** Runs this command on another Node.js. Returns false if that binary cannot start, as on a system without glibc. */
async function runOn(node) {
  const child = spawn(node, process.argv.slice(1), { stdio: ['inherit', 'inherit', 'inherit', 'ipc'] });
  try {
    await once(child, 'spawn');
  } catch {
    // Whatever kept that binary from starting, the caller falls back to the running Node.js.
    return false;
  }
  for (const signal of FORWARDED_SIGNALS) process.on(signal, () => child.kill(signal));
  const [code, signal] = await once(child, 'exit');
  process.exitCode = code ?? 128 + constants.signals[signal];
  return true;
}

/** SIGKILL cannot be forwarded, so a child watches the channel to its parent instead. */
function stopWithParent() {
  if (process.channel === undefined) return;
  process.once('disconnect', () => process.kill(process.pid, 'SIGTERM'));
  process.channel?.unref();
}

function requireSupportedNode(program) {
  const oldest = JSON.parse(readFileSync(inPackage('package.json'), 'utf8')).engines.node.replace('>=', '');
  if (process.versions.node.localeCompare(oldest, 'en', { numeric: true }) >= 0) return;
  fail(
    `${program} requires Node.js ${oldest} or newer, but ${process.execPath} is version ${process.versions.node}.`,
    'Install the package again with --include=optional, which adds Node.js. It needs Linux on x64 or arm64 with glibc.',
  );
}

function fail(message, next) {
  process.stderr.write(`error: ${message}\n  What to do: ${next}\n`);
  process.exit(78);
}
