import { createHash } from 'node:crypto';
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { once } from 'node:events';
import { connect } from 'node:net';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ANY_PORT, NodeHost, type Served } from './harness/nodes.ts';
import { COMMANDS, REQUESTS } from './example-session.ts';

let host: NodeHost;
beforeAll(async () => void (host = await NodeHost.create()));
afterAll(() => host?.remove());

async function ask(node: Served, path: string, body?: unknown): Promise<Record<string, unknown>> {
  const answer = await fetch(`${node.first.api}${path}`, {
    signal: AbortSignal.timeout(30_000),
    ...(body === undefined
      ? {}
      : { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }),
  });
  return (await answer.json()) as Record<string, unknown>;
}

const write = (node: Served, key: string, value: string) =>
  ask(node, '/v1/proposals', { key, value, timeoutMs: 30_000 });

/** The place of who leads; an election may be under way. */
async function leadingAt(node: Served): Promise<number> {
  for (;;) {
    const { leader } = await ask(node, '/v1/cluster');
    if (typeof leader === 'string') return ['n1', 'n2', 'n3'].indexOf(leader);
  }
}

describe('three hypersync serve processes configured by hypersync certs', () => {
  let configurations: readonly string[];
  let nodes: Served[];
  beforeAll(async () => {
    configurations = await host.configure('cluster');
    nodes = await Promise.all(configurations.map((path) => host.serve(path)));
  });
  afterAll(() => Promise.all(nodes.map((node) => node.end('SIGKILL'))));

  it('agree over mutual TLS', async () => {
    for (const { first } of nodes) {
      expect(() => checkOutput(first)).not.toThrow();
      expect(first.members).toEqual(['n1', 'n2', 'n3']);
    }
    expect(await write(nodes[0]!, 'color', 'blue')).toMatchObject({ success: true });
    expect(await ask(nodes[2]!, '/v1/values/color')).toMatchObject({ values: ['blue'] });
  });

  describe('match the example session in the manual, which', () => {
    it('shows the eight commands and the six endpoints', () => {
      const eight = ['list', 'info', 'select', 'status', 'validate', 'tier-info', 'compare', 'recommend'];
      expect(new Set(COMMANDS.map(({ typed }) => typed.split(' ')[0]))).toEqual(new Set(eight));
      expect(REQUESTS.map(({ method, path }) => `${method} ${path}`)).toEqual(
        expect.arrayContaining([
          'GET /v1/tiers/pro/mechanisms',
          'GET /v1/mechanisms/raft',
          'PUT /v1/cluster/mechanism',
          'GET /v1/cluster/mechanism',
          'POST /v1/mechanisms/raft/validate',
          'GET /v1/tiers/pro',
        ]),
      );
    });

    it.each(COMMANDS)('shows what hypersync $typed prints', async ({ typed, answer }) => {
      const [config = ''] = configurations;
      const [folder, api] = [dirname(config), new URL(nodes[0]!.first.api).host];
      const typo = readFileSync(config, 'utf8').replace('type: raft\n', '$&    tiemout: 5s\n');
      writeFileSync(join(folder, 'typo.yaml'), typo);
      const args = typed.split(' ').map((arg) => arg.replace('/etc/hypersync', folder));
      const printed = async (): Promise<string> => {
        const { stdout, stderr } = await host.typed(args, { CONSENSUS_CONFIG: config, CONSENSUS_API_ADDRESS: api });
        // All that differs from run to run: the folder, the port, and who won the election.
        return `${stdout}${stderr}`
          .replaceAll(folder, '/etc/hypersync')
          .replaceAll(api, '127.0.0.1:8001')
          .replace(/led by node "n\d"/, 'led by node "n2"');
      };
      // In its first moments the status of a cluster says that a member is yet to be heard.
      await expect.poll(printed).toMatch(answer);
    });

    it.each(REQUESTS)('shows what $method $path answers', async ({ method, path, body, answer }) => {
      const sent = body === undefined ? {} : { body, headers: { 'content-type': 'application/json' } };
      const response = await fetch(`${nodes[0]!.first.api}${path}`, { method, ...sent });
      expect(`${(await response.text()).trimEnd()}\n`).toMatch(answer);
    });
  });

  it('reload their certificates on SIGHUP, and keep the old ones if the new ones are invalid', async () => {
    const [node] = nodes as [Served];
    node.process.kill('SIGHUP');
    await node.until('access.read');
    const file = join(configurations[0]!, '../node.crt');
    const good = readFileSync(file);
    writeFileSync(file, 'no certificate');
    node.process.kill('SIGHUP');
    await node.until('access.refused');
    writeFileSync(file, good);
    expect(await write(node, 'color', 'green')).toMatchObject({ success: true });
  });

  it('transfer leadership when they are stopped', async () => {
    const leading = await leadingAt(nodes[0]!);
    expect(await nodes[leading]!.end('SIGTERM')).toBe(0);
    const events = nodes[leading]!.log.slice(nodes[leading]!.log.findIndex(({ event }) => event === 'node.stopping'));
    expect(events.filter(({ event }) => event === 'leader.changed').length).toBeGreaterThan(0);
    expect(await write(nodes[(leading + 1) % 3]!, 'color', 'white')).toMatchObject({ success: true });
    nodes[leading] = await host.serve(configurations[leading]!);
  });

  it('keep running when their log output is not read', async () => {
    for (const { process: child } of nodes) for (const output of [child.stdout, child.stderr]) output?.destroy();
    const leading = await leadingAt(nodes[0]!);
    await nodes[leading]!.end('SIGKILL');
    // Both others are needed, and both have logged who leads now.
    expect(await write(nodes[(leading + 1) % 3]!, 'color', 'black')).toMatchObject({ success: true });
    expect(await write(nodes[(leading + 2) % 3]!, 'color', 'brown')).toMatchObject({ success: true });
  });
});

