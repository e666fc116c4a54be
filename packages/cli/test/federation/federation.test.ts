// @module-tag slow
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import { startStandInEngine } from '../../../services/federation/test/stand-in-engine.ts';
import { fixtureHost } from '../../../runtime/host/test/fixture-host.ts';
import { realMechanism } from '../../../runtime/host/test/real-mechanism.ts';
import { FederationWorkspace, PATIENT, type Service } from './federation-workspace.ts';
import { Workspace } from '../served-nodes.ts';

const FORGE = 'forge --listen 127.0.0.1:0 --data-dir forge';
const SEAL = { DOMINION_SEAL: 'a-shared-secret' };
const FAST = { BRH_HEARTBEAT_INTERVAL: '0.1', BRH_LEADER_POLL_INTERVAL: '0.05', BRH_LISTEN: '127.0.0.1:0' };

async function withForge(workspace: FederationWorkspace) {
  const forge = await workspace.start(SEAL, FORGE);
  return { ...SEAL, FORGE_DOMINION_ROOT: forge.url, BRH_ENV: 'production' };
}

async function deploy({ url }: Service, token: string): Promise<{ http: number; body: unknown }> {
  const headers = { authorization: `Bearer ${token}` };
  const answer = await fetch(`${url}/deploy`, { method: 'POST', headers, body: '{"image":"web:1"}' });
  return { http: answer.status, body: await answer.json() };
}

describe('with only the required variables', () => {
  it('a single agent leads alone and says so', async () => {
    const workspace = new FederationWorkspace();
    const agent = await workspace.start({ BRH_NODE_ID: 'brh-dev', BRH_ENV: 'dev' }, 'agent');
    expect(agent.started).toMatchObject({ mode: 'alone', role: 'leader', forge: null, handover: { enabled: false } });
    expect(agent.log()).toMatch(/Container handover is off.*runs alone and leads/s);
    expect((await workspace.run({}, `status --agent ${agent.url}`)).out).toMatch(/leads alone.*Handover +off: /s);
    expect(await agent.stop()).toBe(0);
    expect(await workspace.run({}, `status --agent ${agent.url}`)).toMatchObject({ code: 69 });
  });

  it('two agents on one machine elect one leader, and the other one succeeds it', async () => {
    const workspace = new FederationWorkspace();
    // Only the pace is set, because a handover between the two takes several heartbeats.
    const { BRH_LISTEN: _listen, ...pace } = FAST;
    const env = { ...(await withForge(workspace)), ...pace };
    const first = await workspace.start({ ...env, BRH_NODE_ID: 'brh-prod-01' }, 'agent');
    const second = await workspace.start({ ...env, BRH_NODE_ID: 'brh-prod-02' }, 'agent');
    expect(second.url).not.toBe(first.url);
    // The later start has the higher epoch, unless both fell into the same second. The first agent then steps down.
    await expect.poll(async () => (await second.status()).leader, PATIENT).not.toBeNull();
    const { leader, peers } = await second.status();
    expect(leader).toBe(peers[0]!.nodeId);
    expect(await workspace.json(env, 'status')).toMatchObject({
      environments: [{ environment: 'production', method: 'highest-epoch', leader, activePeers: 2 }],
    });
    expect((await workspace.run(env, 'status')).out).toMatch(new RegExp(`^${leader} +leader +active`, 'm'));

    const [leaving, successor] = leader === 'brh-prod-01' ? [first, 'brh-prod-02'] : [second, 'brh-prod-01'];
    expect(await leaving.stop()).toBe(0);
    expect(await workspace.json(env, 'history --limit 1')).toMatchObject({
      entries: [{ kind: 'leader-elected', leader: successor }],
    });
    expect((await workspace.run(env, 'history')).out).toMatch(new RegExp(`leader-elected +${successor}`));
  });
});

