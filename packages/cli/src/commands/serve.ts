import { shellWord } from '@hypersync/base';
import { durationFlag } from '@hypersync/base/duration-flag';
import { checkDataDirectory, type Host, type Log, type Node } from '@hypersync/host';
import { startStandaloneNode, type StandaloneNode } from '@hypersync/server';
import { checkConfiguration } from '@hypersync/server/configuration';
import type { NodeConfiguration } from '@hypersync/settings';
import { catalogOfHost } from '../catalog.ts';
import { findConfiguration, offerOf, type ConfigurationFlags } from '../configuration.ts';
import { aborted, type Context } from '../context.ts';
import { openEventLog } from '../event-log.ts';
import { NUMERIC_DURATIONS } from '../generated/serve-flags.ts';
import { openInstallation, withInstallation } from '../installation.ts';
import { quotedList } from '../report.ts';
import { logLicenseChanges } from '../service/license-notices.ts';
import { prepareNode, rememberMounts } from '../service/node-checks.ts';
import { nodeStatus } from '../service/node-status.ts';
import { runService, type Service, type ServiceLog } from '../service/service.ts';
import { findBackupPaths } from './backups/paths.ts';
import { locateNode } from './data-directory/locate.ts';

/** Runs one node until SIGTERM or SIGINT, or until it breaks an invariant. */
export async function serve(context: Context, flags: ConfigurationFlags): Promise<number> {
  // The node has no name until its configuration can be read.
  return runService(context, serviceLog(await openEventLog(context, '', 'info')), async (service) => {
    await context.environment.paceCollection?.();
    service.starting('verifying the installation');
    const host = await service.waitFor(() => openInstallation(context));
    try {
      return await runNode(context, flags, host, service);
    } finally {
      host.close();
    }
  });
}

async function runNode(context: Context, flags: ConfigurationFlags, host: Host, service: Service): Promise<number> {
  const { environment, root, report } = context;
  const options = { host, isManaged: service.isManaged, warn: warnOnce(context) };
  const located = await service.waitFor(() => prepareNode(context, flags, options));
  const { configuration } = located;
  const log = await openEventLog(context, configuration.nodeId, configuration.logLevel);
  service.log = serviceLog(log);
  // A unit without a cluster file has no place for the record.
  if (service.isManaged && located.service?.clusterFile !== null) rememberMounts(context, located, log);

  service.starting('opening the audit log');
  await using running = await startStandaloneNode(configuration, log, {
    host,
    catalog: catalogOfHost(environment.catalog(), host),
    root,
    env: environment.env,
    backupStatusFile: findBackupPaths(context, flags)?.status,
    signal: environment.interrupted,
    onReload: environment.onHangUp,
    onAwaitingSelection: async (apiUrl) => {
      const file = findConfiguration(context, flags);
      const own = file === null ? "with the node's variables" : `--config ${shellWord(file)}`;
      const target = apiUrl.startsWith('https:') ? own : `--api ${apiUrl}`;
      const line = `No mechanism is selected yet. Run: hypersync select <mechanism> ${target}`;
      report.note(line);
      service.waiting(line);
    },
    onWaiting: (text) => service.waiting(text),
    onLoading: () => service.starting('loading the data'),
  });
  if (running === null) return 0;

  using _ = logLicenseChanges(host, root, log, () => (running.node.isMember ? running.node.epoch.members.length : 0));
  announce(context, running, configuration);
  service.running(() => `${nodeStatus(running.node)}; ${addressesText(running, configuration)}`);
  const fatalError = await Promise.race([running.node.fatalError, aborted(environment.interrupted).then(() => null)]);
  if (fatalError !== null) throw fatalError;
  log.info({ event: 'node.stopping' }, 'The node is stopping: transferring leadership and answering open requests.');
  service.stopping('Transferring leadership');
  return 0;
}

/**
 * Runs the checks of `serve` against a generation that need not be active, and starts nothing. An updater calls it as
 * `serve --check-generation N`, so every later runtime must keep that flag.
 */
export function checkGeneration(context: Context, flags: ConfigurationFlags, generation: string): Promise<number> {
  return withInstallation(context, generation, async (host) => {
    const { configuration, dataDir } = locateNode(context, flags, offerOf(host, context));
    await checkConfiguration(configuration, { host, root: context.root, warn: warnOnce(context) });
    await checkDataDirectory(host, dataDir, configuration.nodeId);
    return 0;
  });
}

function serviceLog(log: Log): ServiceLog {
  return (level, event, message) => log[level]({ event }, message);
}

/** Returns a function that prints each warning once, however often the checks run. */
function warnOnce({ report }: Context): (message: string) => void {
  const printed = new Set<string>();
  return (message) => {
    if (!printed.has(message)) report.warn(message);
    printed.add(message);
  };
}

function announce({ report }: Context, running: StandaloneNode, configuration: NodeConfiguration): void {
  const { node, addresses } = running;
  const { bindAddress: peers, clusterName: cluster } = configuration;
  const { api, clients, etcd } = addresses;
  const membership = node.isMember ? membershipOf(node) : { epoch: null, mechanism: null, members: [] };
  const { mechanism, epoch, members } = membership;
  const state =
    mechanism === null
      ? `Node "${node.id}" is waiting to be added to the cluster`
      : `Node "${node.id}" is running ${mechanism.id} ${mechanism.version}, epoch ${epoch}, members ${quotedList(members)}`;
  report.item(
    { schemaVersion: 1, kind: 'node', node: node.id, cluster, ...membership, peers, clients, etcd, api },
    `${state}; ${addressesText(running, configuration)}`,
  );
}

/** The deployment scripts read the API's address from this text. */
function addressesText({ addresses }: StandaloneNode, { bindAddress }: NodeConfiguration): string {
  const { api, clients, etcd } = addresses;
  return [
    `peers at ${bindAddress}`,
    ...(clients === null ? [] : [`clients at ${clients}`]),
    ...(etcd === null ? [] : [`etcd API at ${etcd}`]),
    ...(api === null ? [] : [`API at ${api}`]),
  ].join('; ');
}

function membershipOf({ epoch, descriptor }: Node) {
  const mechanism = { id: descriptor.id, version: descriptor.version };
  return { epoch: epoch.number, mechanism, members: epoch.members.map(({ id }) => id) };
}

/** Converts the durations whose settings are plain numbers of days or seconds. */
export function convertDurations(flags: ConfigurationFlags): ConfigurationFlags {
  const converted = NUMERIC_DURATIONS.flatMap(({ flag, attribute, setting, ...rule }) => {
    const text = flags[attribute];
    return typeof text === 'string' ? [[setting, String(durationFlag(text, `--${flag}`, rule))] as const] : [];
  });
  return { ...flags, ...Object.fromEntries(converted) };
}
