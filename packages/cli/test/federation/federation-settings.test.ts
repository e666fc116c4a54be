import { readFileSync } from 'node:fs';
import { AGENT_SETTINGS, FORGE_SETTINGS } from '@hypersync/manifest/federation-settings';
import { describe, expect, it } from 'vitest';
import { agentOptionsOf } from '../../src/commands/federation/agent-options.ts';
import { Secrets } from '../../src/commands/federation/secrets.ts';
import { readSettings } from '../../src/commands/federation/settings.ts';
import type { Context } from '../../src/context.ts';
import { FederationWorkspace } from './federation-workspace.ts';
import type { Variables } from '../served-nodes.ts';

const NAMES = { BRH_NODE_ID: 'a', BRH_ENV: 'dev' };

function read({ folder }: FederationWorkspace, env: Variables, flags: Variables = {}) {
  const context = { environment: { env, cwd: folder } } as Context;
  const settings = readSettings(context, flags, AGENT_SETTINGS);
  return { settings, options: agentOptionsOf(context, settings, new Secrets(settings)) };
}

describe('the settings of an agent', () => {
  it('have the documented defaults', () => {
    expect(read(new FederationWorkspace(), NAMES).options).toMatchObject({
      method: 'highest-epoch',
      consensusEnabled: true,
      electionIntervalMs: 180_000,
      heartbeatEnabled: true,
      heartbeatIntervalMs: 60_000,
      leaderPollIntervalMs: 10_000,
      staleAfterMs: 300_000,
      forge: undefined,
    });
  });

  it('come from flags, then variables, then the file', () => {
    const workspace = new FederationWorkspace();
    workspace.write('bridge.runtime.yaml', 'consensus: { node_id: file, environment: file, interval: 1, priority: 1 }');
    const env = { BRH_ENV: 'variable', BRH_CONSENSUS_INTERVAL: '2.5', BRH_PRIORITY: '2', BRH_NODE_ID: '' };
    expect(read(workspace, env, { priority: '-3' }).options).toMatchObject({
      nodeId: 'file',
      environment: 'variable',
      electionIntervalMs: 2500,
      priority: -3,
    });
  });

  it('ignore other sections, with their anchors and tags, in a UTF-16 file with CRLF', () => {
    const workspace = new FederationWorkspace();
    const lines = ['version: "1.0"', 'base: &base { image: !env IMAGE }', 'services:', '  web: *base', 'consensus:'];
    const text = [...lines, '  election_method: consensus_lease', '  ledger_forward: true'].join('\r\n');
    const config = workspace.write('other.yaml', Buffer.from(`\uFEFF${text}`, 'utf16le'));
    expect(read(workspace, NAMES, { config }).options.method).toBe('consensus-lease');
  });

  it.each(['', 'runtime: {}', 'consensus:'])('accept the file %j', (text) => {
    const workspace = new FederationWorkspace();
    workspace.write('bridge.runtime.yaml', text);
    expect(read(workspace, NAMES).options.nodeId).toBe('a');
  });

  it.each(['False', '0', 'no', 'OFF'])('read %s as false', (word) => {
    const { options } = read(new FederationWorkspace(), { ...NAMES, BRH_CONSENSUS_ENABLED: word });
    expect(options.consensusEnabled).toBe(false);
  });

  it('prefer a seal file flag to the variable, and the variable to the seal file of the configuration', () => {
    const workspace = new FederationWorkspace();
    const file = workspace.write('seal', 'one\n');
    workspace.write('bridge.runtime.yaml', 'consensus: { seal_file: seal }');
    const source = (env: Variables, flags = {}) =>
      read(workspace, { ...NAMES, ...env }, flags).settings.secret('DOMINION_SEAL', 'seal_file');
    expect(source({})).toEqual({ file });
    expect(source({ DOMINION_SEAL: 'two' })).toEqual({ value: 'two' });
    expect(source({ DOMINION_SEAL: 'two' }, { sealFile: 'seal' })).toEqual({ file });
  });
});

describe('the spelling of a value', () => {
  it.each([
    ['500ms', 500],
    ['1.5 s', 1500],
    ['3M', 180_000],
    ['2min', 120_000],
    ['1h30m', 5_400_000],
    ['1d', 86_400_000],
  ])('%s is a duration in a variable and in the file', (text, ms) => {
    const workspace = new FederationWorkspace();
    workspace.write('bridge.runtime.yaml', `consensus: { interval: ${text} }`);
    const { options } = read(workspace, { ...NAMES, BRH_TAKEOVER_DELAY: text });
    expect(options).toMatchObject({ electionIntervalMs: ms, takeoverDelayMs: ms });
  });

  it('may be in upper case, which names keep', () => {
    const workspace = new FederationWorkspace();
    workspace.write(
      'bridge.runtime.yaml',
      'consensus: { handover: { on_demotion: DRAIN }, heartbeat: { enabled: NO } }',
    );
    const env = { BRH_NODE_ID: 'A', BRH_ELECTION_METHOD: 'CONSENSUS_LEASE', BRH_LOG_LEVEL: 'WARNING' };
    const { options, settings } = read(workspace, { ...NAMES, ...env });
    expect(options).toMatchObject({ nodeId: 'A', method: 'consensus-lease', heartbeatEnabled: false });
    expect(settings.values).toMatchObject({ log_level: 'warn', handover: { on_demotion: 'drain' } });
  });

  it('may be a list or a size in the bounds of a deploy', () => {
    const workspace = new FederationWorkspace();
    workspace.write('bridge.runtime.yaml', 'consensus: { handover: { allowed_volumes: [db-*], max_memory: 1.5g } }');
    const { options } = read(workspace, { ...NAMES, BRH_HANDOVER_ALLOWED_HOST_PATHS: '/srv, /etc/app:ro' });
    const bounds = { hostPaths: ['/srv', '/etc/app:ro'], volumes: ['db-*'], maxMemoryBytes: 1536 * 2 ** 20 };
    expect(options.handover?.bounds).toEqual(bounds);
  });
});