describe('an agent', () => {
  it('deploys as the leader, refers to the leader as a witness, and reports both', async () => {
    const engine = await startStandInEngine();
    onTestFinished(() => engine.close());
    const workspace = new FederationWorkspace();
    const own = { DOCKER_HOST: engine.host, BRH_DEPLOY_TOKEN: 'token', BRH_HANDOVER_STARTUP_WAIT: '0' };
    const env = { ...(await withForge(workspace)), ...FAST, ...own, BRH_PREFERRED_LEADER: 'a' };
    const a = await workspace.start({ ...env, BRH_NODE_ID: 'a' }, 'agent');
    const b = await workspace.start({ ...env, BRH_NODE_ID: 'b' }, 'agent');
    expect(await deploy(b, 'token')).toMatchObject({ body: { status: 'not-leader', leaderAddress: a.url } });
    expect(await deploy(a, 'token')).toMatchObject({ http: 200 });
    const codes = (path: string) => Promise.all([a, b].map(async ({ url }) => (await fetch(url + path)).status));
    expect(await Promise.all(['/health', '/health/leader', '/other'].map(codes))).toEqual([
      [200, 200],
      [200, 503],
      [404, 404],
    ]);

    await a.stop();
    await expect.poll(async () => (await b.status()).handover.containers.length, PATIENT).toBe(1);
    // The old leader has stopped the container before the new one has started it.
    expect([...engine.containers.values()]).toMatchObject([{ state: 'running', starts: 2 }]);
    const metrics = await (await fetch(`${b.url}/metrics`)).text();
    for (const name of ['is_leader', 'role_changes_total', 'forge_reachable', 'handover_enabled', 'containers'])
      expect(metrics).toContain(`hypersync_federation_agent_${name}{environment="production",node="b"} 1\n`);
  });

  it.each(['BRH_CONSENSUS_ENABLED', 'BRH_HEARTBEAT_ENABLED'])('with %s=false only follows', async (variable) => {
    const workspace = new FederationWorkspace();
    const env = { ...(await withForge(workspace)), ...FAST };
    const observer = await workspace.start(
      { ...env, BRH_NODE_ID: 'a', BRH_PRIORITY: '9', [variable]: 'false' },
      'agent',
    );
    expect(observer.started).toMatchObject({ mode: 'observer', role: 'witness', leader: null });
    const { url } = await workspace.start({ ...env, BRH_NODE_ID: 'b' }, 'agent');
    await expect.poll(observer.status, PATIENT).toMatchObject({ role: 'witness', leader: 'b', leaderAddress: url });
  });

  it('exits if its port is taken or the forge refuses its seal', async () => {
    const workspace = new FederationWorkspace();
    const env = { ...(await withForge(workspace)), BRH_NODE_ID: 'a' };
    const taken = await workspace.run(env, `agent --listen ${new URL(env.FORGE_DOMINION_ROOT).host}`);
    expect(taken).toMatchObject({ code: 69, err: expect.stringContaining('HS-2560') });
    const refused = await workspace.run({ ...env, ...FAST, DOMINION_SEAL: 'another' }, 'agent');
    expect(refused).toMatchObject({ code: 77, err: expect.stringContaining('HS-2501') });
    expect(await workspace.json(env, 'status')).toMatchObject({ environments: [] });
  });

  it('uses consensus-lease with the credentials of a node or a client, and is steered without a forge', async () => {
    const nodes = new Workspace(fixtureHost([await realMechanism('raft')]));
    await nodes.certify(['n1'], 'raft');
    await nodes.succeed({}, 'certs --clients agents=write --out cluster');
    await nodes.serve(nodes.on('n1')).started;
    const config = nodes.on('n1')['CONSENSUS_CONFIG']!;
    const address = /client_address: (\S+)/.exec(readFileSync(config, 'utf8'))![1];
    const files = `${nodes.folder}/cluster/clients/agents`;
    const workspace = new FederationWorkspace();
    const env = { BRH_ENV: 'production', BRH_LISTEN: '127.0.0.1:0' };
    const a = await workspace.start(env, `agent --node-id a --node-config ${config}`);
    await expect.poll(a.status, PATIENT).toMatchObject({ method: 'consensus-lease', role: 'leader' });
    const credentials = `--ca ${files}/ca.crt --cert ${files}/client.crt --key ${files}/client.key`;
    const b = await workspace.start(env, `agent --node-id b --clients ${address} ${credentials}`);
    await expect.poll(b.status, PATIENT).toMatchObject({ leader: 'a', leaderAddress: a.url });
    const { fencingToken } = await a.status();
    await a.stop();
    await expect.poll(async () => (await b.status()).fencingToken ?? 0, PATIENT).toBeGreaterThan(fencingToken!);
    expect(await workspace.json({}, `status --agent ${b.url}`)).toMatchObject({ role: 'leader' });

    await workspace.start(env, `agent --node-id c --node-config ${config}`);
    const cluster = `--clients ${address} ${credentials}`;
    expect(await workspace.json(env, `switchover --to c ${cluster}`)).toMatchObject({ previous: 'b', leader: 'c' });
    expect(await workspace.run(env, `switchover --to a ${cluster}`)).toMatchObject({ code: 65 });
    const environments = [{ environment: 'production', leader: 'c', activePeers: 2 }];
    expect(await workspace.json({}, `status ${cluster}`)).toMatchObject({ forge: null, environments });
    expect((await workspace.run({}, `status ${cluster}`)).out).toMatch(/^c +leader +active.* unavailable$/m);
    await expect
      .poll(() => workspace.json({ BRH_CLUSTER_CONFIG: config }, 'history --limit 1'), PATIENT)
      .toMatchObject({ entries: [{ leader: 'c', previous: 'b', reason: 'switchover' }] });

    const ofAgent = { BRH_CLUSTER_CONFIG: config, BRH_LISTEN: new URL(b.url).host };
    expect(await workspace.json(ofAgent, 'status')).toMatchObject({
      kind: 'federation-agent',
      nodeId: 'b',
      environments,
    });
    await b.stop();
    expect(await workspace.json(ofAgent, 'status')).toMatchObject({ kind: 'federation-status' });
  });
});

