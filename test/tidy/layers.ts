/** A workspace package, with the packages and libraries that it may import. It may import only from lower levels. */
export interface PackageRules {
  readonly path: string;
  readonly name: string;
  readonly level: number;
  readonly imports: readonly string[];
  readonly libraries: readonly string[];
  /** The package must run inside the sandbox, so it may not import `node:*` modules. */
  readonly pure?: true;
}

const MECHANISMS = [
  'gossip',
  'vector-clock',
  'crdt',
  'merkle-tree',
  'simple-bft',
  'quorum',
  'raft',
  'paxos',
  'proof-of-stake',
  'pbft',
  'tendermint',
  'hotstuff',
  'riemannian-barycenter',
  'geometric-consensus',
] as const;

function rules(level: number, path: string, imports: string, libraries = ''): PackageRules {
  const words = (text: string): string[] => text.split(' ').filter((word) => word !== '');
  return {
    path,
    name: `@hypersync/${path.split('/').at(-1)}`,
    level,
    imports: words(imports),
    libraries: words(libraries),
  };
}

export const PACKAGES: readonly PackageRules[] = [
  rules(0, 'schemas', ''),
  rules(0, 'manifests', ''),
  rules(0, 'packages/base', ''),
  { ...rules(1, 'packages/sdk/interface', 'base'), pure: true },
  // Plugins have no node:crypto. The tests compare the kit's own SHA-256 with the audited @noble/hashes.
  { ...rules(2, 'packages/sdk/consensus-kit', 'interface base', '@noble/hashes'), pure: true },
  { ...rules(3, 'packages/sdk/governance', 'consensus-kit interface base'), pure: true },
  rules(1, 'packages/delivery/document-parser', 'base', 'ajv yaml'),
  rules(3, 'packages/runtime/settings', 'base document-parser kv-model', 'ajv'),
  rules(2, 'packages/runtime/kv-model', 'base interface'),
  rules(2, 'packages/runtime/sandbox', 'base interface'),
  rules(2, 'packages/runtime/storage', 'base interface'),
  rules(3, 'packages/runtime/state', 'base interface kv-model storage'),
  rules(3, 'packages/runtime/access', 'base kv-model'),
  // The manifest package imports the settings because it released them.
  rules(4, 'packages/delivery/manifest', 'base interface schemas manifests document-parser settings', 'ajv semver'),
  rules(
    5,
    'packages/delivery/trust',
    'base schemas manifest',
    '@sigstore/verify @sigstore/bundle @sigstore/protobuf-specs tuf-js @tufjs/models',
  ),
  rules(1, 'packages/runtime/http-server', '', 'fastify'),
  rules(1, 'packages/runtime/web', 'base', 'fastify'),
  rules(1, 'packages/delivery/entitlement', 'base', 'jose'),
  rules(5, 'packages/delivery/registry-client', 'base manifest entitlement', 'npm-registry-fetch'),
  rules(
    6,
    'packages/delivery/object-store',
    'base registry-client',
    'aws4fetch @aws-sdk/credential-provider-http @aws-sdk/credential-provider-web-identity @smithy/credential-provider-imds @azure/storage-blob @azure/identity',
  ),
  rules(6, 'packages/delivery/store', 'base manifest trust'),
  rules(
    7,
    'packages/delivery/publisher',
    'base schemas document-parser manifest trust entitlement registry-client object-store interface sandbox',
    'commander tar sigstore pkcs11js @sigstore/sign @sigstore/bundle @tufjs/models rolldown rolldown-plugin-dts typescript',
  ),
  rules(
    7,
    'registry',
    'base schemas manifest trust entitlement object-store http-server',
    'fastify commander lru-cache pino tar @prometheus-io/client',
  ),
  rules(7, 'installer', 'base manifest trust entitlement registry-client store settings', 'commander tar'),
  rules(
    5,
    'packages/runtime/network',
    'interface base access kv-model',
    '@grpc/grpc-js @bufbuild/protobuf @peculiar/x509 @peculiar/asn1-schema @peculiar/asn1-x509 reflect-metadata',
  ),
  rules(
    7,
    'packages/runtime/host',
    'base access interface consensus-kit governance manifest trust entitlement store network kv-model settings sandbox storage state',
    'ajv pino @prometheus-io/client',
  ),
  rules(6, 'packages/runtime/enrollment', 'base access network http-server'),
  rules(6, 'packages/runtime/client', 'base interface network kv-model'),
  rules(
    7,
    'packages/services/federation',
    'base web client kv-model http-server',
    'ajv fastify jose @prometheus-io/client',
  ),
  rules(6, 'packages/runtime/compliance', 'base network access kv-model settings', 'casbin'),
  rules(9, 'packages/services/rollout', 'base network api', 'rolldown'),
  rules(5, 'packages/services/agents', 'base', '@nats-io/transport-node @nats-io/jetstream'),
  rules(8, 'packages/runtime/etcd-api', 'base network host access kv-model', '@grpc/grpc-js @bufbuild/protobuf'),
  rules(
    8,
    'packages/runtime/api',
    'base interface schemas manifest web compliance network host access kv-model settings http-server',
    'fastify ajv',
  ),
  rules(
    9,
    'packages/runtime/server',
    'base governance manifest network host api etcd-api compliance enrollment access kv-model settings',
  ),
  // `hypersync certs` needs network. The runtime re-exports consensus-kit and governance for applications.
  rules(
    10,
    'packages/cli',
    'base interface consensus-kit governance manifest docs network client host api etcd-api server enrollment federation compliance agents access kv-model settings object-store',
    'commander',
  ),
  rules(1, 'packages/docs', 'base'),
  ...MECHANISMS.map((id): PackageRules => ({
    ...rules(5, `packages/mechanisms/${id}`, 'interface consensus-kit governance base'),
    name: `@hypersync/mechanism-${id}`,
    pure: true,
  })),
  rules(
    7,
    'packages/sdk/testkit',
    'base interface consensus-kit governance network manifest trust entitlement registry-client store',
    'vitest fast-check tar @tufjs/models @sigstore/sign',
  ),
  rules(
    8,
    'packages/examples',
    'agents client host consensus-kit governance mechanism-crdt mechanism-pbft',
    'yaml @hypersync/runtime',
  ),
  rules(
    8,
    'packages/benchmark',
    'access agents client compliance federation base interface governance host manifest network trust store testkit',
    '@grpc/grpc-js @nats-io/transport-node',
  ),
];