it('admits clients by token and certificate until they are revoked, and audits refusals', async () => {
  const configurations = await host.configure('guarded', { ids: ['n1'] });
  const folder = join(configurations[0]!, '../..');
  const [tokens, token, client] = [join(folder, 'tokens'), join(folder, 'ops.token'), join(folder, 'clients/app')];
  writeFileSync(token, 'a-secret-of-128-bits\n');
  const digest = createHash('sha256').update('a-secret-of-128-bits').digest('hex');
  writeFileSync(tokens, `write ops ${digest}\n`);
  const nodes = await Promise.all(configurations.map((path) => host.serve(path, { CONSENSUS_API_TOKENS: tokens })));
  const [node] = nodes as [Served];
  const configuration = readFileSync(configurations[0]!, 'utf8');
  const [, address = ''] = /client_address: "([^"]+)"/.exec(configuration)!;
  const authority = ['--ca', join(folder, 'ca.crt')];
  const byToken = [...authority, '--token-file', token];
  const byCertificate = [...authority, '--cert', join(client, 'client.crt'), '--key', join(client, 'client.key')];
  const codeOf = async (...command: readonly string[]) => (await host.hypersync(...command)).json.error?.code ?? 'fine';
  for (const who of [byToken, byCertificate]) {
    expect(await codeOf('propose', 'color', 'blue', '--timeout', '30', '--clients', address, ...who)).toBe('fine');
    expect(await codeOf('migrate', 'start', '--to', 'raft', '--api', node.first.api, ...who)).toBe('HS-2302');
  }
  expect(await codeOf('read', 'color', '--clients', address, ...authority)).toBe('HS-2210');
  writeFileSync(tokens, '# nobody\n');
  node.process.kill('SIGHUP');
  await node.until('access.read');
  expect(await codeOf('read', 'color', '--clients', address, ...byToken)).toBe('HS-2210');
  expect(await codeOf('members', '--api', node.first.api, ...byToken)).toBe('HS-2301');
  expect(await codeOf('read', 'color', '--clients', address, ...byCertificate)).toBe('fine');
  const unauthenticated = connect(Number(/bind_address: "127.0.0.1:(\d+)"/.exec(configuration)?.[1]), '127.0.0.1');
  await once(
    unauthenticated
      .resume()
      .on('error', () => {})
      .end('no TLS'),
    'close',
  );
  await Promise.all(nodes.map((one) => one.end('SIGTERM')));
  const { json } = await host.hypersync('audit', 'verify', join(configurations[0]!, '../data'));
  const some = expect.any(Number);
  expect(json.events).toMatchObject({ 'access.read': 1, 'clients.refused': some, 'peers.refused': some });
});

