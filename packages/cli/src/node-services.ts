import { openApi, type Api, type Selection } from '@hypersync/api';
import { errorFrom, type ErrorCode } from '@hypersync/base';
import {
  clientHandler,
  reportRefusals,
  type AuditLog,
  type Host,
  type Log,
  type NewNode,
  type Node,
} from '@hypersync/host';
import type { NodeConfiguration } from '@hypersync/manifest';
import { openClientService, type ClientService, type Credentials, type Refusal } from '@hypersync/network';
import { isApiGuarded, readTokens } from './check-start.ts';
import { readCredentials } from './configuration.ts';
import type { Context } from './context.ts';

/** What the node shows to others: read when it starts, and again at every SIGHUP. */
export interface Shown {
  /** Null for plain text. */
  credentials: Credentials | null;
}

export interface ApiParts {
  readonly host: Host;
  readonly shown: Shown;
  readonly audit: AuditLog;
  readonly log: Log;
  /** Absent where the configuration has chosen. */
  readonly select?: (selection: Selection) => Promise<void>;
}

/** Null where none is configured. Where it is guarded it speaks TLS, with the certificate of the node, and takes those of clients. */
export async function startApi(
  { environment }: Context,
  configuration: NodeConfiguration,
  { host, shown, audit, log, select }: ApiParts,
): Promise<Api | null> {
  const { apiAddress } = configuration;
  if (apiAddress === null) return null;
  const { credentials } = shown;
  const tokens = isApiGuarded(configuration) ? (readTokens(configuration) ?? []) : null;
  return openApi({
    host,
    catalog: environment.catalog(),
    node: null,
    listen: apiAddress,
    tokens,
    ...(tokens === null || credentials === null ? {} : { tls: credentials }),
    ...(select === undefined ? {} : { select }),
    audit,
    certificates: (): Record<string, string> =>
      shown.credentials === null ? {} : { peers: shown.credentials.certificate },
    logger: log,
  });
}

/**
 * On a listener of its own. Lets in the tokens that the REST API knows, and any certificate of the cluster's authority, as what its
 * role says.
 */
export async function serveClients(
  node: Node,
  configuration: NodeConfiguration,
  audit: AuditLog,
): Promise<ClientService | null> {
  const { clientAddress: listen } = configuration;
  if (listen === null) return null;
  const credentials = readCredentials(configuration);
  return openClientService({
    listen,
    tokens: readTokens(configuration),
    handler: clientHandler(node, audit),
    ...(credentials === null ? { insecure: true } : { credentials }),
  });
}

/** Whoever counts those that it refused; null where there is no such listener. */
type Refusing = { refusals(): ReadonlyMap<ErrorCode, Refusal> } | null;

/** By the names of the listeners, in the log and in the audit log. Returns what ends that. */
export function tellRefusals(
  listeners: Readonly<Record<string, Refusing>>,
  { audit, log }: Pick<ApiParts, 'audit' | 'log'>,
): () => void {
  const counts = Object.entries(listeners).map(([name, one]) => [name, () => one?.refusals() ?? new Map()] as const);
  return reportRefusals(Object.fromEntries(counts), ({ id: event, text, facts }) => {
    log.warn({ event, ...facts }, text);
    audit.note({ by: 'node', event, facts });
  });
}

export interface Reloadable {
  readonly shown: Shown;
  readonly node: NewNode;
  readonly clients: ClientService | null;
  readonly api: Api | null;
  readonly audit: AuditLog;
}

/** Certificates for connections from now on, and who may use the node. Where one of them is bad, all stay as they were. */
export function reloadAccess(
  log: Log,
  configuration: NodeConfiguration,
  { shown, node, clients, api, audit }: Reloadable,
): void {
  try {
    const [credentials, tokens] = [readCredentials(configuration), readTokens(configuration)];
    if (credentials !== null) {
      node.reload(credentials);
      clients?.reload(credentials);
      if (isApiGuarded(configuration)) api?.reload(credentials);
      shown.credentials = credentials;
    }
    if (tokens !== null) for (const service of [clients, api]) service?.changeTokens(tokens);
    const access = (tokens ?? []).map(({ name, role }) => `${role} ${name}`);
    audit.note({ by: 'local', event: 'access.read', facts: { access } });
    log.info({ event: 'access.read' }, 'Certificates and tokens were read again');
  } catch (thrown) {
    const { code, message } = errorFrom(thrown);
    log.error({ event: 'access.refused', code }, `Certificates and tokens stay as they were. ${code}: ${message}`);
  }
}
