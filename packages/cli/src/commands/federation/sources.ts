/** @file Connects a command to the forge or the cluster that its settings name. */
import { codes, HyperSyncError } from '@hypersync/base';
import type { Client } from '@hypersync/client';
import { ForgeClient } from '@hypersync/federation';
import type { FederationSettings } from '@hypersync/settings/federation-settings';
import { aborted, type Context } from '../../context.ts';
import { clusterFlagsOf } from './agent-options.ts';
import { Secrets } from './secrets.ts';
import { forgeOptionsOf } from './settings.ts';

/** Whether any setting for the connection to a cluster is given. */
export function hasCluster({ values }: FederationSettings): boolean {
  return Object.keys(values.cluster).length > 0;
}

/** Runs a task with a client of the cluster. It stays open after an interruption, so that the task can clean up. */
export async function withCluster<T>(
  context: Context,
  settings: FederationSettings,
  task: (client: Client) => Promise<T>,
): Promise<T> {
  const { clientOf } = await import('../../remote/client.ts');
  const client = clientOf(context, clusterFlagsOf(settings));
  try {
    return await task(client);
  } finally {
    client.close();
  }
}

/** Runs a task with a client of the forge. If a federation secret is configured, it authenticates the answers. */
export async function withForge<T>(
  context: Context,
  settings: FederationSettings,
  task: (client: ForgeClient) => Promise<T>,
): Promise<T> {
  const options = forgeOptionsOf(context, settings);
  if (options === undefined) {
    const { message, hint, details } = settings.missing('forge.url');
    throw new HyperSyncError(codes.invalidConfiguration, message, {
      hint: `${hint} With consensus-lease, pass --node-config or --clients instead.`,
      details,
    });
  }
  const client = new ForgeClient({ ...options, seals: new Secrets(settings).seals });
  const { interrupted } = context.environment;
  void aborted(interrupted).then(() => client.close());
  try {
    return await task(client);
  } finally {
    client.close();
    interrupted.throwIfAborted();
  }
}