it('SIGHUP rotates the seal and the deploy token, and keeps both if a file is unusable', async () => {
  const workspace = new FederationWorkspace();
  workspace.write('forge-seals', 'old\n');
  workspace.write('seals', 'old\n');
  workspace.write('tokens', 'first\n');
  const forge = await workspace.start({}, `${FORGE} --seal-file forge-seals`);
  const env = { ...FAST, FORGE_DOMINION_ROOT: forge.url, BRH_ENV: 'production', BRH_NODE_ID: 'a' };
  const agent = await workspace.start(env, 'agent --seal-file seals --deploy-token-file tokens');
  const reload = (service: Service, files: Record<string, string>): void => {
    for (const [name, content] of Object.entries(files)) workspace.write(name, content);
    service.hangUp();
  };
  const accepted = () =>
    Promise.all(['first', 'second'].map(async (token) => (await deploy(agent, token)).http !== 401));

  reload(agent, { seals: '\n', tokens: 'second\n' });
  expect(agent.log()).toContain('The reload failed');
  expect(await accepted()).toEqual([true, false]);

  reload(forge, { 'forge-seals': 'old\r\nnew\r\n' });
  reload(agent, { seals: 'new\n' });
  expect(await accepted()).toEqual([false, true]);
  reload(forge, { 'forge-seals': 'new\n' });
  expect(await workspace.run({ ...env, DOMINION_SEAL: 'old' }, 'status')).toMatchObject({ code: 77 });
  // The forge accepts the agent's sign-off only under the new seal.
  await agent.stop();
  expect(await workspace.json(env, 'status')).toMatchObject({ environments: [{ leader: null }] });
});

it('the forge and an agent serve TLS, and dominion:// reaches the forge with a private CA', async () => {
  const nodes = new Workspace(fixtureHost());
  await nodes.certify(['n1'], 'raft');
  const files = `${nodes.folder}/cluster/n1`;
  const tls = `--tls-cert ${files}/node.crt --tls-key ${files}/node.key`;
  const workspace = new FederationWorkspace();
  const { url } = await workspace.start(SEAL, `${FORGE} ${tls}`);
  const env = { ...SEAL, ...FAST, BRH_ENV: 'production', FORGE_DOMINION_ROOT: url.replace('https:', 'dominion:') };
  expect(await workspace.run(env, 'status')).toMatchObject({ code: 69 });
  const trusting = { ...env, BRH_FORGE_CA: `${files}/ca.crt` };
  const agent = await workspace.start(trusting, `agent --node-id a ${tls}`);
  expect(await workspace.json(trusting, `status --agent ${agent.url}`)).toMatchObject({
    address: expect.stringMatching(/^https:/),
    role: 'leader',
    forge: { url, reachable: true },
  });
});

it('the forge forwards its history to the ledger of bridge.runtime.yaml', async () => {
  const received: string[] = [];
  const ledger = createServer((request, response) => {
    void text(request).then((body) => (received.push(`${request.headers.authorization} ${body}`), response.end()));
  });
  await new Promise<void>((resolve) => ledger.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void ledger.close());
  const workspace = new FederationWorkspace();
  const url = `http://127.0.0.1:${(ledger.address() as AddressInfo).port}/entries`;
  workspace.write('token', 'ledger-token\n');
  workspace.write('bridge.runtime.yaml', `consensus:\n  ledger: { url: "${url}", token_file: token }\n`);
  await workspace.start({ ...(await withForge(workspace)), ...FAST, BRH_NODE_ID: 'a' }, 'agent');
  await expect.poll(() => received[0], PATIENT).toMatch(/^Bearer ledger-token .*leader-elected/);
});
