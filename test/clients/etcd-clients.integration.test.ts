import { spawn } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { blocksOf, runScript } from '../e2e/harness/manual.ts';
import { NodeHost, type Served } from '../e2e/harness/nodes.ts';
import { run } from '../e2e/harness/vendor.ts';
import { startHyperSync, type TlsFiles } from './etcd/servers.ts';
import { etcdClientHome } from './tools.ts';

const PAGE = 'packages/docs/applications/etcd.md';
const TOKEN = 'a-secret-of-128-bits';
/** Debian's interpreter, which has the package python3-etcd3. */
const PYTHON = '/usr/bin/python3';

describe('etcd clients, with mutual TLS to an installed runtime', () => {
  let host: NodeHost;
  let address: string;
  let tls: TlsFiles;
  let node: Served;
  beforeAll(async () => {
    host = await NodeHost.create();
    const tokens = join(host.folder, 'tokens');
    writeFileSync(tokens, `read viewer ${hash('sha256', TOKEN)}\n`);
    const cluster = await startHyperSync(host, ['n1'], { CONSENSUS_API_TOKENS: tokens });
    [address, tls, node] = [cluster.addresses[0]!, cluster.tls, cluster.nodes[0]!];
  });
  afterAll(() => host?.remove());

  const server = (): string[] => [
    `--endpoints=https://${address}`,
    `--cacert=${tls.ca}`,
    '--dial-timeout=30s',
    '--command-timeout=30s',
  ];
  const flags = (): string[] => [...server(), `--cert=${tls.cert}`, `--key=${tls.key}`];

  async function etcdctl(words: string): Promise<string> {
    const { code, stdout, stderr } = await run('etcdctl', [...flags(), ...words.split(' ')]);
    expect(code, stderr).toBe(0);
    return stdout;
  }

  /** Starts a command of etcdctl that runs until it is interrupted. */
  function inBackground(words: string): { output: () => string; interrupt: () => Promise<unknown> } {
    const child = spawn('etcdctl', [...flags(), ...words.split(' ')], { stdio: ['ignore', 'pipe', 'ignore'] });
    const ended = once(child, 'exit');
    onTestFinished(() => void child.kill('SIGKILL'));
    let output = '';
    child.stdout.on('data', (text) => (output += String(text)));
    return { output: () => output, interrupt: () => (child.kill('SIGINT'), ended) };
  }

  const countOf = async (prefix: string): Promise<number> =>
    JSON.parse(await etcdctl(`get --prefix ${prefix} -w json`)).count;

  async function runProgram(interpreter: string, name: string, env = {}): Promise<unknown> {
    const program = fileURLToPath(new URL(`etcd/${name}`, import.meta.url));
    const { code, json, stderr } = await run(interpreter, [program, address, tls.ca, tls.cert, tls.key], env);
    expect(code, stderr).toBe(0);
    return json;
  }

  it('etcdctl runs the example of the manual, which has a transaction', async () => {
    const script = blocksOf(PAGE, 'Example')[0]!.replace('127.0.0.1:2379', address);
    expect(script).toContain(`ETCDCTL_ENDPOINTS=https://${address}`);
    const { stdout, stderr } = await runScript(host, script, {
      ETCDCTL_DIAL_TIMEOUT: '30s',
      ETCDCTL_COMMAND_TIMEOUT: '30s',
    });
    expect(stdout, stderr).toBe(blocksOf(PAGE, 'Example', 'text')[0]);
  });

  it('etcdctl puts, gets, deletes and watches', async () => {
    const { revision } = JSON.parse(await etcdctl('put fruit/a apple -w json')).header;
    const watch = inBackground(`watch --prefix fruit/ --rev=${revision}`);
    await expect.poll(watch.output).toBe('PUT\nfruit/a\napple\n');
    expect(await etcdctl('put fruit/a apricot --prev-kv')).toBe('OK\nfruit/a\napple\n');
    expect(await etcdctl(`get fruit/a --rev=${revision}`)).toBe('fruit/a\napple\n');
    expect(await etcdctl('del --prefix fruit/')).toBe('1\n');
    expect(await etcdctl('get fruit/a')).toBe('');
    await expect.poll(watch.output).toBe('PUT\nfruit/a\napple\nPUT\nfruit/a\napricot\nDELETE\nfruit/a\n\n');
  });

  it('etcdctl grants, renews, lists and revokes a lease, and another one expires', async () => {
    const grant = async (seconds: number) => (await etcdctl(`lease grant ${seconds}`)).split(' ')[1]!;
    const id = await grant(600);
    await etcdctl(`put --lease=${id} leased yes`);
    expect(await etcdctl(`lease keep-alive --once ${id}`)).toBe(`lease ${id} keepalived with TTL(600)\n`);
    expect(await etcdctl(`lease timetolive --keys ${id}`)).toMatch(
      /TTL\(600s\), remaining\(\d+s\), attached keys\(\[leased\]\)/,
    );
    const brief = await grant(2);
    await expect.poll(() => etcdctl('lease list'), { interval: 1000 }).toBe(`found 1 leases\n${id}\n`);
    expect(await etcdctl(`lease timetolive ${brief}`)).toBe(`lease ${brief} already expired\n`);
    await etcdctl(`lease revoke ${id}`);
    expect(await etcdctl('get leased')).toBe('');
  });

  it('etcdctl passes a lock on when its holder releases it', async () => {
    const holder = inBackground('lock mutex');
    await expect.poll(holder.output).toMatch(/^mutex\//);
    const waiter = inBackground('lock mutex echo acquired');
    await expect.poll(() => countOf('mutex/'), { interval: 200 }).toBe(2);
    expect(waiter.output()).toBe('');
    await holder.interrupt();
    await expect.poll(waiter.output).toBe('acquired\n');
  });

  it('etcdctl elects the next candidate when the leader resigns', async () => {
    const first = inBackground('elect office first');
    const observer = inBackground('elect --listen office');
    await expect.poll(observer.output).toMatch(/\nfirst\n$/);
    await expect.poll(first.output).toMatch(/\nfirst\n$/);
    const second = inBackground('elect office second');
    await expect.poll(() => countOf('office/'), { interval: 200 }).toBe(2);
    expect(second.output()).toBe('');
    await first.interrupt();
    for (const { output } of [second, observer]) await expect.poll(output).toMatch(/\nsecond\n$/);
  });

  it('etcdctl shows the members, the status and the health', async () => {
    const [id, ...member] = (await etcdctl('member list')).trim().split(', ');
    expect(member).toEqual(['started', 'n1', expect.any(String), `https://${address}`, 'false']);
    const [endpoint, statusId, version, , isLeader] = (await etcdctl('endpoint status')).split(', ');
    expect([endpoint, statusId, version, isLeader]).toEqual([
      `https://${address}`,
      id,
      expect.stringMatching(/^3\.\d+\.\d+$/),
      'true',
    ]);
    expect(JSON.parse(await etcdctl('endpoint health -w json'))).toMatchObject([{ health: true }]);
  });

  it('etcdctl cannot write without a certificate, and is told what is not implemented', async () => {
    expect((await run('etcdctl', [...server(), 'put', 'anonymous', 'yes'])).stderr).toContain('user name is empty');
    expect(await etcdctl('get anonymous')).toBe('');
    for (const words of [
      ['user', 'list'],
      ['member', 'remove', '1'],
    ])
      expect((await run('etcdctl', [...flags(), ...words])).stderr).toContain('code = Unimplemented');
  });

  it('etcdctl logs in with a token as its password, and has the role of that token', async () => {
    const as = (password: string, ...words: string[]) =>
      run('etcdctl', [...server(), `--user=viewer:${password}`, ...words]);
    await etcdctl('put notice open');
    const { stdout, stderr } = await as(TOKEN, 'get', 'notice');
    expect(stdout, stderr).toBe('notice\nopen\n');
    expect((await as(TOKEN, 'put', 'notice', 'closed')).stderr).toContain('etcdserver: permission denied');
    expect((await as('wrong', 'get', 'notice')).stderr).toContain('etcdserver: authentication failed');
  });

  it('the node reports its address, and counts the calls in its metrics', async () => {
    expect(node.first).toMatchObject({ etcd: address });
    expect(node.log).toContainEqual(expect.objectContaining({ event: 'etcd.listening', address }));
    await etcdctl('get anything');
    const credentials = ['--cacert', tls.ca, '--cert', tls.cert, '--key', tls.key];
    const { stdout, stderr } = await run('curl', [
      '-sS',
      '--noproxy',
      '*',
      ...credentials,
      `${node.first.api}/metrics`,
    ]);
    expect(stdout, stderr).toMatch(/^hypersync_etcd_requests_total\{method="Range",code="OK"\} [1-9]/m);
  });

  it('the npm package etcd3 uses keys, watches, leases, locks, software transactions and elections', async () => {
    expect(
      await runProgram(process.execPath, 'npm-client.cjs', { NODE_PATH: join(etcdClientHome(), 'node_modules') }),
    ).toEqual({
      succeeded: true,
      sorted: ['color/b', 'color/a'],
      events: ['put color/a blue', 'put color/b red', 'put color/a green', 'delete color/b red'],
      lease: { TTL: '600', before: 'yes', after: null },
      contended: 'EtcdLockFailedError',
      counter: 3,
      leaders: ['first', 'second'],
    });
  });

  it('the Python package etcd3 uses keys, watches, leases, locks and the status', async () => {
    expect(await runProgram(PYTHON, 'python-client.py')).toEqual({
      replaced: [true, false],
      sorted: ['red', 'green'],
      deleted: 2,
      events: [
        ...['a', 'b', 'a'].map((key) => `PutEvent python/color/${key}`),
        ...['a', 'b'].map((key) => `DeleteEvent python/color/${key}`),
      ],
      lease: { renewed: 600, keys: ['python/leased'], after: null },
      locked: [true, false],
      members: ['n1'],
      leader: 'n1',
    });
  });
});
