/**
 * @file The names of node settings. It has no imports, so that the CLI can define its flags before loading anything
 * else.
 */

/**
 * A configuration key that also has a flag and an environment variable, such as `--tls-cert` and `CONSENSUS_TLS_CERT`.
 */
export interface NodeSetting {
  readonly name: string;
  /** The key's path from the root of the configuration file. */
  readonly path: readonly string[];
  /**
   * How to parse the value. A `list` is separated by commas. So is `members`, whose items are `host:port`,
   * `id=host:port` or `id`.
   */
  readonly kind: 'text' | 'number' | 'switch' | 'list' | 'members';
}

const setting = (name: string, path: string, kind: NodeSetting['kind'] = 'text'): NodeSetting => ({
  name,
  path: ['consensus', ...path.split('.')],
  kind,
});

/** Every node setting that has a flag and an environment variable. */
export const NODE_SETTINGS: readonly NodeSetting[] = [
  setting('node-id', 'node_id'),
  setting('cluster-name', 'cluster_name'),
  setting('bind-address', 'bind_address'),
  setting('client-address', 'client_address'),
  setting('api-address', 'api_address'),
  setting('etcd-address', 'etcd_address'),
  setting('etcd-advertised-address', 'etcd_advertised_address'),
  setting('etcd-max-connections', 'etcd.max_connections', 'number'),
  setting('etcd-max-concurrent-streams', 'etcd.max_concurrent_streams', 'number'),
  setting('etcd-max-client-requests', 'etcd.max_client_requests', 'number'),
  setting('etcd-max-client-watches', 'etcd.max_client_watches', 'number'),
  setting('etcd-progress-notify-interval', 'etcd.progress_notify_interval'),
  setting('etcd-keepalive-interval', 'etcd.keepalive_interval'),
  setting('etcd-keepalive-timeout', 'etcd.keepalive_timeout'),
  setting('etcd-response-memory', 'etcd.response_memory'),
  setting('data-dir', 'data_dir'),
  setting('peers', 'peers', 'members'),
  setting('discovery', 'discovery'),
  setting('log-level', 'log_level'),
  setting('traces-endpoint', 'traces_endpoint'),
  setting('record', 'record', 'switch'),
  setting('join', 'join', 'switch'),
  setting('rejoin', 'rejoin', 'switch'),
  setting('refound', 'refound', 'switch'),
  setting('cluster-file', 'cluster_file'),
  setting('feature-version', 'feature_version', 'number'),
  setting('state-quota', 'state.quota'),
  setting('state-history', 'state.history', 'number'),
  setting('state-request-size', 'state.request_size'),
  setting('state-txn-operations', 'state.txn_operations', 'number'),
  setting('protocol-type', 'protocol.type'),
  setting('protocol-timeout', 'protocol.timeout'),
  setting('protocol-retries', 'protocol.retries', 'number'),
  setting('tls-enabled', 'security.tls_enabled', 'switch'),
  setting('tls-cert', 'security.cert_file'),
  setting('tls-key', 'security.key_file'),
  setting('tls-ca', 'security.ca_file'),
  setting('api-tokens', 'security.api_tokens_file'),
  setting('open-api', 'security.open_api', 'switch'),
  setting('access-policy', 'security.access_policy_file'),
  setting('explicit-policy', 'security.explicit_policy', 'switch'),
  setting('recovery-admin', 'security.recovery_admin'),
  setting('signing-key', 'security.signing_key_file'),
  setting('audit-retention-days', 'audit.retention_days', 'number'),
  setting('audit-when-full', 'audit.when_full'),
  setting('audit-record-reads', 'audit.record_reads', 'list'),
  setting('audit-record-writes', 'audit.record_writes', 'list'),
  setting('audit-checkpoint-key', 'audit.checkpoint_key_file'),
  setting('audit-checkpoint-dir', 'audit.checkpoint_dir'),
  setting('audit-checkpoint-interval', 'audit.checkpoint_interval'),
  setting('personal-data', 'personal_data.enabled', 'switch'),
  setting('personal-data-key-dir', 'personal_data.key_dir'),
  setting('multisig-key', 'multi_signatures.key_file'),
  setting('multisig-members', 'multi_signatures.members_file'),
  setting('governance', 'governance.enabled', 'switch'),
  setting('governance-minimum-stake', 'governance.minimum_stake', 'number'),
  setting('governance-slash-percent', 'governance.slash_percent', 'number'),
  setting('governance-epoch-seconds', 'governance.epoch_seconds', 'number'),
  setting('failure-detector', 'fault_tolerance.failure_detector'),
  setting('suspect-threshold', 'fault_tolerance.suspect_threshold', 'number'),
  setting('heartbeat-interval', 'fault_tolerance.heartbeat_interval'),
  setting('max-clock-error', 'fault_tolerance.max_clock_error'),
];
