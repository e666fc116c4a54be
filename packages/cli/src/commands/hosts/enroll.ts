/** @file Makes a host a founder or a member. Each step can be repeated, and a failure takes them all back. */
import { existsSync, rmSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import type { Cluster } from '@hypersync/api/rest';
import { codes, errorFrom, HyperSyncError, isHyperSyncError, type ErrorCode } from '@hypersync/base';
import { whileIssuerRestarts, type Invitation } from '@hypersync/base/enrollment';
import type { Place, PlaceAnswer } from '@hypersync/enrollment';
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

/** After these, the cluster may still add the host, so its files must stay. */
const UNDECIDED: ReadonlySet<ErrorCode> = new Set([
  codes.connectionLost,
  codes.requestTimeout,
  codes.issuerUnreachable,
  codes.interrupted,
]);

/** Where a host stands when its command ends. */
export type Outcome = { readonly kind: 'member' } | { readonly kind: 'founding'; readonly message: string };

/** Takes a host whose keys exist into the cluster. */
export async function enroll(context: Context, node: HostNode, { id, secret }: Invitation): Promise<Outcome> {
  const { interrupted: signal } = context.environment;
  const issuer = node.issuerClient(signal);
  const { address } = node.enrollment;
  // The files of an attempt that was cut off may belong to a member by now.
  let mayBeMember = existsSync(node.configuration);
  const hadDataDir = existsSync(node.dataDir);
  try {
    if (mayBeMember) await stopNode(context, node);
    {
      await using _ = await holdPorts(Object.values(listenAddressesOf(address)));
      await whileIssuerRestarts(signal, () => issuer.enroll({ invitation: { id, secret }, name: node.name, address }));
    }
    const { place, message } = await awaitTurn(context, node);
    if (place === null) return await leaveFounding(context, node, message);
    if (place.joins) await requirePlugin(context, place.mechanism);
    node.configure(place);
    await takeOverSettings(context, node, place);
    await startNode(context, node);
    await awaitStarted(context, node);
    if (place.joins) {
      context.report.note(
        place.isReplacement === true
          ? `Replacing the member "${node.name}", and revoking the keys of its old host.`
          : `Adding node "${node.name}" to the cluster.`,
      );
      mayBeMember = true;
      await awaitAdmission(context, node);
    }
  } catch (thrown) {
    const error = await takeBack(context, node, thrown, mayBeMember);
    if (!existsSync(node.folder) && !hadDataDir) rmSync(node.dataDir, { recursive: true, force: true });
    throw error;
  }
  node.updateEnrollment({ stage: 'member' });
  return completeMembership(context, node);
}

/** Starts what a member runs, and waits until its node serves. */
export async function completeMembership(context: Context, node: HostNode): Promise<Outcome> {
  await startAll(context, node);
  await awaitReady(context, node);
  node.markFounded();
  // This records a founder's key, and leaves the host's settings with the issuer.
  await renewOrWarn(context, node, false);
  const founding = await systemctl(context, 'show', '--value', '--property=UnitFileState', foundingUnit(node));
  if (founding === 'enabled') await systemctl(context, 'disable', '--quiet', foundingUnit(node));
  return { kind: 'member' };
}

/** Returns the host's place, or what it waits for if founders are missing. */
async function awaitTurn(context: Context, node: HostNode): Promise<PlaceAnswer> {
  const { interrupted: signal } = context.environment;
  const [issuer, say] = [node.issuerClient(signal), progressOf(context)];
  for (;;) {
    const answer = await whileIssuerRestarts(signal, () => issuer.place({ tlsKey: node.tlsKey }));
    if (answer.place !== null || answer.isFounding) return answer;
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
    context.report.note(
      `Warning: The issuer has no settings of the old host, so this one gets ${source === null ? 'the defaults' : `those of "${source.member}"`}.`,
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

async function awaitAdmission(context: Context, node: HostNode): Promise<void> {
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
  await renewOrWarn(context, node, true);
}

/** The timer repeats a renewal that fails. */
async function renewOrWarn(context: Context, node: HostNode, isForced: boolean): Promise<void> {
  await renewCertificate(context, node, isForced).catch((thrown: unknown) => {
    context.report.note(plain(`Warning: ${errorFrom(thrown).message} The host will ask for its certificate again.`));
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
 * @param waits Whether to wait for that, also while the issuer is away.
 */
export async function followFounding(context: Context, node: HostNode, waits: boolean): Promise<Outcome> {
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

/** Removes the node and gives the invitation back, unless the cluster may count on the node. Returns what to throw. */
async function takeBack(context: Context, node: HostNode, thrown: unknown, mayBeMember: boolean): Promise<Error> {
  const isInterrupted = context.environment.interrupted.aborted;
  const error = isInterrupted
    ? new HyperSyncError(codes.interrupted, 'The command was interrupted.')
    : errorFrom(thrown);
  const isUndecided = mayBeMember && UNDECIDED.has(error.code);
  const isMember = isUndecided ? null : await withdraw(node);
  if (isMember === true || (isMember === null && mayBeMember)) {
    if (existsSync(node.configuration)) await startAll(context, node);
    return new HyperSyncError(error.code, `${error.message} The cluster may count on this host, so its node stays.`, {
      hint: `Repeat the command to complete the join, or undo it with sudo hypersync leave. ${isInterrupted ? '' : error.hint}`,
      cause: thrown,
    });
  }
  await removeNode(context, node);
  return new HyperSyncError(error.code, `${error.message} This host has not joined.`, {
    hint: error.hint,
    cause: thrown,
  });
}

/** Returns whether the host is a member after all; null if the issuer cannot tell. */
export async function withdraw(node: HostNode): Promise<boolean | null> {
  try {
    return (await node.issuerClient(new AbortController().signal).withdraw()).isMember;
  } catch (thrown) {
    if (isHyperSyncError(thrown)) return null;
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
  const size = members?.length === 1 ? 'one member' : `${members?.length} members`;
  const lines =
    outcome.kind === 'founding'
      ? [
          `Node "${node.name}" at ${address} is a founder. ${outcome.message} The nodes start by themselves when all have.`,
        ]
      : [
          `Node "${node.name}" at ${address} ${changed ? 'is ready' : 'was already set up, and is ready'}.`,
          ...(cluster === null ? [] : [`The cluster runs ${mechanism} with ${size}.`]),
          ...(cluster?.mayStillFail === 0 && cluster.members.length < 3
            ? ['It tolerates no failure until more hosts have joined.']
            : []),
        ];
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

/** Returns null if the access policy does not let the node's certificate ask. */
async function describeCluster(context: Context, node: HostNode): Promise<Cluster | null> {
  try {
    return await apiOf(context, node).call('getCluster');
  } catch (thrown) {
    if (!isHyperSyncError(thrown) || thrown.code !== codes.apiForbidden) throw thrown;
    context.report.note(
      `Warning: The access policy denies commands on this host. Add "${node.name}: {}" to its principals.`,
    );
    return null;
  }
}
