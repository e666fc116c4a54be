import { isIP } from 'node:net';
import type { HyperSyncError } from '@hypersync/base';
import { type Config, canonicalSetting, canonicalSettings } from './mechanism-settings.ts';
import { nearestOf } from '@hypersync/document-parser';
import { isApiOpen, isLoopback, loopbackBeside, PORT_OFFSETS } from './node-defaults.ts';
import { boundedDuration, milliseconds } from './duration.ts';
import { etcdOf, type EtcdConfiguration } from './node-etcd.ts';
import { featuresOf, type FeatureConfiguration } from './node-features.ts';
import { NodeSettings } from './node-settings.ts';
import { refusedSettings } from './refused-settings.ts';
import type { SettingSources } from './sources.ts';
import { configurationProblems, type ConfigurationRules } from './configuration-rules.ts';
import type { LogLevel, AuditFullAction } from './node-configuration-file.ts';

/** The resolved configuration of a node. Paths are absolute, durations are in ms, and unset options are null. */
export interface NodeConfiguration {
  readonly nodeId: string;
  readonly clusterName: string;
  readonly bindAddress: string;
  readonly clientAddress: string | null;
  readonly apiAddress: string | null;
  /** Where to serve the etcd v3 API. Absent if it is off. */
  readonly etcdAddress?: string;
  /** Where etcd clients reach this node. Absent if it follows from `etcdAddress`. */
  readonly etcdAdvertisedAddress?: string;
  readonly etcd?: EtcdConfiguration;
  /** This node's address according to the member list. */
  readonly advertisedAddress?: string | null;
  readonly dataDir: string | null;
  readonly logLevel: LogLevel;
  readonly tracesEndpoint: string | null;
  readonly records: boolean;
  readonly joins: boolean;
  /** The cluster file, which is null if it is off, and whether a node without data may rejoin its cluster. */
  readonly identity?: { readonly clusterFile?: string | null; readonly rejoins?: boolean };
  /** The feature version and the settings of the built-in store with which to bootstrap, as far as they are set. */
  readonly features?: FeatureConfiguration;
  /** Present if personal data is enabled. Without `keyDir`, the keys are in the data directory. */
  readonly personalData?: { readonly keyDir: string | null };
  /** The configured directory of the data keys, which also applies if the cluster turns personal data on. */
  readonly dataKeyDir?: string;
  /** Present if epochs and checkpoints get ML-DSA-87 certificates. */
  readonly multiSignatures?: { readonly keyFile: string; readonly membersFile: string };
  readonly weight: number;
  /** This node's public key according to the member list. */
  readonly publicKey: string | null;
  /** The other members. */
  readonly peers: readonly PeerConfiguration[];
  readonly discovery: DiscoveryConfiguration | null;
  readonly protocol: {
    /** Null if the mechanism is to be selected later. */
    readonly type: string | null;
    /** Set if the configuration names no mechanism, and `type` is the default for a new cluster. */
    readonly isDefault?: true;
    readonly timeoutMs: number;
    readonly retries: number;
    /** Only the keys that override the defaults. */
    readonly config: Config;
  };
  /** Paths of the PEM files, or null if TLS is disabled. */
  readonly tls: { readonly certificate: string; readonly key: string; readonly ca: string } | null;
  readonly signingKey: string | null;
  readonly apiTokens: string | null;
  /** Whether the REST API serves callers without credentials. */
  readonly isApiOpen: boolean;
  /** The path of the access policy, if there is one. */
  readonly accessPolicy?: string;
  /** The client that may change the policy through this node, whatever the policy says. */
  readonly recoveryAdmin?: string;
  readonly audit?: AuditConfiguration;
  readonly suspectThreshold: number;
  readonly heartbeatIntervalMs: number;
  readonly maxClockErrorMs: number;
}

/** How a node maintains its audit log. */
export interface AuditConfiguration {
  readonly retentionDays: number | null;
  readonly whenFull: AuditFullAction;
  /** The key prefixes whose reads are recorded with their client. */
  readonly reads?: readonly string[];
  /** The key prefixes whose writes are recorded with their client. */
  readonly writes?: readonly string[];
  readonly checkpoints: { readonly keyFile: string; readonly directory: string; readonly intervalMs: number } | null;
}

type ServiceKey = keyof typeof PORT_OFFSETS;

