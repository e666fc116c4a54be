import { isHyperSyncError, toUtf8 } from '@hypersync/base';
import { loadCatalog } from '@hypersync/manifest';
import { describe, expect, it } from 'vitest';
import { readSchemas } from '../../../delivery/manifest/src/compile-validators.ts';
import { readNodeConfiguration, type NodeConfiguration } from '../src/index.ts';
import { NODE_SETTINGS } from '../src/node-setting-names.ts';

const catalog = loadCatalog();
const offer = {
  mechanisms: new Map(catalog.mechanisms.map(({ id, defaults }) => [id, defaults])),
  rules: catalog.rules,
  defaultFor: (nodes: number) => (nodes === 3 ? 'raft' : null),
};

interface Given {
  readonly environment?: Readonly<Record<string, string>>;
  readonly flags?: Readonly<Record<string, string>>;
}

function read(text: string | null, { environment = {}, flags = {} }: Given = {}): NodeConfiguration {
  const file = text === null ? null : { path: '/etc/hypersync/node.yaml', bytes: toUtf8(text) };
  return readNodeConfiguration({ file, environment, flags, cwd: '/home/ada' }, offer);
}

function refusal(text: string | null, given?: Given): { code: string; message: string; hint: string } {
  try {
    read(text, given);
  } catch (thrown) {
    if (isHyperSyncError(thrown)) return thrown;
    throw thrown;
  }
  throw new Error('was accepted');
}

/** A typical configuration file, using `raft` as the mechanism. */
const SEED = `
consensus:
  node_id: "node-1"
  bind_address: "0.0.0.0:7000"

  peers:
    - address: "node-2.cluster.local:7000"
      weight: 1
    - address: "node-3.cluster.local:7000"
      weight: 1

  protocol:
    type: "paxos"
    timeout: 5s
    retries: 3

  security:
    tls_enabled: true
    cert_file: "/certs/node.crt"
    key_file: "/certs/node.key"
    ca_file: "/certs/ca.crt"

  fault_tolerance:
    failure_detector: "phi_accrual"
    suspect_threshold: 8
    heartbeat_interval: 1s
`;

const SHORT = 'consensus: { node_id: a, protocol: { type: raft }, security: { tls_enabled: false } }';