/** The folders of the large packages, lowest first. A file may import only from its own folder and earlier ones. */
export const FOLDERS: Readonly<Record<string, readonly string[]>> = {
  'packages/runtime/host/src': [
    'primitives',
    'plugins',
    'driver',
    'epoch/messages',
    'epoch',
    'epoch-kinds',
    'member',
    'governance',
    'datadir',
    'health',
    'telemetry',
    'audit',
    'replay',
    'transfer',
    'requests',
    'lifecycle',
    'continuation',
    'mechanism-state',
    'migration/data',
    'migration',
    'runner',
    'integrity',
    'leadership',
    'upgrade',
    'security',
    'node',
    'unattended',
    'multisig',
    'recovery',
    'metrics',
    'service',
    'old-epochs',
    'embedded',
    '.',
  ],
  'packages/runtime/state/src': [
    'machine/dedup',
    'machine',
    'checkpoint',
    'kv/model',
    'kv/log',
    'kv/index',
    'kv/keyspace',
    'kv/leases',
    'kv/commands',
    'kv/watches',
    'kv',
    'reads',
    '.',
  ],
  'packages/services/federation/src': [
    'generated',
    'protocol',
    'view',
    'role',
    'election/cluster',
    'election',
    'containers/engine',
    'containers/spec',
    'containers/lifecycle',
    'containers/records',
    'containers',
    'forge',
    'agent',
    '.',
  ],
  'packages/runtime/network/src': [
    'generated',
    'primitives',
    'protobuf',
    'tls',
    'memory',
    'grpc',
    'discovery',
    'chunks',
    'peer',
    'rpc',
    'rpc-server',
    'rpc-client',
    '.',
  ],
};
