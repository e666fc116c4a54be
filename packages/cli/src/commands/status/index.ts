import { existsSync } from 'node:fs';
import { X509Certificate } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { codes, errorFrom, HyperSyncError, isHyperSyncError, type ErrorCode } from '@hypersync/base';
import { NEW_CA_STEPS } from '@hypersync/base/enrollment';
import { EMBEDDED_SITE, hintHere, rebuildSteps, sentence, site, steps } from '@hypersync/base/steps';
import type { Unreadiness } from '@hypersync/host';
import { firstToExpire } from '@hypersync/network';
import { readBackupStatus, readCredentials } from '@hypersync/server/configuration';
import { timeoutFlag, type Context } from '../../context.ts';
import { ownNode, remoteOf, type NodeFlags } from '../../remote/endpoints.ts';
import { withInstallation } from '../../installation.ts';
import { withProgramPaths } from '../../program-paths.ts';
import { mentionsCode } from '../../remote/problem-text.ts';
import type { Remote } from '../../remote/remote.ts';
import { quotedList } from '../../report.ts';
import { findBackupPaths } from '../backups/paths.ts';
import { backupLines, backupReportOf, type BackupReport } from '../backups/status-text.ts';
import { isInProgress } from '../upgrade/format.ts';
import { runningOf, type Running } from './running.ts';
import { statusText, type Desired, type Installed } from './text.ts';
import { OLDEST_SERVED_VERSION } from '@hypersync/kv-model';

export interface StatusFlags extends NodeFlags {
  readonly wait?: string;
}

/** Shows the desired, installed and running state side by side. Exits with an error if the node is not ready. */
export async function status(context: Context, flags: StatusFlags): Promise<number> {
  const limitMs = flags.wait === undefined ? 0 : timeoutFlag(flags.wait, '--wait');
  const deadline = performance.now() + limitMs;
  const remote = await awaitFounding(context, flags, deadline);
  const waitMs = limitMs === 0 ? 0 : Math.max(1, deadline - performance.now());
  const { running, problem } = await poll(remote, waitMs, context.environment.interrupted);
  const isHere = flags.api === undefined;
  const desired = isHere ? desiredOf(context, flags) : null;
  const installed = isHere ? await installedOf(context) : null;
  const backups = isHere ? backupsOf(context, flags) : null;
  const body = { schemaVersion: 1, kind: 'status', desired, installed, running, problem: problem?.message ?? null };
  context.report.result(
    { ...body, backups, schemaVersion: 1, kind: 'status' },
    withProgramPaths(
      context.environment,
      [
        statusText({ desired, installed, running }, problem, context.report.style),
        ...backupLines(backups, context.report.style),
      ].join('\n'),
    ),
  );
  if (problem === null) return 0;
  // A node that waits for a mount or a certificate does not listen yet, and says why only in its log.
  const isSilent = isHere && problem.code === codes.connectionLost && site().kind !== 'process';
  const hint =
    (isHere && running === null ? expiryHint(context, flags) : null) ??
    (isSilent ? sentence(steps().inspect) : hintHere(problem));
  context.report.note(`${problem.code}: ${problem.message}\nWhat to do: ${hint}`);
  return problem.exitCode;
}

/** A node whose certificate or CA has expired cannot report that itself. */
function expiryHint(context: Context, flags: NodeFlags): string | null {
  const configuration = ownNode(context, flags);
  const now = context.environment.clock.now();
  let chain: readonly X509Certificate[];
  try {
    const credentials = configuration && readCredentials(configuration);
    chain = credentials === null ? [] : [new X509Certificate(credentials.ca), firstToExpire(credentials, now)];
  } catch {
    // The files are unreadable or damaged, which the node's log explains.
    return null;
  }
  const [caEnd, end] = chain.map(({ validToDate }) =>
    validToDate.getTime() < now ? validToDate.toISOString() : undefined,
  );
  if (caEnd !== undefined && site().kind === 'enrolled') return `The cluster's CA expired on ${caEnd}. ${NEW_CA_STEPS}`;
  return end === undefined
    ? null
    : `This node's certificate or its CA expired on ${end}. ${sentence(steps().renewMember)}`;
}

