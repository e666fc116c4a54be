import { openApi } from '@hypersync/api';
import { clientHandler, openAuditLog, type Host, type Node } from '@hypersync/host';
import { openClientService, type ClientToken, type Credentials, type Roster } from '@hypersync/network';
import type { PersonalDataService } from '@hypersync/compliance/personal-data';
import { catalogOfHost } from '../../../../cli/src/catalog.ts';
import { offer } from '../../../../cli/src/offer.ts';
import { openEmbeddedSecurity } from './embedded-security.ts';

/** Options for {@link serveNode}. */
export interface ServeOptions {
  /** The installation from which the node was created. */
  readonly host: Host;
  /** The `host:port` of the client port. Port 0 picks a free port. Without it, there is no client port. */
  readonly clientAddress?: string;
  /** The `host:port` of the REST API and the dashboard. Without it, they are not served. */
  readonly apiAddress?: string;
  /**
   * The credentials for TLS, normally those of the node. Every caller then needs a certificate or a token. `null`
   * disables TLS, which is allowed only on loopback.
   */
  readonly credentials: Credentials | null;
  /** The access list, from `parseTokens`. With neither this nor `credentials`, every local caller is an admin. */
  readonly tokens?: readonly ClientToken[];
  /**
   * The text of an access policy. Without it, the role of the token or certificate decides. It has no effect once the
   * cluster decides its security settings.
   */
  readonly policy?: string;
  /** Where to keep the audit log of administrative requests. `hypersync audit` expects `<data directory>/audit`. */
  readonly auditDir?: string;
  /** The result of `openPersonalData`. Without it, the listeners do not offer personal data. */
  readonly personalData?: PersonalDataService;
}

/** The listeners that {@link serveNode} has opened. */
export interface NodeServices {
  /** The bound `host:port` of the client port; null if there is none. */
  readonly clientAddress: string | null;
  /** The URL of the REST API and the dashboard; null if they are not served. */
  readonly apiUrl: string | null;
  /**
   * Replaces the TLS credentials for new connections.
   *
   * @throws HS-2202 or HS-1007 if they are unusable.
   */
  reload(credentials: Credentials): void;
  /** Replaces the access list. It needs listeners that were opened with `tokens` or `credentials`. */
  changeTokens(tokens: readonly ClientToken[]): void;
  /**
   * Replaces the access policy, also for open watches. It needs listeners that were opened with `policy`.
   *
   * @throws HS-1007 or HS-1104 if the text is invalid or the cluster decides the policy. The old policy then stays.
   */
  changePolicy(policy: string): Promise<void>;
  /** Finishes the requests in progress and closes the listeners. The node keeps running. */
  close(): Promise<void>;
}

/**
 * Serves the client port, the REST API and the dashboard for a node that has been started in this process. If it
 * throws, nothing stays open.
 *
 * @throws HS-2312 if the API would listen beyond loopback without TLS.
 * @throws HS-1007 or HS-1104 if the policy is invalid.
 * @throws The error of a listener that cannot be opened.
 */
export async function serveNode(node: Node, options: ServeOptions): Promise<NodeServices> {
  const { host, clientAddress, apiAddress, credentials, auditDir } = options;
  const tokens = options.tokens ?? (credentials === null ? null : []);
  const roster = (): Roster => ({ self: node.id, members: node.isMember ? node.epoch.members : [] });
  const opened: { close(): Promise<void> }[] = [];
  const close = async (): Promise<void> => {
    for (const service of opened.splice(0).toReversed()) await service.close();
  };
  const keep = async <T extends (typeof opened)[number]>(opening: Promise<T>): Promise<T> => {
    const service = await opening;
    opened.push(service);
    return service;
  };
  try {
    const audit = auditDir === undefined ? null : await keep(openAuditLog({ directory: auditDir, node: node.id }));
    const security = await keep(openEmbeddedSecurity(node, options.policy, audit));
    const common = { tokens, roster, policy: security.policy };
    const forClients = {
      handler: clientHandler(node, audit, () => options.personalData ?? null),
      ...(credentials ? { credentials } : PLAINTEXT),
    };
    const catalog = catalogOfHost(offer(), host);
    const forApi = { host, node, catalog, ...(credentials && { tls: credentials }), ...(audit && { audit }) };
    const clients =
      clientAddress === undefined
        ? null
        : await keep(openClientService({ listen: clientAddress, ...common, ...forClients }));
    const api = apiAddress === undefined ? null : await keep(openApi({ listen: apiAddress, ...common, ...forApi }));
    api?.attachPersonalData?.(options.personalData ?? null);
    return {
      clientAddress: clients?.address ?? null,
      apiUrl: api?.address ?? null,
      reload: (next) => {
        for (const service of [clients, api]) service?.reload(next);
      },
      changeTokens: (next) => {
        for (const service of [clients, api]) service?.changeTokens(next);
      },
      changePolicy: (next) => security.changePolicy(next),
      close,
    };
  } catch (thrown) {
    await close();
    throw thrown;
  }
}

const PLAINTEXT = { insecure: true } as const;