/** The source from which member addresses are discovered. */
export type DiscoveryConfiguration =
  | { readonly kind: 'dns'; readonly name: string; readonly port: number }
  | { readonly kind: 'srv'; readonly name: string }
  | { readonly kind: 'kubernetes'; readonly service: string };

/** A cluster member as listed in the node configuration. */
export interface PeerConfiguration {
  readonly id: string;
  /** `host:port`, or null if the address comes from `discovery`. */
  readonly address: string | null;
  readonly weight: number;
  readonly publicKey: string | null;
  /** Set if the member's ID must be read from its certificate. Until then, `id` is its address. */
  readonly isUnnamed?: true;
}

/** The mechanisms that `protocol` can select, and the rules for their configuration. */
export interface MechanismOffer {
  /** The default configuration of each mechanism, by ID. */
  readonly mechanisms: ReadonlyMap<string, Config>;
  readonly rules: ConfigurationRules;
  /** Returns the mechanism for a new cluster of this size whose operator names none; null if none is suitable. */
  readonly defaultFor?: (nodes: number) => string | null;
  /** Leaves the mechanism and its settings unchecked, because the node may run one that this program does not know. */
  readonly acceptsAny?: boolean;
}

/**
 * Resolves a node's configuration from flags, environment variables and the file, in that order of precedence.
 * @throws HS-1007 for the first invalid setting, with its file, line and column; HS-1002 if that setting is a flag;
 * HS-1104 for malformed YAML.
 */
export function readNodeConfiguration(sources: SettingSources, offer: MechanismOffer): NodeConfiguration {
  const settings = new NodeSettings(sources);
  const [refusal] = refusedSettings(settings, sources);
  if (refusal !== undefined) throw refusal;
  const { consensus } = settings.document;
  const { node_id: nodeId, protocol, security, fault_tolerance: faults } = consensus;
  const members = membersOf(settings);
  const peers = members.filter(({ id }) => id !== nodeId);
  // With an explicit API address, the node waits for `hypersync select` instead.
  const mayChoose = consensus.api_address === undefined || consensus.api_address === DISABLED;
  const type = protocol.type ?? (mayChoose ? (offer.defaultFor?.(peers.length + 1) ?? null) : null);
  if (type !== null && offer.acceptsAny !== true) checkProtocol(settings, type, offer);
  const own = members.find(({ id }) => id === nodeId);
  const file = (key: FileKey): string | null => {
    const path = security[key];
    return path === undefined ? null : settings.absolute(['consensus', 'security', key], path);
  };
  const { data_dir: dataDir } = consensus;
  const hasFeatures =
    consensus.feature_version !== undefined || consensus.state !== undefined || consensus.governance?.enabled === true;
  return {
    nodeId,
    clusterName: consensus.cluster_name,
    bindAddress: consensus.bind_address,
    clientAddress: serviceAddress(settings, 'client_address'),
    apiAddress: serviceAddress(settings, 'api_address'),
    ...etcdAddressOf(consensus.etcd_address),
    ...(consensus.etcd_advertised_address !== undefined && {
      etcdAdvertisedAddress: consensus.etcd_advertised_address,
    }),
    ...(consensus.etcd !== undefined && { etcd: etcdOf(settings) }),
    advertisedAddress: own?.address ?? null,
    dataDir: dataDir === undefined ? null : settings.absolute(['consensus', 'data_dir'], dataDir),
    logLevel: consensus.log_level,
    tracesEndpoint: consensus.traces_endpoint ?? null,
    records: consensus.record,
    joins: consensus.join,
    identity: identityOf(settings, sources),
    ...(hasFeatures && { features: featuresOf(settings) }),
    ...servicesOf(settings),
    weight: own?.weight ?? 1,
    publicKey: own?.publicKey ?? null,
    peers,
    discovery: discoveryOf(consensus.discovery),
    protocol: {
      type,
      ...(protocol.type === undefined && type !== null && { isDefault: true }),
      timeoutMs: milliseconds(protocol.timeout),
      retries: protocol.retries,
      config: canonicalSettings(protocol.config),
    },
    tls: security.tls_enabled ? tlsFiles(settings, file) : null,
    signingKey: file('signing_key_file'),
    apiTokens: file('api_tokens_file'),
    isApiOpen: isApiOpen(consensus),
    ...(security.access_policy_file !== undefined && { accessPolicy: file('access_policy_file')! }),
    ...(security.recovery_admin !== undefined && { recoveryAdmin: security.recovery_admin }),
    ...(consensus.audit !== undefined && { audit: auditOf(settings) }),
    suspectThreshold: faults.suspect_threshold,
    heartbeatIntervalMs: milliseconds(faults.heartbeat_interval),
    maxClockErrorMs: milliseconds(faults.max_clock_error),
  };
}

