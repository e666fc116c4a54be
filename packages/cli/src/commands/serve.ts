import type { Api, Selection } from '@hypersync/api';
import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import {
  createNode,
  lockDataFolder,
  logEvents,
  readTraceSettings,
  Traces,
  type BootstrapOptions,
  type CreateNodeOptions,
  type Host,
  type Log,
  type Node,
  type SecurityProblem,
} from '@hypersync/host';
import type { NodeConfiguration } from '@hypersync/settings';
import { podApi, type DiscoverySource } from '@hypersync/network';
import { AccessReloader } from '../../../runtime/server/src/standalone/access-reloader.ts';
import { checkMechanism } from '../../../runtime/server/src/configuration/check-mechanism.ts';
import { checkedConfiguration } from '../node/check-generation.ts';
import { bootstrapMembersOf, type ConfigurationFlags } from '../configuration.ts';
import { aborted, type Context } from '../context.ts';
import { dataDirOf } from '../../../runtime/server/src/configuration/data-directory.ts';
import type { Environment } from '../environment.ts';
import { openEventLog } from '../event-log.ts';
import { withInstallation } from '../installation.ts';
import { serveClients, serveEtcd, startApi, logRefusals } from '../../../runtime/server/src/server.ts';
import { withPeerNames } from '../../../runtime/server/src/configuration/peer-names.ts';
import { logQuarantines } from '../../../runtime/server/src/standalone/quarantine-log.ts';
import { quotedList } from '../report.ts';
import { initialSelection, writeSelection } from '../../../runtime/server/src/configuration/selection.ts';
import { openNodeAudit } from '../../../runtime/server/src/audit/node-audit.ts';
import { openSecurity } from '../../../runtime/server/src/standalone/own-settings.ts';
import { notifySystemd } from '../systemd.ts';
import { joinUpgrades, openUpdaterLink } from '../../../runtime/server/src/standalone/upgrades.ts';
import { OptionalServices } from '../../../runtime/server/src/standalone/optional-services.ts';

/** Runs one node until SIGTERM or SIGINT. */
export function serve(context: Context, flags: ConfigurationFlags): Promise<number> {
  const { environment } = context;
  return withInstallation(context, undefined, async (host) => {
    const configuration = await checkedConfiguration(context, flags, host);
    const { nodeId, logLevel } = configuration;
    const dataDir = dataDirOf(context, configuration);
    const options = nodeOptions(host, configuration, dataDir, environment.env);
    const log = await openEventLog(context, nodeId, logLevel);
    await using opened = new AsyncDisposableStack();
    opened.defer(await lockDataFolder(dataDir));
    const link = opened.use(await openUpdaterLink(context, host, dataDir, log));
    const { audit, problems } = await openNodeAudit(dataDir, nodeId, log);
    opened.defer(() => audit.close());
    const choice = choiceOf(context, host, configuration);
    const access = new AccessReloader(configuration, { log, audit });
    opened.defer(access.watch());
    opened.defer(environment.onHangUp(() => void access.reload()));
    const otherProblems = (): readonly SecurityProblem[] => [...access.problems, ...problems()];
    const security = await openSecurity(context, configuration, { audit, log, opened, otherProblems });
    const { policy } = security;
    const listening = listenerOpener(configuration, log);
    // The API opens before the node and closes after it, so that probes are answered throughout.
    const api = await listening('api_address', () =>
      startApi(context, configuration, { host, current: access, policy, audit, log, ...choice }),
    );
    if (api !== null) opened.defer(() => api.close());
    access.attach({ api });
    const chosen = choice.made ?? (await selected(context, api, choice.later));
    if (chosen === null) return 0;
    const named = await withPeerNames(configuration, { dataDir, log, signal: environment.interrupted });
    if (named === null) return 0;
    const logEvent = logEvents(log);
    const traces = tracesOf(configuration, environment.env, log);
    if (traces !== null) opened.defer(() => traces.close());
    const made = createNode({
      ...options,
      ...bootstrapMembersOf(named),
      ...chosen,
      credentials: access.credentials,
      ...(traces === null ? {} : { traces }),
      witness: (event) => {
        logEvent(event);
        audit.witness(event);
      },
    });
    const node = await made.start().catch(link.failStart);
    opened.defer(() => node.stop());
    const services = opened.use(new OptionalServices(node, configuration, { host, dataDir, api, audit, log }));
    await security.attach(node, services);
    services.requireStarted();
    opened.use(await joinUpgrades(node, { host, dataDir, link, log, audit }));
    access.attach({ node: made });
    api?.attach(node);
    const forClients = { audit, policy, personalData: () => services.personalData };
    const clients = await listening('client_address', () => serveClients(node, configuration, access, forClients));
    if (clients !== null) opened.defer(() => clients.close());
    const etcd = await serveEtcd(node, configuration, { current: access, audit, policy, api, dataDir, log });
    if (etcd !== null) opened.defer(() => etcd.close());
    access.attach({ clients, etcd });
    warnIfSmall(node, log);
    opened.defer(logRefusals({ peers: made, clients, etcd, api }, { audit, log }));
    opened.defer(logQuarantines(host, node, log));
    await announce(context, node, configuration, { api, clients, etcd });
    await aborted(environment.interrupted);
    log.info({ event: 'node.stopping' }, 'The node is stopping: transferring leadership and answering open requests.');
    await notifySystemd(environment, 'stopping', 'Transferring leadership');
    return 0;
  });
}

