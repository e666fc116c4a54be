/** @file Makes a host a founder or a member. Each step can be repeated, and a failure undoes all of them. */
import { existsSync, rmSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import type { Cluster } from '@hypersync/api/rest';
import { codes, errorFrom, HyperSyncError, isHyperSyncError, type ErrorCode } from '@hypersync/base';
import { whileIssuerRestarts, type Invitation } from '@hypersync/base/enrollment';
import type { Place } from '@hypersync/enrollment';
import type { Context } from '../../context.ts';
import { withInstallation } from '../../installation.ts';
import { plain } from '../../report.ts';
import { listenAddressesOf, type HostNode } from './host-node.ts';
import { holdPorts, systemctl } from './machine.ts';
import {
  apiOf,
  awaitReady,
  awaitStarted,
  foundingUnit,
  removeNode,
  startAll,
  startNode,
  stopNode,
} from './node-services.ts';
import { renewCertificate } from './renew.ts';
import { applySettings, multisigKeyOf } from './settings/index.ts';

const POLL_MS = 300;
const FOUNDING_POLL_MS = 1000;

/** After these errors, the cluster may still add the host, so its files must stay. */
const UNDECIDED: ReadonlySet<ErrorCode> = new Set([
  codes.connectionLost,
  codes.requestTimeout,
  codes.issuerUnreachable,
  codes.interrupted,
]);

/** The state of a host when its command ends. */
export type Outcome = { readonly kind: 'member' } | { readonly kind: 'founding'; readonly message: string };

/** What the issuer says about a host that asks to withdraw. It is `unknown` if the issuer refuses or is unreachable. */
export type Withdrawal = 'withdrawn' | 'still-member' | 'unknown';

/** The issuer's answer to a host whose turn has come. */
type Turn =
  | { readonly kind: 'granted'; readonly place: Place }
  | { readonly kind: 'founders-missing'; readonly message: string };

/** A host's state before an attempt to enroll, which decides what a failed attempt may delete. */
interface Attempt {
  readonly node: HostNode;
  readonly hadDataDir: boolean;
}

/** Takes a host whose keys exist into the cluster. */
export async function enroll(context: Context, node: HostNode, invitation: Invitation): Promise<Outcome> {
  const attempt = { node, hadDataDir: existsSync(node.dataDir) };
  // The cluster may have added the node during an earlier attempt that was cut off.
  const isRepeated = existsSync(node.configuration);
  let place: Place;
  try {
    if (isRepeated) await stopNode(context, node);
    await redeemInvitation(context, node, invitation);
    const turn = await awaitTurn(context, node);
    if (turn.kind === 'founders-missing') return await leaveFounding(context, node, turn.message);
    place = turn.place;
    await startIn(context, node, place);
  } catch (thrown) {
    throw await undo(context, attempt, thrown, { mayBeMember: isRepeated });
  }
  try {
    if (place.joins) await awaitAdmission(context, node, place);
  } catch (thrown) {
    throw await undo(context, attempt, thrown, { mayBeMember: true });
  }
  node.updateEnrollment({ stage: 'member' });
  return completeMembership(context, node);
}

/** Registers the host with the issuer. The host listens on its ports meanwhile, so that the issuer can probe them. */
async function redeemInvitation(context: Context, node: HostNode, { id, secret }: Invitation): Promise<void> {
  const { interrupted: signal } = context.environment;
  const { address } = node.enrollment;
  const issuer = node.issuerClient(signal);
  await using _ = await holdPorts(Object.values(listenAddressesOf(address)));
  await whileIssuerRestarts(signal, () => issuer.enroll({ invitation: { id, secret }, name: node.name, address }));
}

/** Configures the node for the place that the issuer has granted, and starts it. */
async function startIn(context: Context, node: HostNode, place: Place): Promise<void> {
  if (place.joins) await requirePlugin(context, place.mechanism);
  node.configure(place);
  await takeOverSettings(context, node, place);
  await startNode(context, node);
  await awaitStarted(context, node);
}

/** Starts what a member runs, and waits until its node serves. */
export async function completeMembership(context: Context, node: HostNode): Promise<Outcome> {
  await startAll(context, node);
  await awaitReady(context, node);
  node.markFounded();
  // The renewal request gives the issuer a founder's key and a copy of the host's settings.
  await renewOrWarn(context, node, { isForced: false });
  const founding = await systemctl(context, 'show', '--value', '--property=UnitFileState', foundingUnit(node));
  if (founding === 'enabled') await systemctl(context, 'disable', '--quiet', foundingUnit(node));
  return { kind: 'member' };
}

/** Polls the issuer until it grants the host a place, or says that other founders have yet to join. */
async function awaitTurn(context: Context, node: HostNode): Promise<Turn> {
  const { interrupted: signal } = context.environment;
  const [issuer, say] = [node.issuerClient(signal), progressOf(context)];
  for (;;) {
    const answer = await whileIssuerRestarts(signal, () => issuer.place({ tlsKey: node.tlsKey }));
    if (answer.place !== null) return { kind: 'granted', place: answer.place };
    if (answer.isFounding) return { kind: 'founders-missing', message: answer.message };
    say(answer.message);
    await delay(POLL_MS, undefined, { signal });
  }
}

/** The installer leaves out a plugin that the vendor has recalled, although the members may still run it. */
function requirePlugin(context: Context, mechanism: string): Promise<void> {
  return withInstallation(context, undefined, async (host) => {
    try {
      host.plugin(mechanism);
    } catch (cause) {
      const { code, message } = errorFrom(cause);
      throw new HyperSyncError(code, `The cluster runs ${mechanism}, which this host cannot start. ${message}`, {
        hint: 'If the vendor has recalled it, first run sudo hypersync migrate start --to MECHANISM on a member. If all members are up and there is a fixed version, sudo hypersync upgrade will do instead. Then join again.',
        cause,
      });
    }
  });
}

async function takeOverSettings(context: Context, node: HostNode, place: Place): Promise<void> {
  const { settings = null, peerSettings = null, isReplacement = false } = place;
  const source = settings ?? peerSettings;
  if (isReplacement && settings === null)
    context.report.warn(
      `The issuer has no settings of the old host, so this one gets ${source === null ? 'the defaults' : `those of "${source.member}"`}.`,
    );
  if (settings !== null)
    context.report.note(
      `This host gets the settings that the old one had on ${new Date(settings.changed).toISOString()}. Repeat any later change.`,
    );
  if (source === null) return;
  const scope = isReplacement ? 'replacement' : 'newcomer';
  for (const note of await applySettings(context, node, source, scope, peerSettings?.settings))
    context.report.note(note);
}

/** Has the issuer add the running node to the cluster, and waits until the node is a member. */
async function awaitAdmission(context: Context, node: HostNode, { isReplacement }: Place): Promise<void> {
  context.report.note(
    isReplacement === true
      ? `Replacing the member "${node.name}", and revoking the keys of its old host.`
      : `Adding node "${node.name}" to the cluster.`,
  );
  const { interrupted: signal } = context.environment;
  const [issuer, say] = [node.issuerClient(signal), progressOf(context)];
  for (;;) {
    const { isMember, message } = await whileIssuerRestarts(signal, () =>
      issuer.admit({ multisigKey: multisigKeyOf(node) ?? undefined }),
    );
    if (isMember) break;
    say(message);
    await delay(POLL_MS, undefined, { signal });
  }
  // The first certificate is short-lived.
  await renewOrWarn(context, node, { isForced: true });
}

/** Renews the node's certificate. Any failure is only a warning, because the host's timer repeats the renewal. */
async function renewOrWarn(
  context: Context,
  node: HostNode,
  { isForced }: { readonly isForced: boolean },
): Promise<void> {
  await renewCertificate(context, node, { isForced }).catch((thrown: unknown) => {
    context.report.warn(`${errorFrom(thrown).message} The host will ask for its certificate again.`);
  });
}

/** Hands the wait for the other founders to a service, which also outlasts a reboot. */
async function leaveFounding(context: Context, node: HostNode, message: string): Promise<Outcome> {
  node.updateEnrollment({ stage: 'founding' });
  await systemctl(context, 'enable', '--quiet', '--now', foundingUnit(node));
  return { kind: 'founding', message };
}

/**
 * Starts the node once all founders have joined.
 * @param waits Whether to wait for the missing founders, even while the issuer is unreachable.
 */
export async function followFounding(
  context: Context,
  node: HostNode,
  { waits }: { readonly waits: boolean },
): Promise<Outcome> {
  const { interrupted: signal } = context.environment;
  const say = progressOf(context);
  while (node.enrollment.stage === 'founding') {
    try {
      const { place, message } = await node.issuerClient(signal).place({ tlsKey: node.tlsKey });
      if (place !== null) {
        node.configure(place);
        await startAll(context, node);
        node.updateEnrollment({ stage: 'member' });
        break;
      }
      if (!waits) return await leaveFounding(context, node, message);
      say(message);
    } catch (thrown) {
      if (!waits || !isHyperSyncError(thrown) || thrown.code !== codes.issuerUnreachable) throw thrown;
      say(thrown.message);
    }
    await delay(FOUNDING_POLL_MS, undefined, { signal });
  }
  return completeMembership(context, node);
}

/**
 * Undoes a failed attempt: it gives the invitation back and removes the node, unless the cluster may count on the node.
 * @param mayBeMember Whether the issuer may have been asked to add the node.
 * @returns The error that the command ends with.
 */
async function undo(
  context: Context,
  { node, hadDataDir }: Attempt,
  cause: unknown,
  { mayBeMember }: { readonly mayBeMember: boolean },
): Promise<HyperSyncError> {
  const isInterrupted = context.environment.interrupted.aborted;
  const { code, message, hint } = isInterrupted
    ? new HyperSyncError(codes.interrupted, 'The command was interrupted.')
    : errorFrom(cause);
  const withdrawal = mayBeMember && UNDECIDED.has(code) ? 'unknown' : await withdraw(node);
  if (withdrawal === 'still-member' || (withdrawal === 'unknown' && mayBeMember)) {
    if (existsSync(node.configuration)) await startAll(context, node);
    return new HyperSyncError(code, `${message} The cluster may count on this host, so its node stays.`, {
      hint: `Repeat the command to complete the join, or undo it with sudo hypersync leave. ${isInterrupted ? '' : hint}`,
      cause,
    });
  }
  await removeNode(context, node);
  if (!hadDataDir) rmSync(node.dataDir, { recursive: true, force: true });
  return new HyperSyncError(code, `${message} This host has not joined.`, { hint, cause });
}

/** Asks the issuer to forget a host that has not become a member. */
export async function withdraw(node: HostNode): Promise<Withdrawal> {
  try {
    // The request has its own signal, because it must also be sent after the command was interrupted.
    const { isMember } = await node.issuerClient(new AbortController().signal).withdraw();
    return isMember ? 'still-member' : 'withdrawn';
  } catch (thrown) {
    if (isHyperSyncError(thrown)) return 'unknown';
    throw thrown;
  }
}

/** Returns a function that prints a message unless it is empty or the same as the last. */
function progressOf({ report }: Context): (message: string) => void {
  let last = '';
  return (message) => {
    if (message !== '' && message !== last) report.note(plain(message));
    last = message;
  };
}

/** Prints the result of `init` or `join`. */
export async function reportOutcome(
  context: Context,
  node: HostNode,
  outcome: Outcome,
  { changed, advice = [] }: { readonly changed: boolean; readonly advice?: readonly string[] },
): Promise<number> {
  const { address } = node.enrollment;
  const cluster = outcome.kind === 'member' ? await describeCluster(context, node) : null;
  const members = cluster?.members.map(({ id }) => id) ?? null;
  const mechanism = cluster?.mechanism.id ?? null;
  const state =
    outcome.kind === 'founding'
      ? `is a founder. ${outcome.message} The nodes start by themselves when all have.`
      : `${changed ? 'is ready' : 'was already set up, and is ready'}.`;
  const lines = [`Node "${node.name}" at ${address} ${state}`, ...(cluster === null ? [] : clusterSentences(cluster))];
  context.report.result(
    {
      schemaVersion: 1,
      kind: 'enrollment',
      node: node.name,
      address,
      state: outcome.kind,
      changed,
      mechanism,
      members,
    },
    [lines.join(' '), ...advice].map(plain).join('\n'),
  );
  return 0;
}

/** Prints the result of a dry run of `init` or `join`. A host without a node has no `stage`. */
export function reportDryRun(
  { report }: Context,
  { name }: HostNode,
  { address, stage = 'joining' }: { readonly address: string; readonly stage?: string },
): number {
  const changed = stage === 'joining';
  const state = stage === 'founding' ? stage : 'member';
  report.result(
    { schemaVersion: 1, kind: 'enrollment', node: name, address, state, changed, mechanism: null, members: null },
    `Node "${name}" at ${address} ${changed ? 'would be' : 'is already'} set up. This dry run has changed nothing.`,
  );
  return 0;
}

/** The smallest cluster that can tolerate a failure. */
const FAULT_TOLERANT_SIZE = 3;

function clusterSentences({ mechanism, members, mayStillFail }: Cluster): readonly string[] {
  const size = members.length === 1 ? 'one member' : `${members.length} members`;
  const isFragile = mayStillFail === 0 && members.length < FAULT_TOLERANT_SIZE;
  return [
    `The cluster runs ${mechanism.id} with ${size}.`,
    ...(isFragile ? ['It tolerates no failure until more hosts have joined.'] : []),
  ];
}

/** Returns null if the access policy does not let the node's certificate ask. */
async function describeCluster(context: Context, node: HostNode): Promise<Cluster | null> {
  try {
    return await apiOf(context, node).call('getCluster');
  } catch (thrown) {
    if (!isHyperSyncError(thrown) || thrown.code !== codes.apiForbidden) throw thrown;
    context.report.warn(`The access policy denies commands on this host. Add "${node.name}: {}" to its principals.`);
    return null;
  }
}