function identityOf(settings: NodeSettings, { file }: SettingSources): NonNullable<NodeConfiguration['identity']> {
  const { node_id: nodeId, cluster_file: named, rejoin } = settings.document.consensus;
  const path = named ?? (file === null ? undefined : `${nodeId}.cluster.json`);
  return {
    ...(path !== undefined && {
      clusterFile: path === DISABLED ? null : settings.absolute(['consensus', 'cluster_file'], path),
    }),
    ...(rejoin !== undefined && { rejoins: rejoin }),
  };
}

/** Returns the settings of the optional services that are enabled. */
function servicesOf(
  settings: NodeSettings,
): Pick<NodeConfiguration, 'personalData' | 'dataKeyDir' | 'multiSignatures'> {
  const { personal_data: personal, multi_signatures: signatures } = settings.document.consensus;
  const absolute = (section: string, key: string, path: string): string =>
    settings.absolute(['consensus', section, key], path);
  const keyDir = personal?.key_dir === undefined ? null : absolute('personal_data', 'key_dir', personal.key_dir);
  return {
    ...(personal?.enabled === true && { personalData: { keyDir } }),
    ...(keyDir !== null && { dataKeyDir: keyDir }),
    ...(signatures !== undefined && {
      multiSignatures: {
        keyFile: absolute('multi_signatures', 'key_file', signatures.key_file),
        membersFile: absolute('multi_signatures', 'members_file', signatures.members_file),
      },
    }),
  };
}

function auditOf(settings: NodeSettings): AuditConfiguration {
  const { audit = {} } = settings.document.consensus;
  const need = (key: 'checkpoint_key_file' | 'checkpoint_dir'): string => {
    if (audit[key] !== undefined) return settings.absolute(['consensus', 'audit', key], audit[key]);
    const fix = 'Set both checkpoint_key_file and checkpoint_dir.';
    throw settings.errorAt(['consensus', 'audit'], { message: `lacks the key "${key}", which checkpoints need.`, fix });
  };
  const { checkpoint_interval: interval = '10m' } = audit;
  const intervalMs = boundedDuration(settings, ['audit', 'checkpoint_interval'], interval, { min: '1s' });
  const signs = Object.keys(audit).some((key) => key.startsWith('checkpoint_'));
  return {
    retentionDays: audit.retention_days ?? null,
    whenFull: audit.when_full ?? 'continue',
    ...(audit.record_reads !== undefined && { reads: audit.record_reads }),
    ...(audit.record_writes !== undefined && { writes: audit.record_writes }),
    checkpoints: signs ? { keyFile: need('checkpoint_key_file'), directory: need('checkpoint_dir'), intervalMs } : null,
  };
}

/** The value of a service's address that disables the service. */
const DISABLED = 'off';

function etcdAddressOf(given = DISABLED): Pick<NodeConfiguration, 'etcdAddress'> {
  return given === DISABLED ? {} : { etcdAddress: given };
}

/** Returns the configured address of a service, or else its default on loopback. Returns null if it has none. */
function serviceAddress({ document: { consensus } }: NodeSettings, key: ServiceKey): string | null {
  const given = consensus[key];
  if (given !== undefined) return given === DISABLED ? null : given;
  const localPeers = consensus.peers.flatMap(({ address = '' }) => (isLoopback(address) ? [address] : []));
  const taken = [
    consensus.client_address ?? '',
    consensus.api_address ?? '',
    consensus.etcd_address ?? '',
    ...localPeers,
  ];
  return loopbackBeside(consensus.bind_address, PORT_OFFSETS[key], taken);
}

type FileKey = 'access_policy_file' | 'signing_key_file' | 'api_tokens_file' | 'cert_file' | 'key_file' | 'ca_file';

/**
 * Reads the member list. Membership is always explicit: if it were discovered, each node could bootstrap a separate
 * cluster with whichever peers it saw first.
 */
