import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { LEASE_MARGIN, type Client, type Lock } from '@hypersync/client';
import { aborted, integerFlag, usageError, type Context } from '../../context.ts';
import { clientOf, type NodeFlags } from '../../remote/endpoints.ts';
import { quoted } from '../../escape.ts';
import { runChild } from './child-command.ts';
import { ttlOf } from './flags.ts';

export interface LockFlags extends NodeFlags {
  readonly ttl: string;
  readonly wait?: string;
}

/** The longest time between SIGTERM and SIGKILL when the lock is lost. */
const MAX_GRACE_MS = 3000;
/** The exit statuses of a shell for a command that does not exist, and for one that cannot be run. */
const [NOT_FOUND, NOT_EXECUTABLE] = [127, 126];

/** Holds a lock while a command runs, or without a command until the process is interrupted. */
export async function lock(context: Context, flags: LockFlags, [name, ...command]: readonly string[]): Promise<number> {
  if (command[0] === '') throw usageError('The command is empty.');
  const { report, environment } = context;
  // The client must outlive an interruption, to keep the lock while the command ends and then to release it.
  const client = clientOf(context, flags);
  try {
    const held = await acquire(context, client, name!, flags);
    try {
      const { key, fencingToken, lease } = held;
      const body = { schemaVersion: 1, kind: 'lock', name, key, fencingToken, lease: lease.id } as const;
      report.item(body, command.length > 0 ? '' : String(fencingToken));
      const status = command.length > 0 ? await run(context, held, command) : await hold(environment.interrupted, held);
      if (held.signal.aborted) throw lockLost(name!, held);
      return status;
    } finally {
      await release(context, held);
    }
  } finally {
    client.close();
  }
}

async function acquire({ environment }: Context, client: Client, name: string, flags: LockFlags): Promise<Lock> {
  const ttlSeconds = ttlOf(flags.ttl, '--ttl');
  const late = flags.wait === undefined ? [] : [AbortSignal.timeout(1000 * integerFlag(flags.wait, '--wait'))];
  try {
    return await client.lock(name, { ttlSeconds, signal: AbortSignal.any([environment.interrupted, ...late]) });
  } catch (error) {
    if (late[0]?.aborted !== true || error !== late[0].reason) throw error;
    const message = `Lock ${quoted(Buffer.from(name))} was not acquired within ${flags.wait} s.`;
    throw new HyperSyncError(codes.requestTimeout, message, { hint: 'Try again later, or raise --wait.' });
  }
}

async function hold(interrupted: AbortSignal, held: Lock): Promise<number> {
  await Promise.race([aborted(interrupted), aborted(held.signal)]);
  return 0;
}

async function run({ environment, report }: Context, held: Lock, command: readonly string[]): Promise<number> {
  environment.interrupted.throwIfAborted();
  const env = {
    ...environment.env,
    HYPERSYNC_FENCING_TOKEN: String(held.fencingToken),
    HYPERSYNC_LOCK_KEY: held.key,
    HYPERSYNC_LEASE: String(held.lease.id),
  };
  // If renewals fail, the command is then gone before the cluster can give the lock to another client.
  const graceMs = Math.min(MAX_GRACE_MS, 1000 * held.lease.ttlSeconds * LEASE_MARGIN);
  try {
    return await runChild(command, { cwd: environment.cwd, env, stop: held.signal, graceMs });
  } catch (error) {
    const { code = 'unknown error' } = error as NodeJS.ErrnoException;
    const hint = 'Check the name and the permissions of the program. For shell syntax, run sh -c COMMAND.';
    report.error(usageError(`The command ${quoted(Buffer.from(command[0]!))} cannot be started: ${code}.`, hint));
    return code === 'ENOENT' ? NOT_FOUND : NOT_EXECUTABLE;
  }
}

function lockLost(name: string, { signal }: Lock): HyperSyncError {
  const cause = errorFrom(signal.reason);
  return new HyperSyncError(codes.leaseNotFound, `Lock ${quoted(Buffer.from(name))} was lost. ${cause.message}`, {
    hint: 'The work may be incomplete. Check the cluster with hypersync status, and then run it again.',
    details: cause.details,
    cause,
  });
}

/** A failure to release is only noted, because the lease expires anyway and the command's status matters more. */
async function release({ report }: Context, held: Lock): Promise<void> {
  const timeoutMs = held.signal.aborted ? 1000 : 1000 * Math.min(held.lease.ttlSeconds, 30);
  await held.release({ timeoutMs }).catch((error: unknown) => {
    report.note(`The lock could not be released (${errorFrom(error).code}). It ends when its lease expires.`);
  });
}