it('tells systemd when it is ready, and when it stops', async () => {
  const bin = join(host.folder, 'bin');
  const told = join(host.folder, 'told');
  mkdirSync(bin);
  writeFileSync(join(bin, 'systemd-notify'), `#!/bin/sh\necho "$@" >> '${told}'\n`);
  chmodSync(join(bin, 'systemd-notify'), 0o755);
  const [configuration = ''] = await host.configure('alone');
  const env = {
    NOTIFY_SOCKET: '/run/nothing',
    PATH: `${bin}:${process.env['PATH']}`,
  };
  const node = await host.serve(configuration, env);
  await node.end('SIGTERM');
  expect(readFileSync(told, 'utf8')).toMatch(/^READY=1 .*Node "n1" is running raft .*\nSTOPPING=1 /m);
});

describe('a cluster without a mechanism', () => {
  let configurations: readonly string[];

  it('waits until one is selected', async () => {
    configurations = await host.configure('undecided');
    for (const path of configurations)
      writeFileSync(path, readFileSync(path, 'utf8').replace(/ {2}protocol:\n {4}type: raft\n/, ''));
    const processes = configurations.map(
      (path) => host.start(['serve', '--config', path, ...ANY_PORT], { CONSENSUS_RECORD: 'true' }).child,
    );
    const lines = processes.map((child) => once(createInterface({ input: child.stdout! }), 'line'));
    const apis = await Promise.all(
      processes.map(async (child) => {
        const [logged] = (await once(createInterface({ input: child.stderr! }), 'line')) as [string];
        return /--api (\S+)$/.exec(logged)?.[1] ?? logged;
      }),
    );
    const selected = await host.hypersync('select', 'raft', '--api', apis.join());
    expect(selected.json.nodes).toEqual(apis.map((api) => ({ api, effect: 'at-forming' })));
    for (const [line] of (await Promise.all(lines)) as [string][])
      expect(JSON.parse(line)).toMatchObject({ kind: 'node', mechanism: { id: 'raft' }, epoch: 1 });
    const written = await fetch(`${apis[0]}/v1/proposals`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ key: 'color', value: 'blue', timeoutMs: 30_000 }),
    });
    expect(written.status).toBe(200);
    await Promise.all(processes.map((child) => (child.kill('SIGTERM'), once(child, 'exit'))));
  });

  it('can be verified and replayed afterwards', async () => {
    const [config = ''] = configurations;
    const audited = await host.hypersync('audit', 'verify', '--config', config);
    expect(audited.json).toMatchObject({ kind: 'audit', decisions: 1 });
    const folders = configurations.map((path) => join(path, '../data'));
    const { code, stdout } = await host.hypersync('replay', ...folders);
    expect(code).toBe(0);
    const calls = stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as { verdict: string; story: readonly string[]; broken: readonly string[] });
    for (const call of calls) checkOutput(call);
    // of each node the last question may have no answer any more
    expect(calls.filter(({ verdict }) => verdict !== 'same').length).toBeLessThanOrEqual(3);
    expect(calls.flatMap(({ broken }) => broken)).toEqual([]);
    const beginnings = calls.map(
      ({ story }) => /^node "(n\d)" starts in epoch 1 with members n1, n2, n3/.exec(story[0] ?? '')?.[1],
    );
    expect(beginnings.filter((node) => node !== undefined)).toEqual(['n1', 'n2', 'n3']);
    const ofNoGeneration = await host.hypersync('replay', '--generation', '9', ...folders);
    expect(ofNoGeneration.json.error).toMatchObject({ message: expect.stringMatching(/generation 9/i) });
    const log = join(config, '../data/audit/000000000001.ndjson');
    writeFileSync(log, readFileSync(log, 'utf8').replace('"raft"', '"pbft"'));
    expect((await host.hypersync('audit', 'verify', '--config', config)).json.error).toMatchObject({ code: 'HS-2081' });
  });
});

it('reports what is wrong with a configuration, and where', async () => {
  const file = join(host.folder, 'wrong.yaml');
  writeFileSync(file, 'consensus:\n  node_id: n1\n  protocol:\n    type: rafft\n');
  const { code, json } = await host.hypersync('serve', '--config', file);
  expect(code).toBe(78);
  expect(json.error).toMatchObject({ code: 'HS-1007', message: expect.stringContaining(`${file}:4:5: `) });
});
