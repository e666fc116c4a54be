import { setTimeout as delay } from 'node:timers/promises';
import { codes, errorFrom, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { whole, type Context } from '../context.ts';
import { ownNode, remoteOf, type NodeFlags } from '../endpoints.ts';
import { withInstallation } from '../installation.ts';
import type { Remote } from '../remote.ts';
import { plain, table, type Style } from '../report.ts';

export interface StatusFlags extends NodeFlags {
  readonly wait?: string;
}

/** What the configuration of this host wants. */
interface Desired {
  readonly node: string;
  readonly mechanism: string | null;
}

/** What is on its disk. */
interface Installed {
  readonly generation: number;
  readonly tier: string;
  readonly runtime: string;
  readonly mechanisms: Readonly<Record<string, string>>;
}

/** What the node says of itself. */
interface Running {
  readonly node: string;
  readonly generation: number;
  readonly epoch: number;
  readonly mechanism: { readonly id: string; readonly version: string };
  readonly leader: string | null;
  readonly ready: boolean;
  readonly mayStillFail: number;
  readonly migration: string;
  readonly members: readonly { readonly id: string; readonly connected: boolean }[];
  readonly fault: string | null;
}

/** Desired, installed and running: three things that agree only when all is well. Fails where the node does not work. */
export async function status(context: Context, flags: StatusFlags): Promise<number> {
  const remote = remoteOf(context, flags);
  const seconds = flags.wait === undefined ? 0 : whole(flags.wait, '--wait');
  const { running, problem } = await look(remote, seconds * 1000, context.environment.interrupted);
  const isHere = flags.api === undefined;
  const desired = isHere ? desiredOf(context, flags) : null;
  const installed = isHere ? await installedOf(context) : null;
  const body = { schemaVersion: 1, kind: 'status', desired, installed, running, problem: problem?.message ?? null };
  context.report.result(
    { ...body, schemaVersion: 1, kind: 'status' },
    statusText({ desired, installed, running }, problem, context.report.style),
  );
  if (problem === null) return 0;
  context.report.note(`${problem.code}: ${problem.message}\nWhat to do: ${problem.hint}`);
  return problem.exitCode;
}

/** Who waits still has so long for the last answer. */
const LAST_LOOK_MS = 1000;

/** Until the node works, or the time is over. */
async function look(
  remote: Remote,
  waitMs: number,
  interrupted: AbortSignal,
): Promise<{ readonly running: Running | null; readonly problem: HyperSyncError | null }> {
  const deadline = performance.now() + waitMs;
  for (;;) {
    let running: Running | null = null;
    let problem: HyperSyncError | null = null;
    try {
      const left = Math.max(LAST_LOOK_MS, deadline - performance.now());
      running = await runningOf(waitMs === 0 ? remote : remote.within(left));
      problem = problemOf(running);
    } catch (thrown) {
      if (interrupted.aborted) throw thrown;
      problem = whyNot(errorFrom(thrown));
    }
    if (problem === null || performance.now() >= deadline) return { running, problem };
    await delay(Math.min(500, Math.max(1, deadline - performance.now())), undefined, { signal: interrupted });
  }
}

function problemOf(running: Running): HyperSyncError | null {
  const { node, ready, fault } = running;
  if (fault !== null)
    return new HyperSyncError(codes.nodeNotRunning, `The mechanism of ${node} does not run: ${fault}`, {
      hint: `hypersync explain ${fault.split(':', 1)[0]} says what to do; the log of ${node} says what came before.`,
    });
  if (ready) return null;
  const away = awayFrom(running);
  const hint =
    away.length === 0
      ? 'Wait a moment: all members are here, and have to agree on who leads.'
      : `Start ${away.join(', ')}, or mend the network to there; hypersync members says what is wrong with each.`;
  return new HyperSyncError(codes.requestTimeout, `${node} sees no quorum.`, { hint });
}

/** A node that runs has a part in an epoch to tell of, unless it is a newcomer. */
function whyNot(problem: HyperSyncError): HyperSyncError {
  if (problem.code !== codes.nodeNotRunning) return problem;
  return new HyperSyncError(codes.nodeNotReady, problem.message, {
    hint: 'At a member: hypersync members add NAME=HOST:PORT --public-key KEY, as hypersync certs printed it. Who is a member already is let in by the others.',
  });
}

const awayFrom = ({ members }: Running): readonly string[] =>
  members.filter(({ connected }) => !connected).map(({ id }) => id);

interface ClusterAnswer {
  readonly node: string;
  readonly epoch: number;
  readonly mechanism: { readonly id: string; readonly version: string };
  readonly leader: string | null;
  readonly status: { readonly ready: boolean } | null;
  readonly mayStillFail: number;
  readonly migration: string;
  readonly fault: { readonly code: string; readonly message: string } | null;
  readonly members: readonly { readonly id: string; readonly peer: { readonly connected: boolean } | null }[];
}

async function runningOf(remote: Remote): Promise<Running> {
  const [cluster, installation] = await Promise.all([
    remote.ask<ClusterAnswer>('GET', '/v1/cluster'),
    remote.ask<{ readonly generation: number }>('GET', '/v1/node'),
  ]);
  const { node, epoch, leader, mayStillFail, migration, fault, mechanism } = cluster;
  return {
    node,
    generation: installation.generation,
    epoch,
    mechanism: { id: mechanism.id, version: mechanism.version },
    leader,
    ready: cluster.status?.ready === true,
    mayStillFail,
    migration,
    members: cluster.members.map(({ id, peer }) => ({ id, connected: peer === null || peer.connected })),
    fault: fault === null ? null : `${fault.code}: ${fault.message}`,
  };
}

function desiredOf(context: Context, flags: NodeFlags): Desired | null {
  const configuration = ownNode(context, flags);
  return configuration === null ? null : { node: configuration.nodeId, mechanism: configuration.protocol.type };
}

/** Null where there is none, or none that could be verified: the node may run all the same. */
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

interface Parts {
  readonly desired: Desired | null;
  readonly installed: Installed | null;
  readonly running: Running | null;
}

function statusText({ desired, installed, running }: Parts, problem: HyperSyncError | null, style: Style): string {
  const id = running?.mechanism.id ?? desired?.mechanism ?? null;
  const version = id === null ? undefined : installed?.mechanisms[id];
  const rows = [
    ['', 'desired', 'installed', 'running'],
    ['mechanism', desired?.mechanism ?? '-', version === undefined ? '-' : `${id} ${version}`, mechanismText(running)],
    [
      'generation',
      '-',
      installed === null ? '-' : `${installed.generation} (${installed.tier})`,
      String(running?.generation ?? '-'),
    ],
  ];
  const text = table(rows.map((row, i) => (i === 0 ? row.map(style.bold) : row.map(plain))));
  return [text, ...clusterLines(running, problem, style), ...advice({ desired, installed, running }, style)].join('\n');
}

const mechanismText = (running: Running | null): string =>
  running === null ? '-' : `${running.mechanism.id} ${running.mechanism.version}, epoch ${running.epoch}`;

function clusterLines(running: Running | null, problem: HyperSyncError | null, style: Style): readonly string[] {
  if (running === null) return ['', style.red(problem?.message ?? 'The node does not answer.')];
  const { node, leader, members, mayStillFail, ready } = running;
  const away = awayFrom(running);
  const health = ready ? style.green('works') : style.red('does not work');
  return [
    '',
    `${node} ${health}; ${leader === null ? 'nobody leads' : `${leader} leads`} ${members.length} members`,
    ...(away.length === 0 ? [] : [style.yellow(`away: ${away.join(', ')}`)]),
    mayStillFail < 0 ? style.red('too many are away: nothing is decided') : `${mayStillFail} more may fail`,
    ...migrationLines(running),
  ];
}

/** `draining` is also a cluster that has just begun, and a node that has just started. */
function migrationLines({ migration, epoch }: Running): readonly string[] {
  if (migration === 'idle') return [];
  if (migration !== 'draining') return [`a migration is ${migration}`];
  return [`not every member has said yet that it is in epoch ${epoch}`];
}

/** Where the three differ, and what makes them one. */
function advice({ desired, installed, running }: Parts, style: Style): readonly string[] {
  const lines: string[] = [];
  if (installed !== null && running !== null && installed.generation !== running.generation)
    lines.push(`The node runs generation ${running.generation}: restart it to run ${installed.generation}.`);
  if (desired?.mechanism != null && running !== null && desired.mechanism !== running.mechanism.id)
    lines.push(
      `The configuration names ${desired.mechanism}, which counted when the cluster was founded: hypersync migrate start --to ${desired.mechanism}, or correct the file.`,
    );
  return lines.length === 0 ? [] : ['', ...lines.map(style.yellow)];
}
