import { isIP } from 'node:net';
import type { HyperSyncError } from '@hypersync/base';
import type { Config } from './documents.ts';
import { nearestOf } from './explain-problem.ts';
import { NodeSettings, type NodeSettingSources } from './node-settings.ts';
import { configurationProblems, type Rules } from './rules.ts';

type LogLevel = 'debug' | 'info' | 'warn' | 'error';

/** The file as its schema accepted it, with the schema's defaults. Durations are texts such as `5s`. */
export interface NodeConfigurationFile {
  readonly consensus: {
    readonly node_id: string;
    readonly cluster_name: string;
    readonly bind_address: string;
    readonly client_address?: string;
    readonly api_address?: string;
    readonly data_dir?: string;
    readonly log_level: LogLevel;
    readonly traces_endpoint?: string;
    readonly record: boolean;
    readonly join: boolean;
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

/** What a node is started with. Paths are absolute, times in milliseconds; null is what was not configured. */
export interface NodeConfiguration {
  readonly nodeId: string;
  readonly clusterName: string;
  readonly bindAddress: string;
  readonly clientAddress: string | null;
  readonly apiAddress: string | null;
  readonly dataDir: string | null;
  readonly logLevel: LogLevel;
  readonly tracesEndpoint: string | null;
  readonly records: boolean;
  readonly joins: boolean;
  readonly weight: number;
  /** The key that the list of members states for this node. */
  readonly publicKey: string | null;
  /** The other members. */
  readonly peers: readonly PeerConfiguration[];
  readonly discovery: DiscoveryConfiguration | null;
  readonly protocol: {
    /** Null: whoever selects one decides. */
    readonly type: string | null;
    readonly timeoutMs: number;
    readonly retries: number;
    /** Only what differs from the defaults. */
    readonly config: Config;
  };
  /** Files with PEM texts; null where members talk in plain text. */
  readonly tls: { readonly certificate: string; readonly key: string; readonly ca: string } | null;
  readonly signingKey: string | null;
  readonly apiTokens: string | null;
  readonly suspectThreshold: number;
  readonly heartbeatIntervalMs: number;
  readonly maxClockErrorMs: number;
}

/** Where the addresses of members are looked up. */
export type DiscoveryConfiguration =
  | { readonly kind: 'dns'; readonly name: string; readonly port: number }
  | { readonly kind: 'srv'; readonly name: string }
  | { readonly kind: 'kubernetes'; readonly service: string };

export interface PeerConfiguration {
  readonly id: string;
  /** `host:port`; null where only `discovery` finds it. */
  readonly address: string | null;
  readonly weight: number;
  readonly publicKey: string | null;
}

/** What `protocol` may choose from. */
export interface MechanismOffer {
  /** Id to default configuration. */
  readonly mechanisms: ReadonlyMap<string, Config>;
  readonly rules: Rules;
}

/**
 * The configuration of a node from flags, environment and file, in this order of precedence. Throws HS-1007 (for a flag
 * HS-1002) for the first thing that is wrong, with file, line and column and what to do; HS-1104 for what is no YAML.
 */
export function readNodeConfiguration(sources: NodeSettingSources, offer: MechanismOffer): NodeConfiguration {
  const settings = new NodeSettings(sources);
  const { consensus } = settings.document;
  const { node_id: nodeId, protocol, security, fault_tolerance: faults } = consensus;
  checkProtocol(settings, offer);
  const members = membersOf(settings);
  const own = members.find(({ id }) => id === nodeId);
  const file = (key: FileKey): string | null => {
    const path = security[key];
    return path === undefined ? null : settings.absolute(['consensus', 'security', key], path);
  };
  const { data_dir: dataDir } = consensus;
  return {
    nodeId,
    clusterName: consensus.cluster_name,
    bindAddress: consensus.bind_address,
    clientAddress: consensus.client_address ?? null,
    apiAddress: consensus.api_address ?? null,
    dataDir: dataDir === undefined ? null : settings.absolute(['consensus', 'data_dir'], dataDir),
    logLevel: consensus.log_level,
    tracesEndpoint: consensus.traces_endpoint ?? null,
    records: consensus.record,
    joins: consensus.join,
    weight: own?.weight ?? 1,
    publicKey: own?.publicKey ?? null,
    peers: members.filter(({ id }) => id !== nodeId),
    discovery: discoveryOf(consensus.discovery),
    protocol: {
      type: protocol.type ?? null,
      timeoutMs: milliseconds(protocol.timeout),
      retries: protocol.retries,
      config: protocol.config,
    },
    tls: security.tls_enabled ? tlsFiles(settings, file) : null,
    signingKey: file('signing_key_file'),
    apiTokens: file('api_tokens_file'),
    suspectThreshold: faults.suspect_threshold,
    heartbeatIntervalMs: milliseconds(faults.heartbeat_interval),
    maxClockErrorMs: milliseconds(faults.max_clock_error),
  };
}

type FileKey = 'signing_key_file' | 'api_tokens_file' | 'cert_file' | 'key_file' | 'ca_file';

const UNITS = { ms: 1, s: 1000, m: 60_000, h: 3_600_000 } as const;

/** Of a duration that its schema accepted: `500ms`, `1.5s`. */
function milliseconds(duration: string): number {
  const [, digits, unit] = /^([0-9.]+)(ms|s|m|h)$/.exec(duration) ?? [];
  return Math.round(Number(digits) * UNITS[unit as keyof typeof UNITS]);
}

/**
 * Who is a member is only ever stated here: found by itself, each node could found a cluster with others that it happened to see
 * first.
 */
function membersOf(settings: NodeSettings): readonly PeerConfiguration[] {
  const { peers, node_id: self, discovery } = settings.document.consensus;
  const seen = new Map<string, number>();
  return peers.map(({ address = null, id = nameIn(address), weight, public_key: publicKey = null }, i) => {
    const refusal = (message: string, fix: string): HyperSyncError =>
      settings.refusal(['consensus', 'peers', i], { path: `$.consensus.peers[${i}]`, message, fix });
    if (id === null) {
      const reason = address === null ? '.' : `, and ${address} has no host name to take it from.`;
      throw refusal(`lacks the key "id"${reason}`, 'Add "id": the node_id of that member.');
    }
    if (address === null && discovery === undefined && id !== self)
      throw refusal(
        'lacks the key "address", and there is no "discovery" that could find it.',
        'Add "address": host:port where this node reaches that member.',
      );
    const before = seen.get(id);
    if (before !== undefined)
      throw refusal(
        `is ${id}, and so is peers[${before}].`,
        'Give each member an "id" of its own, its node_id; without one it is the first label of the host name.',
      );
    seen.set(id, i);
    return { id, address, weight, publicKey };
  });
}

/** Of a text that its schema accepted. */
function discoveryOf(text: string | undefined): DiscoveryConfiguration | null {
  if (text === undefined) return null;
  const [kind, name = '', port] = text.split(':');
  if (kind === 'dns') return { kind, name, port: Number(port) };
  return kind === 'srv' ? { kind, name } : { kind: 'kubernetes', service: name };
}

/** `node-2.cluster.local:7000` is `node-2`; an IP address names nobody. */
function nameIn(address: string | null): string | null {
  if (address === null) return null;
  const host = address.slice(0, address.lastIndexOf(':')).toLowerCase();
  const [label = ''] = host.split('.');
  return isIP(host) === 0 && /^[a-z0-9_-]{1,64}$/.test(label) ? label : null;
}

function tlsFiles(
  settings: NodeSettings,
  file: (key: FileKey) => string | null,
): NonNullable<NodeConfiguration['tls']> {
  const need = (key: 'cert_file' | 'key_file' | 'ca_file'): string => {
    const path = file(key);
    if (path !== null) return path;
    throw settings.refusal(['consensus', 'security'], {
      message: `lacks the key "${key}", which mutual TLS needs.`,
      fix: 'hypersync certs makes certificates and a configuration for every node. On one machine, tls_enabled: false does without.',
    });
  };
  return { certificate: need('cert_file'), key: need('key_file'), ca: need('ca_file') };
}

/** What the plugin itself checks comes on top; this has line and column. */
function checkProtocol(settings: NodeSettings, { mechanisms, rules }: MechanismOffer): void {
  const { type, config } = settings.document.consensus.protocol;
  if (type === undefined) return;
  const path = ['consensus', 'protocol'];
  const defaults = mechanisms.get(type);
  if (defaults === undefined) {
    const message = `is "${type}"${suggestion(type, [...mechanisms.keys()])}`;
    const fix = 'Choose one of these; hypersync recommend helps. hyper-install --tier T installs others.';
    throw settings.refusal([...path, 'type'], { message, fix });
  }
  for (const [key, value] of Object.entries(config)) {
    const standard = Object.hasOwn(defaults, key) ? defaults[key] : undefined;
    if (typeof standard === typeof value) continue;
    const message =
      standard === undefined
        ? `is no key of ${type}${suggestion(key, Object.keys(defaults))}`
        : `is ${JSON.stringify(value)}; allowed is a ${typeof standard}, by default ${JSON.stringify(standard)}.`;
    const fix = `hypersync info ${type} shows every key with its default.`;
    throw settings.refusal([...path, 'config', key], { message, fix });
  }
  const [problem] = configurationProblems(rules, type, { ...defaults, ...config });
  if (problem === undefined) return;
  const fix = `Correct ${problem.key}, or leave it out.`;
  throw settings.refusal([...path, 'config', problem.key], { message: `${problem.message}.`, fix });
}

function suggestion(word: string, known: readonly string[]): string {
  const nearest = nearestOf(word, known);
  return `${nearest === null ? '.' : `; did you mean "${nearest}"?`} There is: ${known.join(', ')}.`;
}