/** A founder has no node to ask until the other founders have joined. */
async function awaitFounding(context: Context, flags: NodeFlags, deadline: number): Promise<Remote> {
  for (;;) {
    try {
      return remoteOf(context, flags);
    } catch (thrown) {
      if (errorFrom(thrown).code !== codes.notFounded || performance.now() >= deadline) throw thrown;
    }
    await delay(500, undefined, { signal: context.environment.interrupted });
  }
}

/** Minimum timeout for the last request of `--wait`. */
const LAST_POLL_MS = 1000;

/** Polls the node until it is ready or `waitMs` has elapsed. */
async function poll(
  remote: Remote,
  waitMs: number,
  interrupted: AbortSignal,
): Promise<{ readonly running: Running | null; readonly problem: HyperSyncError | null }> {
  const deadline = performance.now() + waitMs;
  for (;;) {
    let running: Running | null = null;
    let problem: HyperSyncError | null = null;
    try {
      const left = Math.max(LAST_POLL_MS, deadline - performance.now());
      running = await runningOf(waitMs === 0 ? remote : remote.withTimeout(left));
      problem = problemOf(running);
    } catch (thrown) {
      if (interrupted.aborted) throw thrown;
      problem = withJoinHint(errorFrom(thrown));
    }
    if (problem === null || performance.now() >= deadline) return { running, problem };
    await delay(Math.min(500, Math.max(1, deadline - performance.now())), undefined, { signal: interrupted });
  }
}

function problemOf(running: Running): HyperSyncError | null {
  const { node, reason, fault } = running;
  if (reason === null) return null;
  if (reason.kind === 'removed')
    return new HyperSyncError(codes.nodeNotRunning, reason.message, {
      hint:
        running.remedy ??
        `Point the clients of this node at a current member. If it has missed its removal, it may have writes that the cluster lacks, so copy its data directory. To destroy its data, ${steps().retire}.`,
    });
  if (running.identity?.waiting != null)
    return new HyperSyncError(codes.nodeNotReady, running.identity.waiting, {
      hint: 'If another member is ready, use it meanwhile.',
    });
  if (running.crashingOn.length > 0)
    return new HyperSyncError(codes.nodeNotRunning, reason.message, {
      hint: 'Follow the steps for a plugin that keeps crashing, and report its error to the vendor.',
    });
  if (fault !== null)
    return new HyperSyncError(codes.nodeNotRunning, `The mechanism on node "${node}" is not running: ${fault}`, {
      hint:
        running.remedy ??
        `Run hypersync explain ${fault.split(':', 1)[0]} for the remedy, and check the log of node "${node}" for the cause.`,
    });
  if (running.state?.isFull === true) return new HyperSyncError(codes.stateFull, reason.message);
  return new HyperSyncError(codes.requestTimeout, reason.message, { hint: remedyFor(reason, running) });
}

/** The members ignore a node against which they have proof, so the proof does not reach that node. */
const ASK_OTHERS =
  'Under a Byzantine mechanism, also run hypersync status on another member, which tells whether this one has provably violated the protocol.';

