// @module-tag slow
/** @file `POST /deploy` over HTTP. */
import { LIMITS } from '@hypersync/base';
import fastify from 'fastify';
import { describe, expect, it, onTestFinished } from 'vitest';
import { signedDeployTarget } from '../../src/containers/deploy-auth.ts';
import { addDeployRoute, type DeployRouteOptions } from '../../src/containers/deploy-route.ts';
import { parseImageReference } from '../../src/containers/engine/image-reference.ts';
import { Seals, signRequest } from '../../src/protocol/signing.ts';
import { eventually, IMAGE, standInRig } from './handover-rig.ts';

const BEARER = { authorization: 'Bearer second-token' };
const BODY = JSON.stringify({ image: IMAGE });
const DIGEST = `sha256:${'a'.repeat(64)}`;

/** Starts an agent. With the `engine` of an earlier one, it stands for that agent after a restart. */
async function serve(options: Partial<DeployRouteOptions> = {}, engine?: Awaited<ReturnType<typeof standInRig>>) {
  const { rig, standIn } = engine ?? (await standInRig());
  const { role, handover, lead } = await rig.agent('a');
  await lead(7);
  standIn.calls.length = 0;
  const { environment } = rig;
  const app = fastify({ forceCloseConnections: true });
  const credentials = { deployTokens: () => ['first-token', 'second-token'], seals: new Seals(['new', 'old']) };
  addDeployRoute(app, { environment, nodeId: 'a', role, handover, log: () => {}, ...credentials, ...options });
  const origin = await app.listen({ host: '127.0.0.1', port: 0 });
  onTestFinished(() => app.close());
  const post = async (
    body: string,
    headers: Record<string, string> = BEARER,
    path = '/deploy',
    init: RequestInit = {},
  ) => {
    const response = await fetch(origin + path, { method: 'POST', headers, body, ...init });
    return { status: response.status, body: (await response.json()) as Record<string, unknown> };
  };
  return { post, role, rig, standIn, environment, target: signedDeployTarget(environment, 'a') };
}

function sign(target: string, seal = 'old', now = Date.now()): Record<string, string> {
  return signRequest(new Seals([seal]), { method: 'POST', target, body: Buffer.from(BODY) }, now);
}

