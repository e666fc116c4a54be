import { checkDataDirectory, type Host, type Node } from '@hypersync/host';
import { startStandaloneNode, type StandaloneNode } from '@hypersync/server';
import { checkConfiguration, dataDirOf } from '@hypersync/server/configuration';
import type { NodeConfiguration } from '@hypersync/settings';
import { catalogOfHost } from '../catalog.ts';
import { offerOf, readConfiguration, type ConfigurationFlags } from '../configuration.ts';
import { aborted, type Context } from '../context.ts';
import { openEventLog } from '../event-log.ts';
import { withInstallation } from '../installation.ts';
import { plain, quotedList } from '../report.ts';
import { notifySystemd } from '../systemd.ts';
import { findBackupPaths } from './backups/paths.ts';

/** Runs one node until SIGTERM or SIGINT, or until it breaks an invariant. */
export function serve(context: Context, flags: ConfigurationFlags): Promise<number> {
  const { environment, root } = context;
  return withInstallation(context, undefined, async (host) => {
    const configuration = await checkedConfiguration(context, flags, host);
    const log = await openEventLog(context, configuration.nodeId, configuration.logLevel);
    await using running = await startStandaloneNode(configuration, log, {
      host,
      catalog: catalogOfHost(environment.catalog(), host),
      root,
      env: environment.env,
      backupStatusFile: findBackupPaths(context, flags)?.status,
      signal: environment.interrupted,
      onReload: environment.onHangUp,
      onAwaitingSelection: (apiUrl) => askForSelection(context, apiUrl),
    });
    if (running === null) return 0;

    await announce(context, running, configuration);
    const fatalError = await Promise.race([running.node.fatalError, aborted(environment.interrupted).then(() => null)]);
    if (fatalError !== null) throw fatalError;
    log.info({ event: 'node.stopping' }, 'The node is stopping: transferring leadership and answering open requests.');
    await notifySystemd(environment, 'stopping', 'Transferring leadership');
    return 0;
  });
}

/**
 * Runs the checks of `serve` against a generation that need not be active, and starts nothing. An updater calls it as
 * `serve --check-generation N`, so every later runtime must keep that flag.
 */
export function checkGeneration(context: Context, flags: ConfigurationFlags, generation: string): Promise<number> {
  return withInstallation(context, generation, async (host) => {
    const configuration = await checkedConfiguration(context, flags, host);
    await checkDataDirectory(host, dataDirOf(context.root, configuration), configuration.nodeId);
    return 0;
  });
}

function checkedConfiguration(context: Context, flags: ConfigurationFlags, host: Host): Promise<NodeConfiguration> {
  return checkConfiguration(readConfiguration(context, flags, offerOf(host, context)), {
    host,
    root: context.root,
    warn: (message) => context.report.note(plain(`Warning: ${message}`)),
  });
}

async function askForSelection({ environment, report }: Context, apiUrl: string): Promise<void> {
  const line = `No mechanism is selected yet. Run: hypersync select <mechanism> --api ${apiUrl}`;
  report.note(line);
  await notifySystemd(environment, 'ready', line);
}

async function announce(
  context: Context,
  { node, addresses }: StandaloneNode,
  configuration: NodeConfiguration,
): Promise<void> {
  const { bindAddress: peers, clusterName: cluster } = configuration;
  const { api, clients, etcd } = addresses;
  const membership = node.isMember ? membershipOf(node) : { epoch: null, mechanism: null, members: [] };
  const { mechanism, epoch, members } = membership;
  const line = [
    mechanism === null
      ? `Node "${node.id}" is waiting to be added to the cluster`
      : `Node "${node.id}" is running ${mechanism.id} ${mechanism.version}, epoch ${epoch}, members ${quotedList(members)}`,
    `peers at ${peers}`,
    ...(clients === null ? [] : [`clients at ${clients}`]),
    ...(etcd === null ? [] : [`etcd API at ${etcd}`]),
    ...(api === null ? [] : [`API at ${api}`]),
  ].join('; ');
  context.report.item(
    { schemaVersion: 1, kind: 'node', node: node.id, cluster, ...membership, peers, clients, etcd, api },
    line,
  );
  await notifySystemd(context.environment, 'ready', line);
}

function membershipOf({ epoch, descriptor }: Node) {
  const mechanism = { id: descriptor.id, version: descriptor.version };
  return { epoch: epoch.number, mechanism, members: epoch.members.map(({ id }) => id) };
}