describe('a setting that the agent would ignore', () => {
  const FORGE = { FORGE_DOMINION_ROOT: 'http://127.0.0.1:1' };
  const readFile = (text: string, env: Variables = {}, name = 'bridge.runtime.yaml') => {
    const workspace = new FederationWorkspace();
    workspace.write(name, text);
    return read(workspace, { ...NAMES, ...env });
  };

  it.each([
    ['Consensus: { forge: x }', '1:1: The section "Consensus"'],
    ['concensus:\n  priority: 1', '2:3: The key "concensus.priority"'],
    ['consensus:\npriority: 1', '2:1: The key "priority"'],
    ['consensus: { priority: 1 }\ncluster: { clients: x }', 'The key "cluster.clients"'],
    ['consensus.cluster.clients: x', 'The key "consensus.cluster.clients"'],
    ['runtime: { consensus: { electionMethod: x } }', 'The key "runtime.consensus.electionMethod"'],
    ['BRH_CLUSTER_CLIENTS: x', 'The key "BRH_CLUSTER_CLIENTS"'],
    ['consensus: { election_method: highest_epoch, cluster: { clients: x } }', 'ignore the configured cluster'],
  ])('is refused in %j', (text, message) => {
    expect(() => readFile(text)).toThrow(message);
    expect(() => readFile(text, FORGE)).toThrow(message);
  });

  it.each<[string, Variables, string]>([
    ['forge: { url: x }', {}, 'The key "forge.url"'],
    ['agent: { cluster: { node_config: x } }', {}, 'The key "agent.cluster.node_config"'],
    ['consensus: { forge: { data_dir: x } }', {}, 'would lead alone'],
    ['', { BRH_PREFERRED_LEADER: 'b' }, 'would lead alone'],
    ['', { BRH_FORGE_URL: 'x' }, 'BRH_FORGE_URL: '],
    ['', { FORGE_DOMINON_ROOT: 'x' }, 'FORGE_DOMINON_ROOT: '],
  ])('is refused in %j with %j only if the agent would lead alone', (text, env, message) => {
    expect(() => readFile(text, env)).toThrow(message);
    expect(readFile(text, { ...env, ...FORGE }).options.nodeId).toBe('a');
  });

  it('is refused in a misspelled variable and in a file with the wrong extension', () => {
    expect(() => readFile('', { ...FORGE, BRH_CLUSTER_CLIENT: 'x' })).toThrow('BRH_CLUSTER_CLIENT: ');
    expect(() => readFile('', {}, 'bridge.runtime.yml')).toThrow('because of its extension');
  });

  it('is told from the sections and variables of other programs', () => {
    const text = 'api: { listen: x }\nlog_level: x\ncluster: { name: x }\nforge: { id: x }\ncensus: { enabled: true }';
    const env = { BRH_PORT: '1', SSH_LOG_LEVEL: 'x', FORGE_DATA_DIR: 'x' };
    expect(readFile(text, env).options.nodeId).toBe('a');
  });
});