function membersOf(settings: NodeSettings): readonly PeerConfiguration[] {
  const { peers, node_id: self, discovery, security } = settings.document.consensus;
  const seen = new Map<string, number>();
  return peers.map(({ address = null, id: given, weight, public_key: publicKey = null }, i) => {
    const isUnnamed = given === undefined && address !== null && security.tls_enabled && namesNoNode(address);
    const id = given ?? (isUnnamed ? address : nameIn(address));
    const invalid = (message: string, fix: string): HyperSyncError =>
      settings.errorAt(['consensus', 'peers', i], { path: `$.consensus.peers[${i}]`, message, fix });
    if (id === null) {
      const reason = address === null ? '.' : `, and ${address} has no host name to derive it from.`;
      throw invalid(`lacks the key "id"${reason}`, 'Set "id" to the node_id of that member.');
    }
    if (address === null && discovery === undefined && id !== self)
      throw invalid(
        'lacks the key "address", and "discovery" is not configured.',
        'Set "address" to the host:port at which this node can reach that member.',
      );
    const before = seen.get(id);
    if (before !== undefined)
      throw invalid(
        `has the same ID as peers[${before}]: "${id}".`,
        'Set each member\'s "id" to its node_id. The default is the first label of its host name.',
      );
    seen.set(id, i);
    return { id, address, weight, publicKey, ...(isUnnamed ? { isUnnamed } : {}) };
  });
}

/** Parses a validated `discovery` setting. */
function discoveryOf(text: string | undefined): DiscoveryConfiguration | null {
  if (text === undefined) return null;
  const [kind, name = '', port] = text.split(':');
  if (kind === 'dns') return { kind, name, port: Number(port) };
  return kind === 'srv' ? { kind, name } : { kind: 'kubernetes', service: name };
}

/** Whether an address says nothing about the node behind it, as with an IP address or `localhost`. */
const namesNoNode = (address: string): boolean => nameIn(address) === null || isLoopback(address);

/** Derives a node ID from an address: `node-2.cluster.local:7000` gives `node-2`. Returns null for an IP address. */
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
    throw settings.errorAt(['consensus', 'security'], {
      message: `lacks the key "${key}", which mutual TLS requires.`,
      fix: 'Run hypersync certs to create certificates and a configuration for every node. If all nodes run on one machine, you can set tls_enabled: false instead.',
    });
  };
  return { certificate: need('cert_file'), key: need('key_file'), ca: need('ca_file') };
}

/** Checks `protocol` against the defaults and rules, reporting line and column. The plugin validates it again later. */
function checkProtocol(settings: NodeSettings, type: string, { mechanisms, rules }: MechanismOffer): void {
  const { config } = settings.document.consensus.protocol;
  const path = ['consensus', 'protocol'];
  const defaults = mechanisms.get(type);
  if (defaults === undefined) {
    const message = `is "${type}"${suggestion(type, [...mechanisms.keys()])}`;
    const fix =
      'Choose one of these, or run hypersync recommend. To get other mechanisms, run hyper-install --tier TIER on a new host, or hypersync upgrade --tier TIER in a running cluster.';
    throw settings.errorAt([...path, 'type'], { message, fix });
  }
  for (const [key, value] of Object.entries(config)) {
    const name = canonicalSetting(key);
    if (name !== key && Object.hasOwn(config, name)) {
      const message = `is the same setting as "${name}".`;
      throw settings.errorAt([...path, 'config', key], { message, fix: 'Remove one of them.' });
    }
    const standard = Object.hasOwn(defaults, name) ? defaults[name] : undefined;
    if (typeof standard === typeof value) continue;
    const message =
      standard === undefined
        ? `is not a configuration key of ${type}${suggestion(name, Object.keys(defaults))}`
        : `is ${JSON.stringify(value)}; expected a ${typeof standard} (default: ${JSON.stringify(standard)}).`;
    const fix = `Run hypersync info ${type} to see every key and its default.`;
    throw settings.errorAt([...path, 'config', key], { message, fix });
  }
  const [problem] = configurationProblems(rules, type, { ...defaults, ...canonicalSettings(config) });
  if (problem === undefined) return;
  const key = Object.keys(config).find((one) => canonicalSetting(one) === problem.key) ?? problem.key;
  const fix = `Correct ${key}, or remove it to use the default.`;
  throw settings.errorAt([...path, 'config', key], { message: `${problem.message}.`, fix });
}

function suggestion(word: string, known: readonly string[]): string {
  const nearest = nearestOf(word, known);
  return `${nearest === null ? '.' : `; did you mean "${nearest}"?`} Available: ${known.join(', ')}.`;
}