/**
 * Returns a function that opens a service. Nobody asked for a service on a default port, so the node runs without it
 * if that port is taken.
 */
function listenerOpener({ derived = [] }: NodeConfiguration, log: Log) {
  return async <T>(setting: 'api_address' | 'client_address', open: () => Promise<T>): Promise<T | null> => {
    try {
      return await open();
    } catch (thrown) {
      const { code, message, cause } = errorFrom(thrown);
      if (!derived.includes(setting) || (cause as NodeJS.ErrnoException | undefined)?.syscall !== 'listen')
        throw thrown;
      log.warn({ event: 'listener.skipped', code }, `${message} Set ${setting} to a free address, or to off.`);
      return null;
    }
  };
}

function warnIfSmall(node: Node, log: Log): void {
  if (!node.isMember || node.epoch.members.length >= node.descriptor.faults.minNodes) return;
  const advice = 'Add members with hypersync members add before using it in production.';
  log.warn({ event: 'cluster.small' }, `The cluster is too small to tolerate a failure. ${advice}`);
}

function tracesOf(
  { tracesEndpoint, nodeId: node }: NodeConfiguration,
  env: Environment['env'],
  log: Log,
): Traces | null {
  const settings = readTraceSettings(env, tracesEndpoint, (message) => log.warn({ event: 'traces.setting' }, message));
  if (settings === null) return null;
  const failed = ({ code, message }: HyperSyncError): void => log.warn({ event: 'traces.failed', code }, message);
  return new Traces({ ...settings, node, failed });
}

interface Choice {
  /** The mechanism from the configuration or an earlier selection; null if there is none yet. */
  readonly made: Selection | null;
  readonly later: Promise<Selection>;
  /** Present only if `made` is null. */
  readonly select?: (selection: Selection) => Promise<void>;
}

/** Determines the mechanism to bootstrap the cluster with. */
function choiceOf(context: Context, host: Host, configuration: NodeConfiguration): Choice {
  const dataDir = dataDirOf(context, configuration);
  const { promise: later, resolve } = Promise.withResolvers<Selection>();
  const made = initialSelection(context, configuration);
  if (made !== null) return { made, later };
  let isMade = false;
  const select = async (selection: Selection): Promise<void> => {
    await checkMechanism(host, configuration, dataDir, selection);
    if (isMade) throw new HyperSyncError(codes.nodeNotReady, 'The node is already starting with an earlier selection.');
    writeSelection(dataDir, selection);
    isMade = true;
    resolve(selection);
  };
  return { made, later, select };
}

/** Waits for a selection through the API. Returns null if the process is interrupted first. */
async function selected(
  { environment, report }: Context,
  api: Api | null,
  later: Promise<Selection>,
): Promise<Selection | null> {
  if (api === null)
    throw new HyperSyncError(
      codes.invalidConfiguration,
      'The configuration names no mechanism, and there is no API through which to select one.',
      {
        hint: 'Set protocol.type, or set api_address and then run hypersync select.',
      },
    );
  const line = `No mechanism is selected yet. Run: hypersync select <mechanism> --api ${api.address}`;
  report.note(line);
  await notifySystemd(environment, 'ready', line);
  return Promise.race([later, aborted(environment.interrupted).then(() => null)]);
}

function nodeOptions(
  host: Host,
  configuration: NodeConfiguration,
  dataDir: string,
  environment: Environment['env'],
): Omit<CreateNodeOptions, 'mechanism' | 'config' | 'credentials' | keyof BootstrapOptions> {
  const { protocol, advertisedAddress } = configuration;
  const discovery = sourceOf(configuration, environment);
  return {
    host,
    dataDir,
    holdsLock: true,
    bindAddress: configuration.bindAddress,
    ...(advertisedAddress == null ? {} : { advertisedAddress }),
    clusterName: configuration.clusterName,
    ...(discovery === null ? {} : { discovery }),
    record: configuration.records,
    joins: configuration.joins,
    ...configuration.features,
    clockErrorMs: configuration.maxClockErrorMs,
    heartbeatIntervalMs: configuration.heartbeatIntervalMs,
    suspectThreshold: configuration.suspectThreshold,
    patience: { attemptMs: protocol.timeoutMs, retries: protocol.retries },
  };
}

/** @throws HS-1007 for Kubernetes discovery outside a pod. */
function sourceOf({ discovery }: NodeConfiguration, environment: Environment['env']): DiscoverySource | null {
  if (discovery?.kind !== 'kubernetes') return discovery;
  const api = podApi(environment);
  if (api !== null) return { ...discovery, port: 'peers', api };
  throw new HyperSyncError(
    codes.invalidConfiguration,
    'Kubernetes discovery is configured, but the node is not running in a pod: KUBERNETES_SERVICE_HOST is not set.',
    {
      hint: 'Outside Kubernetes, set discovery to dns:name:port or srv:name, or give the address of each member in peers.',
    },
  );
}

async function announce(
  context: Context,
  node: Node,
  configuration: NodeConfiguration,
  services: Readonly<Record<'api' | 'clients' | 'etcd', { readonly address: string } | null>>,
): Promise<void> {
  const { bindAddress: peers, clusterName: cluster } = configuration;
  const api = services.api?.address ?? null;
  const clients = services.clients?.address ?? null;
  const etcd = services.etcd?.address ?? null;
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
