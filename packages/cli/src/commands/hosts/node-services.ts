/** @file Starts, awaits and removes the services of a host's node. */
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import type { Context } from '../../context.ts';
import { ENROLLMENT_FILE, serviceNames } from '../../host-nodes.ts';
import { remoteOf } from '../../remote/endpoints.ts';
import type { Remote } from '../../remote/remote.ts';
import { findBackupPaths } from '../backups/paths.ts';
import { wipe } from '../data-directory/wipe.ts';
import type { HostNode } from './host-node.ts';
import { lastLogged, removeUnits, systemctl } from './machine.ts';

const POLL_MS = 200;
/** How long a node may take to start, and then to become ready. */
const START_MS = 120_000;

const nodeUnit = ({ name }: HostNode): string => `hypersync@${name}.service`;
/** Returns the name of the systemd unit that waits until all founders have joined. */
export const foundingUnit = ({ name }: HostNode): string => `hypersync-founding@${name}.service`;

const upkeepUnits = ({ name }: HostNode): readonly string[] => [
  `hypersync-updater@${name}.service`,
  `hypersync-renew@${name}.timer`,
  `hypersync-backup@${name}.timer`,
];

/** Returns the context in which commands reach the host's node, whatever the caller's variables name. */
export function localContext(context: Context): Context {
  const isTarget = (name: string): boolean => /^(CONSENSUS_|HYPERSYNC_(API|TOKEN_FILE)$)/.test(name);
  const env = Object.fromEntries(Object.entries(context.environment.env).filter(([name]) => !isTarget(name)));
  return {
    ...context,
    environment: { ...context.environment, env, isInteractive: () => false },
    report: { ...context.report, result: () => {} },
  };
}

/** Returns a connection to the REST API of this host's node. */
export function apiOf(context: Context, node: HostNode): Remote {
  return remoteOf(localContext(context), { config: node.configuration });
}

/** @throws HS-2906 if a new node would meet another one, or the data of one. */
export function requireVacant(node: HostNode): void {
  const [other] = serviceNames('node.yaml');
  if (other !== undefined)
    throw new HyperSyncError(
      codes.hostNotReady,
      `This host already has the node "${other}", which was set up by hand.`,
      {
        hint: 'To keep it, run hyper-install services install. Otherwise remove it from its cluster, disable its units, and move its directory out of /etc/hypersync.',
      },
    );
  if (node.hasData)
    throw new HyperSyncError(codes.hostNotReady, `This host has the data of an earlier node "${node.name}".`, {
      hint: `Pass another --name, or delete ${node.dataDir} and ${node.clusterFile} if you no longer need that data.`,
    });
}

/** Enables every service, so that the host completes by itself after a power cut, but starts only the node. */
export async function startNode(context: Context, node: HostNode): Promise<void> {
  await systemctl(context, 'enable', '--quiet', nodeUnit(node), ...(await presentUpkeep(context, node)));
  await systemctl(context, 'restart', '--no-block', nodeUnit(node));
}

/** Enables and starts the node's service and its upkeep units, without waiting for them. */
export async function startAll(context: Context, node: HostNode): Promise<void> {
  const units = [nodeUnit(node), ...(await presentUpkeep(context, node))];
  await systemctl(context, 'enable', '--quiet', '--now', '--no-block', ...units);
}

/** Leaves out the units that the operator has masked. */
async function presentUpkeep(context: Context, node: HostNode): Promise<readonly string[]> {
  const units = upkeepUnits(node);
  const states = (await systemctl(context, 'show', '--value', '--property=LoadState', ...units)).split(/\s+/);
  return units.filter((_, i) => states[i] === 'loaded');
}

/** Stops the node's service. */
export function stopNode(context: Context, node: HostNode): Promise<string> {
  return systemctl(context, 'stop', nodeUnit(node));
}

/** Waits until the node listens for peers. */
export function awaitStarted(context: Context, node: HostNode): Promise<void> {
  return awaitNode(context, node, async (api) => {
    const { node: id } = await api.call('getInstallation');
    if (id === null) throw new HyperSyncError(codes.nodeNotReady, 'The node is starting.');
  });
}

/** Waits until the node reports that it is ready. */
export function awaitReady(context: Context, node: HostNode): Promise<void> {
  return awaitNode(context, node, async (api) => {
    await api.call('readyz');
  });
}

/** @throws HS-2907 if the service fails, or the check does not pass in time. */
async function awaitNode(context: Context, node: HostNode, check: (api: Remote) => Promise<void>): Promise<void> {
  const api = apiOf(context, node);
  const deadline = performance.now() + START_MS;
  for (let attempt = 1; ; attempt++) {
    let problem: HyperSyncError;
    try {
      return await check(api);
    } catch (thrown) {
      if (!isHyperSyncError(thrown) || context.environment.interrupted.aborted) throw thrown;
      problem = thrown;
    }
    const hasFailed = attempt % 10 === 0 && (await hasExited(context, node));
    if (hasFailed || performance.now() > deadline) {
      const what = hasFailed ? 'has stopped.' : `is not ready after ${START_MS / 1000} s. ${problem.message}`;
      const journal = await lastLogged(context, nodeUnit(node));
      throw new HyperSyncError(codes.serviceFailed, `Node "${node.name}" ${what} Its journal ends with: ${journal}`);
    }
    await delay(POLL_MS, undefined, { signal: context.environment.interrupted });
  }
}

async function hasExited(context: Context, node: HostNode): Promise<boolean> {
  const state = await systemctl(context, 'show', '--value', '--property=SubState', nodeUnit(node));
  return state === 'failed' || state === 'auto-restart';
}

/** Stops the node's services, and deletes its keys, its configuration and its data, except for the audit log. */
export async function removeNode(context: Context, node: HostNode): Promise<void> {
  const jobs = [`hypersync-renew@${node.name}.service`, `hypersync-backup@${node.name}.service`];
  await removeUnits(context, [foundingUnit(node), ...upkeepUnits(node), ...jobs, nodeUnit(node)]);
  if (existsSync(node.configuration) && node.hasData)
    await wipe(localContext(context), { config: node.configuration, force: true, forgetCluster: true });
  const remembered = dirname(node.clusterFile);
  for (const name of existsSync(remembered) ? readdirSync(remembered) : [])
    if (name.endsWith('.json')) rmSync(`${remembered}/${name}`);
  // The backups stay, but they say nothing about the next cluster of this host.
  rmSync(findBackupPaths(context, { config: node.configuration })!.status, { force: true });
  // The enrollment goes after the configuration, so that the command can be repeated if it is cut off.
  rmSync(node.configuration, { force: true });
  rmSync(node.path(ENROLLMENT_FILE), { force: true });
  rmSync(node.folder, { recursive: true, force: true });
}