describe('a bad setting', () => {
  it.each<[Variables, string, string]>([
    [{ BRH_NODE_ID: '' }, 'HS-1007', 'BRH_NODE_ID is required'],
    [{ BRH_ENV: 'a b' }, 'HS-1007', 'BRH_ENV: $.consensus.environment is "a b"'],
    [{ BRH_CONSENSUS_INTERVAL: '3m5' }, 'HS-1007', 'BRH_CONSENSUS_INTERVAL: $.consensus.interval is "3m5"'],
    [{ BRH_CONSENSUS_INTERVAL: '2d' }, 'HS-1007', 'BRH_CONSENSUS_INTERVAL: '],
    [{ BRH_LEASE_TTL: '1500ms' }, 'HS-1007', 'BRH_LEASE_TTL: '],
    [{ BRH_HANDOVER_MAX_MEMORY: 'plenty' }, 'HS-1007', 'BRH_HANDOVER_MAX_MEMORY: '],
    [{ BRH_HANDOVER_ALLOWED_HOST_PATHS: '/srv,data' }, 'HS-1007', 'BRH_HANDOVER_ALLOWED_HOST_PATHS: '],
    [{ BRH_HEARTBEAT_INTERVAL: '0' }, 'HS-1007', 'BRH_HEARTBEAT_INTERVAL: '],
    [{ BRH_HEARTBEAT_INTERVAL: '600' }, 'HS-1007', 'BRH_HEARTBEAT_INTERVAL: $.consensus.heartbeat.interval would'],
    [{ BRH_STALE_THRESHOLD: '30' }, 'HS-1007', 'BRH_STALE_THRESHOLD: $.consensus.stale_threshold would'],
    [{ BRH_HEARTBEAT_ENABLED: 'maybe' }, 'HS-1007', 'BRH_HEARTBEAT_ENABLED: '],
    [{ BRH_LISTEN: '127.0.0.1:65536' }, 'HS-1007', 'BRH_LISTEN: '],
    [{ BRH_LISTEN: '0.0.0.0:7878', BRH_DEPLOY_TOKEN: 'hunter2' }, 'HS-1007', 'without TLS'],
    [{ BRH_DEPLOY_TOKEN: 'hunter2 hunter3' }, 'HS-1007', 'BRH_DEPLOY_TOKEN contains a token with spaces'],
    [{ BRH_TLS_CERT: 'missing.pem' }, 'HS-1004', 'missing.pem cannot be read'],
    [{ BRH_TLS_KEY: 'key.pem' }, 'HS-1007', 'BRH_TLS_CERT is required'],
    [{ BRH_CONFIG: 'missing.yaml' }, 'HS-1004', 'missing.yaml cannot be read'],
    [{ BRH_ELECTION_METHOD: 'consensus-lease' }, 'HS-1007', 'BRH_CLUSTER_CLIENTS is required'],
    [{ BRH_CLUSTER_CA: 'ca.pem' }, 'HS-1007', 'BRH_CLUSTER_CLIENTS is required'],
    [{ FORGE_DOMINION_ROOT: 'http://127.0.0.1:1' }, 'HS-2500', 'there is no seal'],
    [{ FORGE_DOMINION_ROOT: 'https://me:hunter2@127.0.0.1' }, 'HS-1007', 'FORGE_DOMINION_ROOT: '],
    [{ FORGE_DOMINION_ROOT: 'dominion://127.0.0.1:99999' }, 'HS-1007', 'FORGE_DOMINION_ROOT: '],
    [{ DOMINION_SEAL: 'hunter2', DOMINION_SEAL_FILE: 'seal' }, 'HS-1007', 'conflicts with DOMINION_SEAL'],
  ])('%j stops an agent with %s', async (env, code, message) => {
    const { err, out } = await new FederationWorkspace().run({ ...NAMES, ...env }, 'agent --output json');
    expect(JSON.parse(out)).toMatchObject({ error: { code, message: expect.stringContaining(message) } });
    expect(out + err).not.toContain('hunter2');
  });

  it.each([
    ['runtime: {}\nconsensus:\n  intervall: 5\n', 'bridge.runtime.yaml:3:3: $.consensus has an unknown key'],
    ['consensus:\n  heartbeat:\n    interval: soon\n', 'bridge.runtime.yaml:3:5: $.consensus.heartbeat.interval'],
    ['n: &n 5\nconsensus:\n  interval: *n\n', 'an alias is not allowed at line 3'],
    ['consensus:\n  interval: !env X\n', 'line 2'],
  ])('in the file %j is reported with its line', async (text, message) => {
    const workspace = new FederationWorkspace();
    workspace.write('bridge.runtime.yaml', text);
    expect((await workspace.run(NAMES, 'agent')).err).toContain(message);
  });

  it.each<[Variables, string, number, string]>([
    [NAMES, 'agent --lease-ttl 0.5', 64, '--lease-ttl: '],
    [{ DOMINION_SEAL: 's' }, 'forge', 78, 'pass --data-dir'],
    [{}, 'forge --data-dir data', 78, 'HS-2500'],
    [{ DOMINION_SEAL: 's' }, 'forge --data-dir data --ledger-forward true', 78, 'FORGE_LEDGER_URL is required'],
    [{}, 'history', 78, 'FORGE_DOMINION_ROOT is required'],
    [{}, 'history --limit 0', 64, '--limit must be'],
    [{}, 'status --agent 127.0.0.1', 64, '--agent is not a valid URL'],
  ])('%j with %s exits with %i', async (env, line, code, message) => {
    expect(await new FederationWorkspace().run(env, line)).toMatchObject({
      code,
      err: expect.stringContaining(message),
    });
  });
});

it('the quick reference lists every setting with its flag, its key and the default of the schema', () => {
  const page = readFileSync(new URL('../../../docs/federation/quick-reference.md', import.meta.url), 'utf8');
  const { values } = read(new FederationWorkspace(), NAMES).settings;
  for (const { variable, name, key } of [...AGENT_SETTINGS, ...FORGE_SETTINGS]) {
    const value = key.split('.').reduce((at: unknown, step) => (at as Record<string, unknown>)[step], values);
    const shown = value === undefined || variable in NAMES ? '' : ` \`${value as string}\` |`;
    expect(page).toContain(`| \`${variable}\` | \`--${name}\` | \`${key}\` |${shown}`);
  }
});