describe('a configuration', () => {
  it('is parsed and resolved', () => {
    expect(read(SEED)).toMatchObject({
      nodeId: 'node-1',
      bindAddress: '0.0.0.0:7000',
      peers: [
        { id: 'node-2', address: 'node-2.cluster.local:7000', weight: 1, publicKey: null },
        { id: 'node-3', address: 'node-3.cluster.local:7000', weight: 1, publicKey: null },
      ],
      protocol: { type: 'paxos', timeoutMs: 5000, retries: 3, config: {} },
      tls: { certificate: '/certs/node.crt', key: '/certs/node.key', ca: '/certs/ca.crt' },
      suspectThreshold: 8,
      heartbeatIntervalMs: 1000,
    });
  });

  it('can come from environment variables alone', () => {
    const environment = {
      CONSENSUS_NODE_ID: 'node-1',
      CONSENSUS_BIND_ADDRESS: '0.0.0.0:7001',
      CONSENSUS_PEERS: 'node-2.cluster.local:7000, n3=10.0.0.3:7000',
      CONSENSUS_PROTOCOL_TYPE: 'raft',
      CONSENSUS_TLS_CERT: 'node.crt',
      CONSENSUS_TLS_KEY: '/keys/node.key',
      CONSENSUS_TLS_CA: './ca.crt',
    };
    expect(read(null, { environment })).toMatchObject({
      nodeId: 'node-1',
      bindAddress: '0.0.0.0:7001',
      peers: [{ id: 'node-2' }, { id: 'n3', address: '10.0.0.3:7000' }],
      tls: { certificate: '/home/ada/node.crt', key: '/keys/node.key', ca: '/home/ada/ca.crt' },
    });
  });

  it('prefers flags, then the environment, then the file, then defaults', () => {
    const text = SHORT.replace('node_id: a', 'node_id: a, data_dir: file, cluster_name: file');
    const environment = { CONSENSUS_DATA_DIR: 'variable', CONSENSUS_CLUSTER_NAME: 'variable' };
    const { dataDir, clusterName, bindAddress } = read(text, { environment, flags: { 'data-dir': 'flag' } });
    expect([dataDir, clusterName, bindAddress]).toEqual(['/home/ada/flag', 'variable', '0.0.0.0:7000']);
    expect(read(text).dataDir).toBe('/etc/hypersync/file');
  });

  it('may list the node itself among its peers, and then takes its weight and key from there', () => {
    const peers = `[{ id: a, address: "10.0.0.1:7000", weight: 3, public_key: ${'ab'.repeat(32)} }, { address: "b:7000" }]`;
    const { weight, publicKey, peers: others } = read(SHORT.replace('node_id: a', `node_id: a, peers: ${peers}`));
    expect({ weight, publicKey, others: others.map(({ id }) => id) }).toEqual({
      weight: 3,
      publicKey: 'ab'.repeat(32),
      others: ['b'],
    });
  });

  it.each([
    ['dns:peers.example:7000', { kind: 'dns', name: 'peers.example', port: 7000 }],
    ['srv:_peers._tcp.example', { kind: 'srv', name: '_peers._tcp.example' }],
    ['kubernetes:hypersync-peers', { kind: 'kubernetes', service: 'hypersync-peers' }],
  ])('with discovery by %s members need no address', (text, discovery) => {
    const environment = { CONSENSUS_DISCOVERY: text, CONSENSUS_PEERS: 'a,b,c=10.0.0.3:7000' };
    expect(read(SHORT, { environment })).toMatchObject({
      discovery,
      peers: [
        { id: 'b', address: null },
        { id: 'c', address: '10.0.0.3:7000' },
      ],
    });
  });

  it.each([
    ['250ms', 250],
    ['1.5s', 1500],
    ['2m', 120_000],
    ['1h', 3_600_000],
    ['1h30m', 5_400_000],
  ])('%s is a duration', (text, ms) => {
    expect(read(null, { flags: { ...FLAGS, 'heartbeat-interval': text } }).heartbeatIntervalMs).toBe(ms);
  });

  it.each([
    ['CONSENSUS_PROTOCOL_TIMEOUT', '0s', 'Leave it out'],
    ['CONSENSUS_HEARTBEAT_INTERVAL', '0.1ms', 'Leave it out'],
    ['CONSENSUS_REFOUND', 'true', '--forget-cluster'],
    ['CONSENSUS_EXPLICIT_POLICY', 'false', 'set unlisted'],
    ['CONSENSUS_ACCESS_POLICY_FILE', 'policy.yaml', 'Rename it to CONSENSUS_ACCESS_POLICY,'],
  ])('refuses %s=%s, which a node cannot honor', (name, text, step) => {
    const { message, hint } = refusal(null, { flags: FLAGS, environment: { [name]: text } });
    expect([message, hint]).toEqual([expect.stringContaining(name), expect.stringContaining(step)]);
  });

  it("accepts the settings that only say what already holds, and Kubernetes' variables for a Service", () => {
    const environment = {
      CONSENSUS_REFOUND: 'false',
      CONSENSUS_EXPLICIT_POLICY: 'true',
      CONSENSUS_SERVICE_HOST: '10.0.0.1',
      CONSENSUS_PEERS_PORT_7000_TCP: 'tcp://10.0.0.1:7000',
    };
    expect(read(null, { flags: FLAGS, environment })).toEqual(read(null, { flags: FLAGS }));
  });
});

describe('defaults', () => {
  it.each([
    ['0.0.0.0:7000', '127.0.0.1:7100', '127.0.0.1:8000'],
    ['127.0.0.2:7000', '127.0.0.2:7100', '127.0.0.2:8000'],
    ['[::1]:7000', '[::1]:7100', '[::1]:8000'],
    ['10.0.0.1:65000', '127.0.0.1:65100', null],
    ['127.0.0.1:0', null, null],
  ])('with the bind address %s, serve clients at %s and the API at %s', (bind, clientAddress, apiAddress) => {
    expect(read(SEED, { flags: { 'bind-address': bind } })).toMatchObject({ clientAddress, apiAddress });
  });

  it('omit a service that is disabled or whose port a local peer uses', () => {
    const flags = { 'api-address': 'off', peers: 'b=127.0.0.1:7100' };
    expect(read(SEED, { flags })).toMatchObject({ clientAddress: null, apiAddress: null });
  });

  it.each([
    [{}, false],
    [{ 'api-address': '127.0.0.1:8000' }, false],
    [{ 'open-api': 'true' }, true],
    [{ 'open-api': 'true', 'api-address': '0.0.0.0:8000' }, false],
    [{ 'open-api': 'true', 'api-tokens': 'tokens' }, false],
    [{ 'tls-enabled': 'false' }, true],
  ])('with %o, open the API: %s', (flags, isApiOpen) => {
    expect(read(SEED, { flags })).toMatchObject({ isApiOpen });
  });

  it('choose a mechanism, unless there is an API through which to select one', () => {
    const text = SEED.replace('type: "paxos"', '');
    expect(read(text).protocol.type).toBe('raft');
    expect(read(text, { flags: { 'api-address': '127.0.0.1:8000' } }).protocol.type).toBeNull();
  });
});