function remedyFor({ kind }: Unreadiness, running: Running): string {
  if (kind === 'stalled')
    return `Use another member meanwhile, and check the disk and the network of this one. It recovers without a restart when they do. ${ASK_OTHERS}`;
  if (running.damage.some(({ kind }) => kind === 'dispute'))
    return 'Start the members that are down. If all run, correct the code and restart every member, or restore a backup.';
  if (running.damage.some(({ kind }) => kind === 'divergence'))
    return 'Use another member meanwhile. This one takes the state of the majority by itself.';
  if (kind === 'waiting' && running.featureVersion < OLDEST_SERVED_VERSION)
    return 'Run this release on every member, and they continue by themselves. See "Older versions" in the manual.';
  if (isInProgress(running.upgrade) && running.upgrade?.isStuck === false)
    return 'An upgrade is restarting members, so leave them to it. Follow it with hypersync upgrade watch.';
  const refusing = (code: ErrorCode) => running.members.find(({ problem }) => mentionsCode(problem, code));
  const [witness, refuser] = [refusing(codes.duplicateProcess), refusing(codes.peerNotAMember)];
  if (witness !== undefined)
    return `Node "${witness.id}" is connected to another process under this node's name. Stop the node on the host that is the copy, which is the one that is not at the member's address. If that is this host, ${steps().retire}.`;
  if (refuser !== undefined)
    return `Node "${refuser.id}" runs, but refuses this node. Run hypersync status there. If that shows that this node was removed, replaced or revoked, ${steps().retire}.`;
  const down = downMembers(running);
  if (kind === 'behind' && running.mayStillFail < 0 && down.length > 0)
    return `Use another member meanwhile, and repair the connection to ${quotedList(down)}, from which it may need the decisions.`;
  if (kind === 'behind')
    return `Wait for it to catch up. If the lag does not shrink, check its log, its disk and its network, or replace it. ${ASK_OTHERS}`;
  if (down.length === 0) return 'All members are reachable. Wait a moment for them to elect a leader or to catch up.';
  if (running.identity?.alarms.length) return 'Resolve the alarm about the identity of its peers first.';
  const blank = running.identity?.withoutData ?? [];
  if (blank.length > 0)
    return `Members have lost their data (${quotedList(blank)}). Run hypersync status on one of them for the steps.`;
  return `Start the members that are down (${quotedList(down)}) or repair the network to them. hypersync members shows the problem with each.${running.mayStillFail < 0 ? ` Only if they are lost for good, ${lastResort(running)}.` : ''}`;
}

/** The mechanisms whose cluster one member can continue. */
const RECOVERABLE = new Set(['raft', 'paxos']);

function lastResort({ node, mechanism, members, isEmbedded }: Running): string {
  if (!RECOVERABLE.has(mechanism.id)) return rebuildSteps(mechanism.id, members.length);
  const left = members.filter(({ connected }) => connected).map(({ id }) => id);
  return `${steps(isEmbedded ? EMBEDDED_SITE : site()).recover(node, `--members ${left.join(',')}`)}. That loses the writes that only they had`;
}

/** Adds the remedy for a node that is waiting to join, the only case in which a running node has no epoch to report. */
function withJoinHint(problem: HyperSyncError): HyperSyncError {
  if (problem.code !== codes.nodeNotRunning || problem.details['isRejoining'] === true) return problem;
  const step =
    site().kind === 'enrolled'
      ? 'If hypersync join was interrupted, repeat it. To found a new cluster here, run sudo hypersync leave --force, and then init.'
      : sentence(steps().admit);
  const hint = `${step} A node that is already a member rejoins automatically.`;
  return new HyperSyncError(codes.nodeNotReady, problem.message, { hint });
}

const downMembers = ({ members }: Running): readonly string[] =>
  members.filter(({ connected }) => !connected).map(({ id }) => id);

function desiredOf(context: Context, flags: NodeFlags): Desired | null {
  const configuration = ownNode(context, flags);
  return configuration === null ? null : { node: configuration.nodeId, mechanism: configuration.protocol.type };
}

function backupsOf(context: Context, flags: NodeFlags): BackupReport | null {
  const paths = findBackupPaths(context, flags);
  if (paths === null) return null;
  const status = readBackupStatus(paths.status);
  if (status === null && existsSync(paths.status))
    context.report.warn(`The state of the backups is unknown, because ${paths.status} is unreadable or damaged.`);
  return backupReportOf(status, context.environment.clock.now());
}

/** Returns null if there is no installation or it fails verification. The node may be running regardless. */
async function installedOf(context: Context): Promise<Installed | null> {
  try {
    return await withInstallation(context, undefined, async ({ generation, tier, runtimeVersion, mechanisms }) => ({
      generation,
      tier,
      runtime: runtimeVersion,
      mechanisms: Object.fromEntries(mechanisms.map(({ id, version }) => [id, version])),
    }));
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    context.report.note(`The installation cannot be read: ${thrown.code} ${thrown.message}`);
    return null;
  }
}
