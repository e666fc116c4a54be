import type { PersonalDataService } from '@hypersync/compliance/personal-data';
import type { Host, Log } from '@hypersync/host';
import type { ClientToken, Credentials } from '@hypersync/network';

/** Options for `serveNode`. */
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
  /** A logger, such as pino's, for refused callers and unexpected errors. Without it, nothing is logged. */
  readonly log?: Log;
}

/** Those options, with what only a configuration file can say. */
export interface EmbeddedServeOptions extends ServeOptions {
  /** Whether the REST API serves callers without credentials although the node has TLS. */
  readonly isApiOpen?: boolean;
  /** The file in which `hypersync backups` records its outcome, for the metrics. */
  readonly backupStatusFile?: string;
}

/** The listeners that `serveNode` has opened. */
export interface NodeServices {
  /** The bound `host:port` of the client port; null if there is none. */
  readonly clientAddress: string | null;
  /** The URL of the REST API and the dashboard; null if they are not served. */
  readonly apiUrl: string | null;
  /**
   * Replaces the TLS credentials for new connections, and closes the connections of clients whose CA is no longer
   * trusted.
   *
   * @throws HS-2202 or HS-1007 if the credentials are unusable.
   */
  reload(credentials: Credentials): void;
  /** Replaces the access list. It needs listeners that were opened with `tokens` or `credentials`. */
  changeTokens(tokens: readonly ClientToken[]): void;
  /**
   * Replaces the access policy, also for open watches. It needs listeners that were opened with `policy`.
   *
   * @throws HS-1007, HS-1104 or HS-2629 if the text is refused or the cluster decides the policy. The old one stays.
   */
  changePolicy(policy: string): Promise<void>;
  /** Finishes the requests in progress and closes the listeners. The node keeps running. */
  close(): Promise<void>;
}
