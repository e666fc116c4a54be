/**
 * @file The names of federation settings. It has no imports, so that the CLI can define its flags before loading
 * anything else.
 */

/** A key of `bridge.runtime.yaml` with its flag and environment variable. */
export interface FederationSetting {
  /** The flag, without its dashes. */
  readonly name: string;
  readonly variable: string;
  /** The key's path below `consensus`, with dots. */
  readonly key: string;
  readonly kind: 'text' | 'file' | 'url' | 'number' | 'seconds' | 'switch';
  /** The flag's line in the help. */
  readonly summary: string;
}

type Row = readonly [name: string, variable: string, key: string, kind: FederationSetting['kind'], summary: string];

const settings = (...rows: readonly Row[]): readonly FederationSetting[] =>
  rows.map(([name, variable, key, kind, summary]) => ({ name, variable, key, kind, summary }));

const SEAL_FILE: Row = ['seal-file', 'DOMINION_SEAL_FILE', 'seal_file', 'file', 'file with one seal on each line'];
const LOG_LEVEL: Row = ['log-level', 'BRH_LOG_LEVEL', 'log_level', 'text', 'debug, info, warn or error'];

/** The settings of the commands that query a forge or a cluster. */
export const QUERY_SETTINGS = settings(
  ['env', 'BRH_ENV', 'environment', 'text', 'name of the environment'],
  ['forge', 'FORGE_DOMINION_ROOT', 'forge.url', 'url', 'dominion://, https:// or http:// address of the forge'],
  ['forge-ca', 'BRH_FORGE_CA', 'forge.ca', 'file', 'additional CA certificates (PEM)'],
  ['forge-timeout', 'BRH_FORGE_TIMEOUT', 'forge.timeout', 'seconds', 'timeout of a request'],
  SEAL_FILE,
  ['clients', 'BRH_CLUSTER_CLIENTS', 'cluster.clients', 'text', 'comma-separated host:port of client services'],
  ['node-config', 'BRH_CLUSTER_CONFIG', 'cluster.node_config', 'file', 'configuration of a local node of the cluster'],
  ['token-file', 'BRH_CLUSTER_TOKEN_FILE', 'cluster.token_file', 'file', 'bearer token for the cluster'],
  ['ca', 'BRH_CLUSTER_CA', 'cluster.ca', 'file', 'CA certificate of the cluster (PEM)'],
  ['cert', 'BRH_CLUSTER_CERT', 'cluster.cert', 'file', 'client certificate for the cluster (PEM)'],
  ['key', 'BRH_CLUSTER_KEY', 'cluster.key', 'file', 'private key of the client certificate (PEM)'],
);