describe('authentication', () => {
  it.for(['application/json', 'application/x-www-form-urlencoded'])(
    'accepts a token with a body of type %s',
    async (type) => {
      const { post } = await serve();
      const answer = await post(BODY, { ...BEARER, 'content-type': type });
      expect(answer).toMatchObject({ status: 200, body: { status: 'deployed', node: 'a', fencingToken: 7 } });
    },
  );

  it('accepts a signed request once', async () => {
    const { post, target } = await serve();
    const headers = sign(target);
    expect(await post(BODY, headers, target)).toMatchObject({ status: 200 });
    expect(await post(BODY, headers, target)).toMatchObject({
      status: 401,
      body: { detail: 'The nonce was already used.' },
    });
  });

  it('refuses the replay of a deploy or a removal after a restart, although the timestamp is ahead', async () => {
    const before = await serve();
    const { target, standIn } = before;
    const ahead = Date.now() + 200_000;
    const path = signedDeployTarget(before.environment, 'a', 'app');
    const removal = signRequest(new Seals(['new']), { method: 'DELETE', target: path, body: Buffer.alloc(0) }, ahead);
    const deploy = sign(target, 'old', ahead);
    expect((await before.post(BODY, deploy, target)).status).toBe(200);
    expect((await before.post('', removal, path, { method: 'DELETE' })).status).toBe(200);

    const { post } = await serve({}, before);
    const refusal = { status: 401, body: { detail: 'The nonce was already used.' } };
    expect(await post(BODY, deploy, target)).toMatchObject(refusal);
    expect(standIn.containers.size).toBe(0);
    expect((await post(BODY, sign(target, 'old', ahead), target)).status).toBe(200);
    expect(await post('', removal, path, { method: 'DELETE' })).toMatchObject(refusal);
    expect(standIn.containers.size).toBe(1);
  });

  it('records the nonce that a witness received while its engine was down, and again after a prune', async () => {
    const engine = await standInRig();
    const { rig, standIn } = engine;
    const witness = await rig.agent('a', { checkMs: 20 });
    const { post, target } = await serve({ role: witness.role, handover: witness.handover }, engine);
    const headers = sign(target, 'old', Date.now() + 200_000);
    await standIn.suspend();
    expect((await post(BODY, headers, target)).body).toMatchObject({ status: 'not-leader' });
    await standIn.resume();
    const recorded = () => eventually(() => expect([...standIn.volumes.keys()].join()).toContain('hypersync-nonce-'));
    await recorded();
    standIn.volumes.clear();
    await recorded();
    expect((await (await serve({}, engine)).post(BODY, headers, target)).status).toBe(401);
  });

  it('removes the volume of a nonce once its timestamp is refused', async () => {
    let now = Date.now() + 1_000_000;
    const { post, target, standIn } = await serve({ now: () => now });
    await post(BODY, sign(target, 'old', now), target);
    now += 301_000;
    await post(BODY, sign(target, 'old', now), target);
    expect([...standIn.volumes.keys()].filter((name) => name.startsWith('hypersync-nonce-'))).toHaveLength(1);
  });

  it('refuses every other request and changes nothing', async () => {
    const { post, target, standIn, environment } = await serve();
    const [otherNode, otherEnvironment] = [signedDeployTarget(environment, 'b'), signedDeployTarget('staging', 'a')];
    const refusals = [
      [await post(BODY, {}), /no credential/],
      [await post(BODY, { authorization: 'Bearer second' }), /token is wrong/],
      [await post(BODY, { authorization: 'Bearer old' }), /token is wrong/],
      [await post(BODY, sign(target, 'unknown'), target), /signature is wrong/],
      [await post('{"image":"other"}', sign(target), target), /signature is wrong/],
      [await post(BODY, sign(otherNode), target), /signature is wrong/],
      [await post(BODY, sign(otherNode), otherNode), /not signed for this agent/],
      [await post(BODY, sign(otherEnvironment), otherEnvironment), /not signed for this agent/],
      [await post(BODY, { ...sign(target), 'x-federation-timestamp': 'now' }, target), /malformed/],
      [await post(BODY, sign(target, 'old', Date.now() + 400_000), target), /from the agent's clock/],
      [await post(BODY, sign(target, 'old', Date.now() - 400_000), target), /from the agent's clock/],
      [await post(BODY, sign(target, 'old', Date.now() - 100_000), target), /before the agent started/],
    ] as const;
    for (const [answer, reason] of refusals)
      expect(answer).toMatchObject({ status: 401, body: { code: 'HS-2551', detail: expect.stringMatching(reason) } });
    expect(standIn.calls).toEqual([]);
  });

  it('remembers a nonce for as long as its timestamp is valid', async () => {
    let now = 1_800_000_000_000;
    const { post, target } = await serve({ now: () => now });
    const early = sign(target, 'old', now + 290_000);
    expect((await post(BODY, early, target)).status).toBe(200);
    now += 580_000;
    expect((await post(BODY, sign(target, 'old', now), target)).status).toBe(200);
    expect((await post(BODY, early, target)).body['detail']).toBe('The nonce was already used.');
  });

  it('accepts signed requests after the clock was set back to before the start', async () => {
    let now = 1_900_000_000_000;
    const { post, target } = await serve({ now: () => now });
    now = 1_800_000_000_000;
    expect((await post(BODY, sign(target, 'old', now), target)).status).toBe(200);
    expect((await post(BODY, sign(target, 'old', now - 200_000), target)).status).toBe(401);
  });

  it('applies to a removal, whose signature covers the method and the name', async () => {
    const { post, environment } = await serve();
    await post(BODY);
    const target = signedDeployTarget(environment, 'a', 'app');
    const signed = (method: string) =>
      signRequest(new Seals(['new']), { method, target, body: Buffer.alloc(0) }, Date.now());
    const remove = (headers: Record<string, string>, path = target) => post('', headers, path, { method: 'DELETE' });
    expect((await remove({})).status).toBe(401);
    expect((await remove(signed('POST'))).status).toBe(401);
    expect((await remove(signed('DELETE'), signedDeployTarget(environment, 'a', 'db'))).status).toBe(401);
    expect(await remove(signed('DELETE'))).toMatchObject({ status: 200, body: { status: 'removed', name: 'app' } });
    expect(await remove(BEARER, '/deploy/app')).toMatchObject({ status: 404, body: { code: 'HS-2554' } });
    expect((await remove(BEARER, '/deploy/a%2F..%2Fb')).status).toBe(400);
  });

  it('says what to set if neither a token nor a seal is configured', async () => {
    const { post } = await serve({ deployTokens: () => [], seals: null });
    const hint = expect.stringContaining('BRH_DEPLOY_TOKEN or DOMINION_SEAL');
    expect(await post(BODY)).toMatchObject({ status: 403, body: { code: 'HS-2550', hint } });
  });
});

it('a witness names the leader to an authenticated caller', async () => {
  const { post, role, standIn } = await serve();
  role.setLeader('b', { address: 'https://b.example:7000' });
  const reason = 'Agent "a" is not the leader. The leader is "b".';
  const body = { status: 'not-leader', reason, leader: 'b', leaderAddress: 'https://b.example:7000', code: 'HS-2520' };
  expect(await post(BODY)).toEqual({ status: 409, body });
  expect((await post(BODY, {})).status).toBe(401);
  role.setLeader(null);
  expect((await post(BODY)).body).toMatchObject({ status: 'not-leader', leader: null, leaderAddress: null });
  expect(standIn.calls).toEqual([]);
});

describe('the body', () => {
  it('reaches the engine field by field', async () => {
    const { post, standIn, environment } = await serve();
    const auth = { username: 'ci', password: '???>>>~' };
    const ports = [
      { container: 80, host: 8080 },
      { container: 80, host: 81, address: '::1' },
      { container: 53, host: 53, protocol: 'udp' },
    ];
    const fields = {
      name: 'site',
      command: ['echo', '$(id); x'],
      env: { A: 'b=c\n' },
      ports,
      network: 'back',
      restart: 'no',
      auth,
    };
    expect((await post(JSON.stringify({ image: `team/web@${DIGEST}`, ...fields }))).status).toBe(200);
    expect(standIn.find(`${environment}-site`)!.config).toMatchObject({
      Cmd: ['echo', '$(id); x'],
      Env: ['A=b=c\n'],
      ExposedPorts: { '80/tcp': {}, '53/udp': {} },
      HostConfig: {
        NetworkMode: 'back',
        RestartPolicy: { Name: 'no' },
        PortBindings: {
          '80/tcp': [
            { HostIp: '', HostPort: '8080' },
            { HostIp: '::1', HostPort: '81' },
          ],
          '53/udp': [{ HostIp: '', HostPort: '53' }],
        },
      },
    });
    const header = String(standIn.calls.find(({ action }) => action === 'pull')!.headers['x-registry-auth']);
    expect(header).toMatch(/^[\w-]+=$/);
    expect(JSON.parse(Buffer.from(header, 'base64url').toString())).toEqual(auth);
  });

  it('is refused with the field that is wrong, and changes nothing', async () => {
    const { post, standIn } = await serve();
    const withField = (fields: object): string => JSON.stringify({ image: IMAGE, ...fields });
    const mistakes = [
      ['', /not valid JSON/],
      ['{"env":{"KEY":hunter2}}', /^(?!.*hunter2).*not valid JSON/],
      ['{"image":"a","image":"b"}', /repeats a key/],
      ['[]', /must be a JSON object/],
      ['{}', /"image" is required/],
      ['{"image":7}', /"image" must be a string/],
      [withField({ image: 'x'.repeat(64) }), /"name" is required/],
      [withField({ privileged: true }), /"privileged" is unknown/],
      [withField({ constructor: 1 }), /"constructor" is unknown/],
      [withField({ name: '../other' }), /"name" must be/],
      [withField({ network: 'container:other' }), /"network" must be/],
      [withField({ command: 'sleep 1' }), /"command" must be a list/],
      [withField({ command: Array.from({ length: LIMITS.deployListed + 1 }, () => 'a') }), /at most 256 entries/],
      [withField({ command: ['a\0'] }), /"command\[0\]" must be a string/],
      [withField({ env: { 'A=B': 'c' } }), /not a variable name/],
      [withField({ env: { A: 'x'.repeat(LIMITS.deployTextBytes + 1) } }), /"env.A" must be a string of at most/],
      [withField({ ports: [{ container: 80, host: 65_536 }] }), /"ports\[0\].host" must be/],
      [withField({ ports: [{ container: 80 }] }), /"ports\[0\].host" is required/],
      [withField({ restart: 'always' }), /one of no, on-failure, unless-stopped/],
      [withField({ volumes: [{ source: '/srv/../etc', target: '/data' }] }), /source" must be/],
      [withField({ volumes: [{ source: './data', target: '/data' }] }), /source" must be/],
      [withField({ volumes: [{ source: 'data', target: '//' }] }), /target" must be/],
      [withField({ volumes: [{ source: 'data', target: '/a', options: {} }] }), /options" is unknown/],
      [withField({ volumes: ['/a', '/a/'].map((target) => ({ source: 'data', target })) }), /a target twice/],
      [withField({ limits: { memory: '1 lot' } }), /"limits.memory" must be/],
      [withField({ limits: { cpus: 0 } }), /"limits.cpus" must be/],
      [withField({ limits: { pids: -1 } }), /"limits.pids" must be/],
      [withField({ reset: ['Usr'] }), /must be one of .*User/],
      [withField({ auth: null }), /"auth" must be a JSON object/],
    ] as const;
    for (const [body, reason] of mistakes)
      expect(await post(body)).toMatchObject({
        status: 400,
        body: { code: 'HS-2547', detail: expect.stringMatching(reason) },
      });
    expect(await post('{"image":"app; reboot"}')).toMatchObject({ status: 400, body: { code: 'HS-2546' } });
    expect(await post(' '.repeat(LIMITS.deployBytes + 1))).toMatchObject({ status: 413, body: { code: 'HS-1008' } });
    expect(standIn.calls).toEqual([]);
  });
});

describe('an image reference', () => {
  it.for([
    ['web', 'web', 'latest'],
    ['localhost:5000', 'localhost', '5000'],
    ['localhost:5000/web', 'localhost:5000/web', 'latest'],
    ['Registry.example/a__b/c--d.e:V_1.0-x', 'Registry.example/a__b/c--d.e', 'V_1.0-x'],
    ['a_b/c', 'a_b/c', 'latest'],
    [`[::1]:5000/web:1@${DIGEST}`, '[::1]:5000/web', DIGEST],
  ] as const)('%s is valid', ([text, repository, version]) => {
    expect(parseImageReference(text)).toEqual({ text, repository, version });
  });

  it('is refused if it is outside the grammar', () => {
    const names = [
      '',
      'Web',
      '-web',
      'web-',
      'a..b',
      'a___b',
      'a//b',
      '/web',
      '../web',
      'web\n',
      'web?all=1',
      'wéb',
      '$(id)',
    ];
    const hosts = ['https://host/web', 'host:port/web', '-host.example/web', 'user@host/web'];
    const versions = [
      'web:',
      'web:.1',
      'web:1:2',
      `web:${'1'.repeat(129)}`,
      'web@sha256:abc',
      `web@md5:${'a'.repeat(32)}`,
    ];
    for (const text of [...names, ...hosts, ...versions, 'a'.repeat(64), DIGEST, 'x'.repeat(256)])
      expect(() => parseImageReference(text), text).toThrow(expect.objectContaining({ code: 'HS-2546' }));
  });
});
