// Installs the dependencies of a checkout, and writes the generated files that Git does not hold. This is plain
// JavaScript because it runs on the system's Node, whatever its version. Every other script runs on the Node
// version that the lock file pins.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, rmdirSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const modules = join(root, 'node_modules');
const localNode = join(modules, '.bin', 'node');
const floor = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).engines.node.replace('>=', '');

const PROGRESS_MS = 5000;

const say = (message) => process.stderr.write(`setup: ${message}\n`);

function fail(message, next) {
  say(`${message}\n       ${next}`);
  process.exit(78);
}

/** Whether the installed packages are the locked ones. npm lists them in node_modules when an installation ends. */
function ready() {
  const record = join(modules, '.package-lock.json');
  if (!existsSync(record)) return false;
  const installed = JSON.parse(readFileSync(record, 'utf8')).packages;
  const locked = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')).packages;
  return Object.entries(locked).every(([path, wanted]) => {
    if (!path.includes('node_modules/')) return true;
    const found = installed[path];
    // npm leaves out the optional packages of other platforms.
    if (found === undefined) return wanted.optional === true || wanted.devOptional === true;
    return wanted.link ? found.resolved === wanted.resolved : found.version === wanted.version;
  });
}

function atLeast(version, minimum) {
  const [a, b] = [version, minimum].map((v) => v.replace(/^v/, '').split('.').map(Number));
  for (let i = 0; i < 3; i++) if ((a[i] ?? 0) !== (b[i] ?? 0)) return (a[i] ?? 0) > (b[i] ?? 0);
  return true;
}

function runNpm(args) {
  const cli = process.env.npm_execpath;
  const useCli = cli !== undefined && basename(cli) === 'npm-cli.js' && existsSync(cli);
  // npm runs on the system's Node, so its engine warnings are irrelevant. The caller hides them with --loglevel.
  const command = useCli ? process.execPath : 'npm';
  return spawn(command, useCli ? [cli, ...args] : args, {
    cwd: root,
    stdio: ['ignore', 'inherit', 'inherit'],
  });
}

/** Runs `body` under a lock that lasts until exit. Concurrent installations would delete each other's files. */
async function withLock(body) {
  const lock = join(root, '.setup-lock');
  const deadline = Date.now() + 10 * 60_000;
  for (;;) {
    try {
      mkdirSync(lock);
      break;
    } catch (error) {
      if (error.code !== 'EEXIST')
        fail(`cannot write in ${root} (${error.code}).`, 'Clone into a directory that you own.');
      const age = Date.now() - (statSync(lock, { throwIfNoEntry: false })?.mtimeMs ?? Date.now());
      if (age > 5 * 60_000 || Date.now() > deadline) rmdirSync(lock);
      else Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200);
    }
  }
  const release = () => {
    try {
      rmdirSync(lock);
    } catch {
      // A waiting process considered the lock stale and removed it.
    }
  };
  // A failure exits too, and must not leave the lock to block the next attempt.
  process.once('exit', release);
  process.once('SIGINT', () => process.exit(130));
  process.once('SIGTERM', () => process.exit(143));
  await body();
}

async function install() {
  if (ready()) return;
  say('installing the locked dependencies, including Node.js (once, about half a minute) ...');
  const start = Date.now();
  const seconds = () => Math.round((Date.now() - start) / 1000);
  const timer = setInterval(() => say(`npm is still installing, ${seconds()} s so far`), PROGRESS_MS);
  const npm = runNpm(['ci', '--ignore-scripts', '--loglevel=error', '--no-progress']);
  // A signal ends this process and frees the lock, so npm must not go on.
  process.once('exit', () => npm.kill());
  const [status, signal] = await once(npm, 'exit').catch((error) =>
    fail(`npm could not be started: ${error.message}.`, 'Install Node.js with npm, then run this again.'),
  );
  clearInterval(timer);
  if (status !== 0)
    fail(`npm ci failed (status ${status ?? signal}).`, 'Fix the error shown above, then run the same command again.');
}

function checkNode() {
  const node = existsSync(localNode) ? localNode : process.execPath;
  const { stdout, stderr } = spawnSync(node, ['--version'], { encoding: 'utf8' });
  if (stderr?.includes('libatomic.so.1')) {
    fail(
      'Node needs libatomic.so.1, which this machine lacks.',
      'Install the package libatomic1 (apt-get, zypper) or libatomic (dnf), then run this again.',
    );
  }
  const found = stdout?.trim();
  if (!found || !atLeast(found, floor)) {
    fail(
      `Node ${floor} or newer is needed; found ${found || 'none'} on ${process.platform}-${process.arch}.`,
      'The lock file provides Node as an optional dependency. Delete node_modules, and run this again without omitting those.',
    );
  }
}

function generate() {
  const node = existsSync(localNode) ? localNode : process.execPath;
  const args = ['--disable-warning=ExperimentalWarning', join(root, 'deployment', 'generate.ts')];
  if (spawnSync(node, args, { stdio: ['ignore', 'inherit', 'inherit'] }).status !== 0)
    fail('the generated files could not be written.', 'Fix the error shown above, then run the same command again.');
}

/** Accepts the platforms for which the lock file has a Node binary. They are those of `describePlatform`. */
function checkPlatform() {
  const { platform, arch } = process;
  const isKnownArch = arch === 'x64' || arch === 'arm64';
  if (platform === 'darwin' && isKnownArch) return;
  const isLinux = platform === 'linux' && isKnownArch;
  if (isLinux && process.report.getReport().header.glibcVersionRuntime !== undefined) return;
  fail(
    `HyperSync needs Linux with glibc or macOS, on x64 or arm64, but this is ${platform} on ${arch}${isLinux ? ' without glibc' : ''}.`,
    'Open the dev container in .devcontainer, or use a virtual machine with Debian; on Windows, use WSL 2.',
  );
}

checkPlatform();
if (root.includes(':')) {
  fail(`the path ${root} contains ":", which is the PATH separator.`, 'Move the clone to a path without a colon.');
}
if (!ready()) await withLock(install);
checkNode();
generate();
