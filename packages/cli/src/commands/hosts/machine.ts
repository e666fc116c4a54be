/** @file What the commands that set up a host ask of its system: systemd, the installer, users and ports. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { createServer } from 'node:net';
import { codes, describeError, HyperSyncError, type ErrorCode } from '@hypersync/base';
import { nodeLockFiles } from '@hypersync/base/lock-files';
import { decode, record, text } from '@hypersync/base/shape';
import { requireLinux } from '@hypersync/base/platform';
import { listenAddress } from '@hypersync/network';
import type { Context } from '../../context.ts';

/** The installation that the units start. */
const SERVICE_ROOT = '/var/lib/hypersync';
/** The first byte of a TLS connection. */
const TLS_HANDSHAKE = 22;
const LOCK_FILE = '/run/hypersync-enrollment.lock';

/** @throws HS-2906 for another user. */
export function requireRoot(command: string): void {
  if (process.geteuid?.() === 0) return;
  throw new HyperSyncError(codes.hostNotReady, `hypersync ${command} needs root.`, { hint: 'Run it with sudo.' });
}

/** @throws HS-1620 or HS-2906 unless this command can manage the host's services. */
export function requireServices({ root }: Context, command: string): void {
  requireLinux(`hypersync ${command}`, 'For a cluster on this machine, run hypersync demo.');
  requireRoot(command);
  if (!existsSync('/run/systemd/system'))
    throw new HyperSyncError(
      codes.hostNotReady,
      `hypersync ${command} needs systemd, which does not run on this host.`,
      {
        hint: 'Use hypersync certs and hypersync serve, or the Helm chart or the Compose file.',
      },
    );
  if (root === null)
    throw new HyperSyncError(codes.hostNotReady, 'This program is not running from an installation.', {
      hint: `Run hyper-install as root, and then ${SERVICE_ROOT}/bin/hypersync ${command}.`,
    });
}

/** Keeps other commands from setting up or removing the host's node meanwhile. */
export function lockHost(): Disposable {
  const release = nodeLockFiles.acquire(LOCK_FILE, 'exclusive');
  if (release !== null) return { [Symbol.dispose]: release };
  throw new HyperSyncError(codes.installationLocked, 'Another hypersync init, join or leave is running on this host.', {
    hint: 'Wait until it has ended.',
  });
}

interface Outcome {
  readonly isOk: boolean;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs a program to its end, also after an interruption, so that cleaning up can use it. */
function run(program: string, args: readonly string[], env: NodeJS.ProcessEnv): Promise<Outcome> {
  return new Promise((resolve) => {
    execFile(program, args, { env }, (error, stdout, stderr) =>
      resolve({ isOk: error === null, stdout, stderr: stderr.trim() || (error?.message ?? '') }),
    );
  });
}

async function output({ environment }: Context, program: string, ...args: readonly string[]): Promise<string> {
  const { isOk, stdout, stderr } = await run(program, args, environment.env);
  if (isOk) return stdout.trim();
  throw new HyperSyncError(codes.serviceFailed, `"${[program, ...args].join(' ')}" failed: ${stderr.slice(0, 1000)}`);
}

/** Runs `systemctl`, and returns its output. */
export function systemctl(context: Context, ...args: readonly string[]): Promise<string> {
  return output(context, 'systemctl', ...args);
}

/** Stops and disables units, and clears their failures. It skips those that the release does not have. */
export async function removeUnits(context: Context, units: readonly string[]): Promise<void> {
  for (const unit of units) {
    const state = await systemctl(context, 'show', '--value', '--property=LoadState', unit);
    if (state === 'loaded') await systemctl(context, 'disable', '--now', '--quiet', unit);
    if ((await systemctl(context, 'show', '--value', '--property=ActiveState', unit)) === 'failed')
      await systemctl(context, 'reset-failed', unit);
  }
}

/** Returns the end of a unit's journal as one line. */
export async function lastLogged({ environment }: Context, unit: string): Promise<string> {
  const { stdout } = await run('journalctl', ['--unit', unit, '--lines', '8', '--output', 'cat'], environment.env);
  return stdout
    .trim()
    .replaceAll(/\s*\n\s*/g, ' | ')
    .slice(-1500);
}

/** Returns the IDs of a user of the services and of its group. */
export async function idsOf(context: Context, user: string): Promise<{ readonly uid: number; readonly gid: number }> {
  const [, , uid, gid] = (await output(context, 'getent', 'passwd', user)).split(':');
  return { uid: Number(uid), gid: Number(gid) };
}

const FAILURE = record<{ error: Record<'code' | 'message' | 'hint', string> }>({
  error: record({ code: text, message: text, hint: text }),
});

/**
 * Runs the installation's own installer, and passes on its warnings.
 * @throws Its error.
 */
export async function runInstaller(
  { environment, root, report }: Context,
  args: readonly string[],
  variables: NodeJS.ProcessEnv = {},
): Promise<void> {
  const all = [...args, '--root', root!, '--output', 'json'];
  const { isOk, stdout, stderr } = await run(`${root}/bin/hyper-install`, all, { ...environment.env, ...variables });
  for (const warning of stderr.match(/^warning .*/gm) ?? []) report.note(warning);
  if (isOk) return;
  const error = decode(Buffer.from(stdout), FAILURE)?.error;
  if (error !== undefined && describeError(error.code) !== null)
    throw new HyperSyncError(error.code as ErrorCode, error.message, { hint: error.hint });
  throw new HyperSyncError(codes.serviceFailed, `"hyper-install ${args.join(' ')}" failed: ${stderr.slice(-1000)}`, {
    hint: 'If the installer is older than this runtime, run sudo hyper-install self-update.',
  });
}

/**
 * Listens on the node's ports until the result is disposed of, which shows that they are free and lets the issuer test
 * them.
 * @param onHandshake Told of each host that starts a TLS handshake at one of them.
 * @throws HS-2904 if one is in use.
 */
export async function holdPorts(
  addresses: readonly string[],
  onHandshake?: (host: string, port: number) => void,
): Promise<AsyncDisposable> {
  await using held = new AsyncDisposableStack();
  for (const address of addresses) {
    const where = listenAddress(address, true);
    const server = createServer((socket) => {
      const close = (): void => void socket.destroy();
      socket.on('error', close).setTimeout(1000, close);
      socket.once('data', (bytes: Buffer) => {
        if (bytes[0] === TLS_HANDSHAKE) onHandshake?.((socket.remoteAddress ?? '').replace(/^::ffff:/, ''), where.port);
        close();
      });
    });
    await new Promise<void>((resolve, reject) => server.once('error', reject).listen(where, resolve)).catch(
      (cause: NodeJS.ErrnoException) => {
        const why = cause.code === 'EADDRINUSE' ? 'another program uses it' : cause.message;
        throw new HyperSyncError(codes.portClosed, `This host cannot listen on port ${where.port}: ${why}.`, {
          cause,
          hint: 'Stop that program, which ss -ltnp names, or choose other ports with --address HOST:PORT.',
        });
      },
    );
    held.use(server);
  }
  return held.move();
}