it('takes a mechanism setting in snake_case, but not in both spellings', () => {
  const withConfig = (config: string): string => SEED.replace('retries: 3', `config: { ${config} }`);
  expect(read(withConfig('election_timeout_ms: 1000')).protocol.config).toEqual({ electionTimeoutMs: 1000 });
  expect(refusal(withConfig('election_timeout_ms: 10')).hint).toContain('Correct election_timeout_ms');
  expect(refusal(withConfig('election_timeout_ms: 900, electionTimeoutMs: 800')).message).toContain('same setting');
});

it.each(['grpc://user:secret@host', 'http://user:secret@host:port'])('does not repeat the invalid URL %s', (url) => {
  const { message } = refusal(SEED, { flags: { 'traces-endpoint': url } });
  expect(message).toBe('--traces-endpoint: $.consensus.traces_endpoint is not an http or https URL.');
});

const FLAGS = { 'node-id': 'a', 'protocol-type': 'raft', 'tls-enabled': 'false' };

describe('errors give the position and a fix', () => {
  const edit = (from: string, to: string): string => {
    expect(SEED).toContain(from);
    return SEED.replace(from, to);
  };

  it.each([
    [
      'an unknown key',
      edit('timeout: 5s', 'tiemout: 5s'),
      '/etc/hypersync/node.yaml:14:5: $.consensus.protocol has an unknown key "tiemout"; did you mean "timeout"? Allowed: type, timeout, retries, config.',
      'Rename "tiemout" to "timeout", or remove it.',
    ],
    [
      'a number without a unit',
      edit('timeout: 5s', 'timeout: 5'),
      /^\/etc\/hypersync\/node\.yaml:14:5: \$\.consensus\.protocol\.timeout is 5; expected a duration such as 500ms, 5s or 1m/,
      /^Set \$\.consensus\.protocol\.timeout to/,
    ],
    [
      'an invalid list item',
      edit('node-3.cluster.local:7000', 'node-3'),
      /^\/etc\/hypersync\/node\.yaml:9:7: \$\.consensus\.peers\[1\]\.address is "node-3"; expected host:port/,
      /host:port/,
    ],
    [
      'a missing key',
      edit('  node_id: "node-1"\n', ''),
      /^\/etc\/hypersync\/node\.yaml:2:1: \$\.consensus lacks the key "node_id"/,
      /^Add "node_id"/,
    ],
    [
      'a member without a name or a certificate',
      edit('node-3.cluster.local', '10.0.0.3').replace('tls_enabled: true', 'tls_enabled: false'),
      '/etc/hypersync/node.yaml:9:7: $.consensus.peers[1] lacks the key "id", and 10.0.0.3:7000 has no host name to derive it from.',
      'Set "id" to the node_id of that member.',
    ],
    [
      'a peer without an address or discovery',
      edit('address: "node-3.cluster.local:7000"', 'id: node-3'),
      '/etc/hypersync/node.yaml:9:7: $.consensus.peers[1] lacks the key "address", and "discovery" is not configured.',
      /^Set "address"/,
    ],
    [
      'a peer without an ID or an address',
      edit('- address: "node-3.cluster.local:7000"\n      weight: 1', '- weight: 1'),
      '/etc/hypersync/node.yaml:9:7: $.consensus.peers[1] lacks the key "id".',
      /^Set "id"/,
    ],
    [
      'an unknown discovery source',
      edit('  protocol:', '  discovery: consul:peers\n  protocol:'),
      /:12:3: \$\.consensus\.discovery is "consul:peers"; expected dns:name:port, srv:name or kubernetes:service/,
      /dns:name:port/,
    ],
    [
      'a duplicate member',
      edit('node-3.cluster.local', 'node-2.elsewhere'),
      '/etc/hypersync/node.yaml:9:7: $.consensus.peers[1] has the same ID as peers[0]: "node-2".',
      /each member's "id" to its node_id/,
    ],
    [
      'no certificate',
      edit('    cert_file: "/certs/node.crt"\n', ''),
      '/etc/hypersync/node.yaml:17:3: $.consensus.security lacks the key "cert_file", which mutual TLS requires.',
      /hypersync certs/,
    ],
    [
      'an unknown mechanism',
      edit('"paxos"', 'paxxos'),
      /:13:5: \$\.consensus\.protocol\.type is "paxxos"; did you mean "paxos"\? Available: gossip, /,
      /hypersync recommend/,
    ],
    [
      'an unknown key of the mechanism',
      edit('retries: 3', 'config: { electionTimeout: 500 }'),
      /:15:15: \$\.consensus\.protocol\.config\.electionTimeout is not a configuration key of paxos; did you mean "electionTimeoutMs"\?/,
      /hypersync info paxos/,
    ],
    [
      'a key of Object.prototype',
      edit('retries: 3', 'config: { constructor: x }'),
      /constructor is not a configuration key of paxos/,
      /hypersync info paxos/,
    ],
    [
      'a value of the wrong type',
      edit('retries: 3', 'config: { electionTimeoutMs: fast }'),
      /electionTimeoutMs is "fast"; expected a number \(default: \d+\)\./,
      /hypersync info paxos/,
    ],
    [
      'conflicting keys',
      edit('retries: 3', 'config: { electionTimeoutMs: 10 }'),
      /electionTimeoutMs is 10; it must be at least 3 times heartbeatIntervalMs/,
      /Correct electionTimeoutMs/,
    ],
    ['an empty file', '', /^\/etc\/hypersync\/node\.yaml:1:1: \$ lacks the key "consensus"/, /^Add "consensus"/],
    [
      'a list',
      '- consensus',
      /^\/etc\/hypersync\/node\.yaml:1:1: \$ is a list of length 1; expected an object/,
      /object/,
    ],
  ])('%s', (_, text, message, hint) => {
    const refused = refusal(text);
    expect(refused.code).toBe('HS-1007');
    expect(refused.message).toMatch(message);
    expect(refused.hint).toMatch(hint);
  });

  it('names the flag or variable that set the value', () => {
    const environment = { CONSENSUS_PROTOCOL_RETRIES: 'many' };
    expect(refusal(SEED, { environment })).toMatchObject({
      code: 'HS-1007',
      message: expect.stringMatching(/^CONSENSUS_PROTOCOL_RETRIES: .*is "many"; expected a whole number/),
    });
    expect(refusal(SEED, { environment, flags: { 'protocol-retries': 'few' } })).toMatchObject({
      code: 'HS-1002',
      message: expect.stringMatching(/^--protocol-retries: .*is "few"/),
    });
    expect(refusal(null, { flags: { 'protocol-type': 'raft' } })).toMatchObject({
      code: 'HS-1007',
      message: expect.stringMatching(/^The configuration: .*lacks the key "node_id"/),
    });
  });

  it('reports that no configuration was given', () => {
    const { code, message, hint } = refusal(null);
    expect([code, message]).toEqual(['HS-1007', expect.stringContaining('No node configuration was given')]);
    expect(hint).toContain('hypersync certs');
  });
});

