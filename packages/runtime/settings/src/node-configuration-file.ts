import type { Config } from './mechanism-settings.ts';

export type LogLevel = 'debug' | 'info' | 'warn' | 'error';

/** What a node does when it cannot write its audit log. */
export type AuditFullAction = 'continue' | 'refuse-writes' | 'refuse-all';

/** The validated configuration file, with schema defaults applied. Durations are strings such as `5s`. */
export interface NodeConfigurationFile {
  readonly consensus: {
    readonly node_id: string;
    readonly cluster_name: string;
    readonly bind_address: string;
    readonly client_address?: string;
    readonly api_address?: string;
    readonly etcd_address?: string;
    readonly etcd_advertised_address?: string;
    readonly etcd?: {
      readonly max_connections?: number;
      readonly max_concurrent_streams?: number;
      readonly max_client_requests?: number;
      readonly max_client_watches?: number;
      readonly progress_notify_interval?: string;
      readonly keepalive_interval?: string;
      readonly keepalive_timeout?: string;
      readonly response_memory?: string | number;
    };
    readonly data_dir?: string;
    readonly log_level: LogLevel;
    readonly traces_endpoint?: string;
    readonly record: boolean;
    readonly join: boolean;
    readonly rejoin?: boolean;
    readonly refound?: boolean;
    readonly cluster_file?: string;
    readonly feature_version?: number;
    readonly state?: {
      readonly quota?: string | number;
      readonly history?: number;
      readonly request_size?: string | number;
      readonly txn_operations?: number;
    };
    readonly personal_data?: { readonly enabled?: boolean; readonly key_dir?: string };
    readonly governance?: {
      readonly enabled?: boolean;
      readonly minimum_stake?: number;
      readonly slash_percent?: number;
      readonly epoch_seconds?: number;
    };
    readonly audit?: {
      readonly retention_days?: number;
      readonly when_full?: AuditFullAction;
      readonly record_reads?: readonly string[];
      readonly record_writes?: readonly string[];
      readonly checkpoint_key_file?: string;
      readonly checkpoint_dir?: string;
      readonly checkpoint_interval?: string;
    };
    readonly multi_signatures?: { readonly key_file: string; readonly members_file: string };
    readonly discovery?: string;
    readonly peers: readonly {
      readonly address?: string;
      readonly id?: string;
      readonly weight: number;
      readonly public_key?: string;
    }[];
    readonly protocol: {
      readonly type?: string;
      readonly timeout: string;
      readonly retries: number;
      readonly config: Config;
    };
    readonly security: {
      readonly tls_enabled: boolean;
      readonly cert_file?: string;
      readonly key_file?: string;
      readonly ca_file?: string;
      readonly api_tokens_file?: string;
      readonly open_api?: boolean;
      readonly access_policy_file?: string;
      readonly explicit_policy?: boolean;
      readonly recovery_admin?: string;
      readonly signing_key_file?: string;
    };
    readonly fault_tolerance: {
      readonly failure_detector: 'phi_accrual';
      readonly suspect_threshold: number;
      readonly heartbeat_interval: string;
      readonly max_clock_error: string;
    };
  };
}
