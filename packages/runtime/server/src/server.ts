/** @file The listeners of a node: the REST API, the client port and the etcd API. */
import type { DecisionPoint } from '@hypersync/access';
import { openApi, type Api, type ApiOptions } from '@hypersync/api';
import type { ErrorCode } from '@hypersync/base';
import type { PersonalDataService } from '@hypersync/compliance/personal-data';
import type { EtcdApi, EtcdApiOptions } from '@hypersync/etcd-api';
import { clientHandler, reportRefusals, type AuditLog, type Host, type Log, type Node } from '@hypersync/host';
import type { Catalog } from '@hypersync/manifest';
import {
  openClientService,
  type ClientService,
  type ClientToken,
  type Credentials,
  type Refusal,
  type Roster,
} from '@hypersync/network';
import type { CertificateCheck, ClientMemory } from '@hypersync/network/server';

/** How a node is served. A listener that is null stays closed. */
export interface ServerConfiguration {
  readonly host: Host;
  readonly catalog: Catalog;
  /** What the clients of all listeners may use together. */
  readonly memory: ClientMemory;
  readonly api: ApiListener | null;
  readonly clients: Listener | null;
  readonly etcd: Omit<EtcdApiOptions, 'node' | keyof GrpcOptions> | null;
  /** The certificates and tokens in force. Each listener reads them when it opens. */
  readonly access: {
    readonly credentials: Credentials | null;
    readonly tokens: readonly ClientToken[] | null;
    readonly check: CertificateCheck;
  };
  readonly policy: DecisionPoint;
  readonly audit: AuditLog | null;
  /** Returns the members that a certificate can identify. */
  readonly roster: () => Roster;
}

interface Listener {
  /** The `host:port` to listen on. */
  readonly listen: string;
}

interface ApiListener extends Listener, Pick<ApiOptions, 'select' | 'certificates' | 'backups'> {
  /** Whether callers must authenticate. If they need not, the API also serves plain HTTP. */
  readonly isGuarded: boolean;
}

/** A server that answers probes. Disposing of it closes the REST API. */
export interface Server extends AsyncDisposable {
  readonly api: Api | null;
  /** Serves a node whose security settings are in force. Dispose of the result before the node stops. */
  serve(served: ServedNode): Promise<GrpcListeners>;
}

interface ServedNode {
  readonly node: Node;
  /** Returns null while personal data is off. */
  readonly personalData: () => PersonalDataService | null;
  /** The peer port, if its refusals are to be reported with the others. */
  readonly peers: RefusalSource | null;
}

interface GrpcListeners extends AsyncDisposable {
  readonly clients: ClientService | null;
  readonly etcd: EtcdApi | null;
}

interface RefusalSource {
  refusals(): ReadonlyMap<ErrorCode, Refusal>;
}

/**
 * Opens the server of a standalone or an embedded node. The REST API opens at once, so that it answers probes while the
 * node starts and stops. The other listeners open in {@link Server.serve}.
 *
 * @throws HS-2312 if the API would be unprotected beyond loopback, and HS-2313 if it cannot listen.
 */
export async function openServer(configuration: ServerConfiguration, log: Log): Promise<Server> {
  const api = await openRestApi(configuration, log);
  return {
    api,
    async serve(served) {
      const { node, peers, personalData } = served;
      api?.attach(node);
      api?.attachPersonalData?.(personalData());

      await using opened = new AsyncDisposableStack();
      const clients = await openClientPort(served, configuration);
      opened.defer(() => clients?.close());
      const etcd = await openEtcd(node, configuration, log);
      opened.defer(() => etcd?.close());
      if (etcd !== null) api?.attachMetrics?.(() => etcd.metrics());
      opened.defer(logRefusals({ peers, clients, etcd, api }, configuration.audit, log));

      const kept = opened.move();
      return { clients, etcd, [Symbol.asyncDispose]: () => kept.disposeAsync() };
    },
    async [Symbol.asyncDispose]() {
      await api?.close();
    },
  };
}

async function openRestApi(configuration: ServerConfiguration, log: Log): Promise<Api | null> {
  const { api, host, catalog, access, policy, audit, roster, memory } = configuration;
  if (api === null) return null;
  const { isGuarded, ...options } = api;
  const { credentials } = access;
  return openApi({
    ...options,
    host,
    catalog,
    node: null,
    tokens: isGuarded ? (access.tokens ?? []) : null,
    policy,
    roster,
    memory,
    check: access.check,
    logger: log,
    ...(credentials !== null && (isGuarded ? { tls: credentials } : { optionalTls: credentials })),
    ...(audit !== null && { audit }),
  });
}

async function openClientPort(
  { node, personalData }: ServedNode,
  configuration: ServerConfiguration,
): Promise<ClientService | null> {
  const { clients, audit } = configuration;
  if (clients === null) return null;
  const handler = clientHandler(node, audit, personalData);
  return openClientService({ ...grpcOptions(configuration), listen: clients.listen, handler });
}

async function openEtcd(node: Node, configuration: ServerConfiguration, log: Log): Promise<EtcdApi | null> {
  const { etcd: options, audit } = configuration;
  if (options === null) return null;
  const { openEtcdApi } = await import('@hypersync/etcd-api');
  const etcd = await openEtcdApi({ ...options, ...grpcOptions(configuration), node, audit });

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

type GrpcOptions = Pick<
  EtcdApiOptions,
  'tokens' | 'policy' | 'roster' | 'check' | 'memory' | 'credentials' | 'insecure'
>;

/** Returns the options with which the client port and the etcd API accept the same callers. */
function grpcOptions({ access, policy, roster, memory }: ServerConfiguration): GrpcOptions {
  const { credentials, tokens, check } = access;
  return { tokens, policy, roster, check, memory, ...(credentials === null ? { insecure: true } : { credentials }) };
}

/** Reports each listener's refusals to the log and the audit log. Returns a function that stops reporting. */
function logRefusals(
  listeners: Readonly<Record<string, RefusalSource | null>>,
  audit: AuditLog | null,
  log: Log,
): () => void {
  const counts = Object.entries(listeners).map(([name, one]) => [name, () => one?.refusals() ?? new Map()] as const);
  return reportRefusals(Object.fromEntries(counts), ({ id: event, text, facts }) => {
    log.warn({ event, ...facts }, text);
    audit?.note({ by: 'node', event, facts });
  });
}
