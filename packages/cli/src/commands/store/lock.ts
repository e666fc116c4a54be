import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { resolveContainment, type Containment, type ContainmentChoice } from '@hypersync/base/command-guard';
import { LEASE_MARGIN, type Client, type Lock } from '@hypersync/client';
import { aborted, timeoutFlag, usageError, type Context } from '../../context.ts';
import { clientOf } from '../../remote/client.ts';
import type { NodeFlags } from '../../remote/endpoints.ts';
import { quoted } from '../../escape.ts';
import { exitStatus, reportStartFailure } from '../../exit-status.ts';
import { runChild } from './child-command.ts';
import { ttlOf } from './flags.ts';

export interface LockFlags extends NodeFlags {
  readonly ttl: string;
  readonly wait?: string;
  readonly try?: boolean;
  readonly containment?: ContainmentChoice;
  readonly verbose?: boolean;
}

/** The longest time between SIGTERM and SIGKILL when the lock is lost. */
const MAX_GRACE_MS = 3000;

/** Holds a lock while a command runs, or without a command until the process is interrupted. */
export async function lock(
  context: Context,
  flags: LockFlags,
  [name = '', ...command]: readonly string[],
): Promise<number> {
  if (command[0] === '') throw usageError('The command is empty.');
  const { report, environment } = context;
  const containment = command.length > 0 ? await chooseContainment(context, flags) : undefined;
  // The client must outlive an interruption, to keep the lock while the command ends and then to release it.
  const client = clientOf(context, flags);
  try {
    const held = await acquire(context, client, name, flags);
    try {
      const { key, fencingToken, lease } = held;
      const body = { schemaVersion: 1, kind: 'lock', name, key, fencingToken, lease: lease.id } as const;
      report.item(body, command.length > 0 ? '' : String(fencingToken));
      const status = await (containment === undefined
        ? hold(environment.interrupted, held)
        : run(context, name, held, command, containment));
      if (held.signal.aborted) throw lockLost(name, held);
      return status;
    } finally {
      await release(context, held);
    }
  } finally {
    await client.close();
  }
}

async function chooseContainment({ report }: Context, flags: LockFlags): Promise<Containment> {
  const containment = await resolveContainment(flags.containment);
  const { kind, missingTools } = containment;
  if (flags.verbose === true) report.note(`The containment is ${kind}.`);
  if (missingTools.length > 0)
    report.note(`The command guard is weaker on this host, because it cannot use ${missingTools.join(', ')}.`);
  return containment;
}

async function acquire(
  { environment, report }: Context,
  client: Client,
  name: string,
  flags: LockFlags,
): Promise<Lock> {
  const ttlSeconds = ttlOf(flags.ttl, '--ttl');
  const waitMs = flags.wait === undefined ? undefined : timeoutFlag(flags.wait, '--wait', { least: 0 });
  const signal = environment.interrupted;
  const subject = `Lock ${quoted(Buffer.from(name))}`;
  if (flags.try === true || waitMs === 0) {
    const held = await client.tryLock(name, { ttlSeconds, signal });
    if (held === undefined) throw new HyperSyncError(codes.lockBusy, `${subject} is busy.`);
    return held;
  }
  const late = waitMs === undefined ? [] : [AbortSignal.timeout(waitMs)];
  const onDelay = (ms: number, lease: number): void => {
    report.note(`Waiting up to ${Math.ceil(ms / 1000)} s, because the previous holder may still be acting.`);
    report.note(`If it has stopped, end the wait with: hypersync lease revoke ${lease} --holder-stopped`);
  };
  try {
    return await client.lock(name, {
      ttlSeconds,
      onDelay,
      signal: AbortSignal.any([signal, ...late]),
    });
  } catch (error) {
    if (late[0]?.aborted !== true || error !== late[0].reason) throw error;
    const message = `${subject} was not acquired within ${waitMs! / 1000} s.`;
    throw new HyperSyncError(codes.requestTimeout, message, { hint: 'Try again later, or raise --wait.' });
  }
}

async function hold(interrupted: AbortSignal, held: Lock): Promise<number> {
  await Promise.race([aborted(interrupted), aborted(held.signal)]);
  return 0;
}

async function run(
  context: Context,
  name: string,
  held: Lock,
  command: readonly string[],
  containment: Containment,
): Promise<number> {
  const { environment, report } = context;
  environment.interrupted.throwIfAborted();
  const env = {
    ...environment.env,
    HYPERSYNC_FENCING_TOKEN: String(held.fencingToken),
    HYPERSYNC_LOCK_KEY: held.key,
    HYPERSYNC_LEASE: String(held.lease.id),
  };
  const marginMs = 1000 * held.lease.ttlSeconds * LEASE_MARGIN;
  const graceMs = Math.min(MAX_GRACE_MS, marginMs);
  // If renewals fail, the command has half of the lease's margin to act on SIGTERM. The other half is left for killing
  // it before the cluster can give the lock to another client.
  const remainingMs = (): number => {
    const validMs = held.remainingMs;
    return validMs > 0 ? validMs + Math.min(graceMs, marginMs / 2) : 0;
  };
  const onLingering = (pids: readonly number[]): void =>
    report.note(`Waiting for processes of the command that SIGKILL has not ended: ${pids.join(', ')}.`);
  const options = { containment, cwd: environment.cwd, env, remainingMs, graceMs, onLingering };
  const outcome = await runChild(command, options, held.signal);
  if (outcome.type === 'exited') return exitStatus(outcome);
  if (outcome.type === 'failed') return reportStartFailure(context, command, outcome.code);
  if (held.signal.aborted) throw lockLost(name, held);
  const cause =
    outcome.reason === 'deadline' ? 'the lock was not confirmed in time' : 'a process that supervises it died';
  throw new HyperSyncError(codes.guardedCommandStopped, `The command was stopped because ${cause}.`);
}

function lockLost(name: string, { signal }: Lock): HyperSyncError {
  const cause = errorFrom(signal.reason);
  return new HyperSyncError(codes.leaseNotFound, `Lock ${quoted(Buffer.from(name))} was lost. ${cause.message}`, {
    hint: 'The work may be incomplete. Check the cluster with hypersync status, and then run it again. To outlast the loss of a node, name several in --clients.',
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