/** The settings of a federation agent. */
// oxfmt-ignore
export const AGENT_SETTINGS = [
  ...settings(['node-id', 'BRH_NODE_ID', 'node_id', 'text', 'name of this agent, unique in its environment']),
  ...QUERY_SETTINGS,
  ...settings(
    ['election-method', 'BRH_ELECTION_METHOD', 'election_method', 'text', 'highest-epoch or consensus-lease'],
    ['self-election', 'BRH_SELF_ELECTION', 'self_election', 'switch', 'whether to lead without the forge, even beside another leader'],
    ['consensus-enabled', 'BRH_CONSENSUS_ENABLED', 'enabled', 'switch', 'whether to stand for election'],
    ['consensus-interval', 'BRH_CONSENSUS_INTERVAL', 'interval', 'seconds', 'time between elections'],
    ['heartbeat-enabled', 'BRH_HEARTBEAT_ENABLED', 'heartbeat.enabled', 'switch', 'whether to send heartbeats'],
    ['heartbeat-interval', 'BRH_HEARTBEAT_INTERVAL', 'heartbeat.interval', 'seconds', 'time between heartbeats'],
    ['leader-poll-interval', 'BRH_LEADER_POLL_INTERVAL', 'leader_poll_interval', 'seconds', 'time between leader polls'],
    ['stale-threshold', 'BRH_STALE_THRESHOLD', 'stale_threshold', 'seconds', 'silence after which an agent is stale'],
    ['lease-ttl', 'BRH_LEASE_TTL', 'lease_ttl', 'seconds', 'how long a lease outlives its leader'],
    ['takeover-delay', 'BRH_TAKEOVER_DELAY', 'takeover_delay', 'seconds', 'how long a better candidate waits'],
    ['priority', 'BRH_PRIORITY', 'priority', 'number', 'weight of this agent; the higher one wins'],
    ['preferred-leader', 'BRH_PREFERRED_LEADER', 'preferred_leader', 'text', 'agent that wins whenever it is active'],
    ['epoch', 'BRH_EPOCH', 'epoch', 'number', 'epoch to use instead of the start time'],
    ['listen', 'BRH_LISTEN', 'api.listen', 'text', 'host:port to serve on'],
    ['advertise', 'BRH_ADVERTISE', 'api.advertise', 'url', 'URL at which other hosts reach this agent'],
    ['tls-cert', 'BRH_TLS_CERT', 'api.tls_cert', 'file', 'certificate chain with which to serve HTTPS (PEM)'],
    ['tls-key', 'BRH_TLS_KEY', 'api.tls_key', 'file', 'private key of that certificate (PEM)'],
    ['deploy-token-file', 'BRH_DEPLOY_TOKEN_FILE', 'api.deploy_token_file', 'file', 'bearer tokens for POST /deploy'],
    ['handover-enabled', 'BRH_HANDOVER_ENABLED', 'handover.enabled', 'switch', 'whether to use the container engine'],
    ['on-demotion', 'BRH_HANDOVER_ON_DEMOTION', 'handover.on_demotion', 'text', 'drain or release the containers'],
    ['drain-delay', 'BRH_HANDOVER_DRAIN_DELAY', 'handover.drain_delay', 'seconds', 'wait before a drain stops them'],
    ['stop-timeout', 'BRH_HANDOVER_STOP_TIMEOUT', 'handover.stop_timeout', 'seconds', 'time from SIGTERM to SIGKILL'],
    ['startup-wait', 'BRH_HANDOVER_STARTUP_WAIT', 'handover.startup_wait', 'seconds', 'how long a new one must stay up'],
    ['check-interval', 'BRH_HANDOVER_CHECK_INTERVAL', 'handover.check_interval', 'seconds', 'time between engine checks'],
    ['network', 'BRH_HANDOVER_NETWORK', 'handover.network', 'text', 'default network of deployed containers'],
    ['allowed-host-paths', 'BRH_HANDOVER_ALLOWED_HOST_PATHS', 'handover.allowed_host_paths', 'text', 'host paths that a deploy may mount'],
    ['allowed-volumes', 'BRH_HANDOVER_ALLOWED_VOLUMES', 'handover.allowed_volumes', 'text', 'patterns of the volumes that a deploy may name'],
    ['allowed-labels', 'BRH_HANDOVER_ALLOWED_LABELS', 'handover.allowed_labels', 'text', 'patterns of the labels that a deploy may set'],
    ['max-memory', 'BRH_HANDOVER_MAX_MEMORY', 'handover.max_memory', 'text', 'most memory of a container, such as 2GiB'],
    ['max-cpus', 'BRH_HANDOVER_MAX_CPUS', 'handover.max_cpus', 'number', 'most CPUs of a container'],
    ['max-pids', 'BRH_HANDOVER_MAX_PIDS', 'handover.max_pids', 'number', 'most processes of a container'],
    LOG_LEVEL,
  ),
];

/** The settings of the forge. */
export const FORGE_SETTINGS = settings(
  ['listen', 'FORGE_LISTEN', 'forge.listen', 'text', 'host:port to serve on'],
  ['data-dir', 'FORGE_DATA_DIR', 'forge.data_dir', 'file', 'directory for the history, the terms and the lease key'],
  SEAL_FILE,
  ['tls-cert', 'FORGE_TLS_CERT', 'forge.tls_cert', 'file', 'certificate chain with which to serve HTTPS (PEM)'],
  ['tls-key', 'FORGE_TLS_KEY', 'forge.tls_key', 'file', 'private key of that certificate (PEM)'],
  ['public-status', 'FORGE_PUBLIC_STATUS', 'forge.public_status', 'switch', 'whether anyone may read the status'],
  ['ledger-url', 'FORGE_LEDGER_URL', 'ledger.url', 'url', 'URL to which the history is forwarded'],
  ['ledger-forward', 'FORGE_LEDGER_FORWARD', 'ledger_forward', 'switch', 'whether to forward it'],
  ['ledger-token-file', 'FORGE_LEDGER_TOKEN_FILE', 'ledger.token_file', 'file', 'bearer token for the ledger'],
  ['ledger-ca', 'FORGE_LEDGER_CA', 'ledger.ca', 'file', 'additional CA certificates for the ledger (PEM)'],
  LOG_LEVEL,
);