describe('the schema', () => {
  type Part = { readonly properties?: Readonly<Record<string, Part>>; readonly description?: string };
  const keys = (part: Part | undefined, path: string): [string, Part][] =>
    Object.entries(part?.properties ?? {}).flatMap(([key, inner]) =>
      inner.properties === undefined ? [[`${path}${key}`, inner]] : keys(inner, `${path}${key}.`),
    );
  const schema = readSchemas().get('node-configuration') as Part;

  it('documents when a change to each key takes effect', () => {
    const silent = keys(schema, '').filter(
      ([, { description }]) =>
        !/reloaded on SIGHUP|takes effect at a restart|never changes|hypersync (migrate|members|quota|feature-version|governance enable)$/.test(
          description ?? '',
        ),
    );
    expect(silent).toEqual([]);
  });

  it('has a flag and a variable for every key but the configuration of the mechanism', () => {
    const known = NODE_SETTINGS.map(({ path }) => path.join('.'));
    const all = keys(schema, '').map(([path]) => path);
    expect(all.filter((path) => !known.includes(path))).toEqual(['consensus.protocol.config']);
    expect(known.filter((path) => !all.includes(path))).toEqual([]);
  });
});

describe('the settings of the etcd API', () => {
  const file = (etcd: string): string =>
    `consensus: { node_id: a, security: { tls_enabled: false }, etcd: { ${etcd} } }`;

  it('are converted to bytes and ms, and can come from the environment', () => {
    const environment = { CONSENSUS_ETCD_MAX_CONNECTIONS: '20000' };
    const { etcd } = read(file('progress_notify_interval: 10m, response_memory: 1GiB'), { environment });
    expect(etcd).toEqual({ connections: 20_000, progressMs: 600_000, responseMemoryBytes: 2 ** 30 });
  });

  it.each(['response_memory: 1MiB', 'keepalive_interval: 0s', 'keepalive_timeout: 8d'])('refuse %s', (setting) => {
    expect(refusal(file(setting)).message).toContain(setting.split(':')[0]);
  });
});
