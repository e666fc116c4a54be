import { join } from 'node:path';
import { openApi, type Api, type Selection } from '@hypersync/api';
import type { ErrorCode } from '@hypersync/base';
import type { EtcdApi } from '@hypersync/etcd-api';
import { clientHandler, reportRefusals, type AuditLog, type Host, type Log, type Node } from '@hypersync/host';
import type { NodeConfiguration } from '@hypersync/settings';
import { openClientService, type ClientService, type Refusal } from '@hypersync/network';
import type { DecisionPoint } from '@hypersync/access';
import { catalogOfHost } from '../../../cli/src/catalog.ts';
import type { AccessReloader } from './standalone/access-reloader.ts';
import { isApiGuarded, rosterOf } from './configuration/check-start.ts';
import type { Context } from '../../../cli/src/context.ts';

/** The certificates and tokens in force. They change when their files do. */
type CurrentAccess = Pick<AccessReloader, 'credentials' | 'tokens'>;

export interface ApiDeps {
  readonly host: Host;
  readonly current: CurrentAccess;
  readonly policy: DecisionPoint;
  readonly audit: AuditLog;
  readonly log: Log;
  /** Absent if a mechanism is already chosen. */
  readonly select?: (selection: Selection) => Promise<void>;
}

/**
 * Opens the REST API; null if none is configured. If the node has TLS, the API serves the node's certificate and
 * accepts client certificates. An open API also serves plain HTTP.
 */
export async function startApi(
  { environment }: Context,
  configuration: NodeConfiguration,
  { host, current, policy, audit, log, select }: ApiDeps,
): Promise<Api | null> {
  const { apiAddress } = configuration;
  if (apiAddress === null) return null;
  const { credentials } = current;
  const tokens = isApiGuarded(configuration) ? (current.tokens ?? []) : null;
  let node: Node | null = null;
  const api = await openApi({
    host,
    catalog: catalogOfHost(environment.catalog(), host),
    node: null,
    listen: apiAddress,
    tokens,
    policy,
    roster: () => rosterOf(configuration, node?.peers ?? configuration.peers),
    ...(credentials !== null && (tokens === null ? { optionalTls: credentials } : { tls: credentials })),
    ...(select === undefined ? {} : { select }),
    audit,
    certificates: (): Record<string, string> =>
      current.credentials === null ? {} : { peers: current.credentials.certificate },
    logger: log,
  });
  return {
    ...api,
    attach(started) {
      node = started;
      api.attach(started);
    },
  };
}

interface ClientDeps extends Pick<ApiDeps, 'audit' | 'policy'> {
  /** Returns null while personal data is off. */
  readonly personalData: Parameters<typeof clientHandler>[2];
}

/**
 * Opens the client service; null if none is configured. It accepts the same tokens as the REST API, and the
 * certificates of members and of clients with a role.
 */
export async function serveClients(
  node: Node,
  configuration: NodeConfiguration,
  { credentials, tokens }: CurrentAccess,
  { audit, policy, personalData }: ClientDeps,
): Promise<ClientService | null> {
  const { clientAddress: listen } = configuration;
  if (listen === null) return null;
  return openClientService({
    listen,
    tokens,
    roster: () => rosterOf(configuration, node.peers),
    policy,
    handler: clientHandler(node, audit, personalData),
    ...(credentials === null ? { insecure: true } : { credentials }),
  });
}

interface EtcdDeps extends Pick<ApiDeps, 'current' | 'audit' | 'policy' | 'log'> {
  /** The REST API, which exports the metrics. */
  readonly api: Api | null;
  readonly dataDir: string;
}

/** Opens the etcd v3 API; null if it is not configured. It accepts the same clients as the client service. */
export async function serveEtcd(
  node: Node,
  configuration: NodeConfiguration,
  { current: { credentials, tokens }, audit, policy, api, dataDir, log }: EtcdDeps,
): Promise<EtcdApi | null> {
  const { etcdAddress: listen, etcdAdvertisedAddress, clusterName, advertisedAddress } = configuration;
  if (listen === undefined) return null;
  const { openEtcdApi } = await import('@hypersync/etcd-api');
  const etcd = await openEtcdApi({
    ...configuration.etcd,
    node,
    listen,
    clusterName,
    tokens,
    roster: () => rosterOf(configuration, node.peers),
    policy,
    audit,
    spoolDirectory: configuration.dataDir,
    membersFile: join(dataDir, 'etcd-members'),
    ...(etcdAdvertisedAddress === undefined ? {} : { advertisedAddress: etcdAdvertisedAddress }),
    ...(advertisedAddress == null ? {} : { peerAddress: advertisedAddress }),
    ...(credentials === null ? { insecure: true } : { credentials }),
  });
  api?.attachMetrics?.(() => etcd.metrics());
  const { address, maxConnections } = etcd;
  log.info({ event: 'etcd.listening', address, maxConnections }, `The etcd API is listening on ${address}.`);
  if (!etcd.isAdvertisedHostCertified)
    log.warn(
      { event: 'etcd.uncertified', address: etcd.advertisedAddress },
      `The node's certificate does not name the host in ${etcd.advertisedAddress}, so etcd clients that follow the member list will reject it. Set consensus.etcd_advertised_address to a host that it names.`,
    );
  const unsupported = etcd.unsupported();
  if (unsupported !== null) log.warn({ event: 'etcd.unsupported', code: unsupported.code }, unsupported.message);
  return etcd;
}

/** A listener that counts rejections; null if the listener is not configured. */
type RefusalSource = { refusals(): ReadonlyMap<ErrorCode, Refusal> } | null;

/** Reports each listener's rejections to the log and the audit log. Returns a function that stops reporting. */
export function logRefusals(
  listeners: Readonly<Record<string, RefusalSource>>,
  { audit, log }: Pick<ApiDeps, 'audit' | 'log'>,
): () => void {
  const counts = Object.entries(listeners).map(([name, one]) => [name, () => one?.refusals() ?? new Map()] as const);
  return reportRefusals(Object.fromEntries(counts), ({ id: event, text, facts }) => {
    log.warn({ event, ...facts }, text);
    audit.note({ by: 'node', event, facts });
  });
}
