// @module-tag slow
/** @file How the client finds and talks to an engine. */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import tls from 'node:tls';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LIMITS } from '@hypersync/base';
import { issueCertificates } from '@hypersync/network';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { BackgroundProcess } from '../../../../../test/harness/process.ts';
import { engineAddressFrom } from '../../src/containers/engine-address.ts';
import { Engine } from '../../src/containers/engine/engine.ts';
import { parseImageReference } from '../../src/containers/engine/image-reference.ts';
import { DEPLOYING_AGENT } from './fault-cases.ts';
import { standInRig } from './handover-rig.ts';

function connect(variables: Record<string, string> & { DOCKER_HOST: string }, timeoutMs = 30_000): Promise<Engine> {
  return Engine.connect(engineAddressFrom(variables), timeoutMs);
}

async function listen(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `tcp://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

function folderWith(files: Record<string, string>): string {
  const folder = mkdtempSync(join(tmpdir(), 'engine-tls-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content);
  return folder;
}

describe('DOCKER_HOST', () => {
  it('has the defaults of the Docker client', () => {
    expect(engineAddressFrom({ DOCKER_HOST: '' })).toMatchObject({ socketPath: '/var/run/docker.sock' });
    expect(engineAddressFrom({ DOCKER_HOST: 'tcp://[::1]' })).toMatchObject({ host: '::1', port: 2375 });
  });

  it.for(['ssh://host', 'unix://', '/run/engine.sock', 'tcp://', 'tcp://host:99999', 'tcp://host/path'])(
    'refuses %s',
    (host) => {
      expect(() => engineAddressFrom({ DOCKER_HOST: host })).toThrow(expect.objectContaining({ code: 'HS-2540' }));
    },
  );

  it('reaches an engine over TCP', async () => {
    const { standIn } = await standInRig();
    const { id } = standIn.addContainer('one');
    const engine = await connect({ DOCKER_HOST: await listen(createServer(standIn.serve.bind(standIn))) });
    expect(await engine.containers({})).toMatchObject([{ id, name: 'one' }]);
  });

  it('accepts a certificate for an IPv6 address, which the check of Node.js 26.3.1 to 26.5 refuses', async () => {
    const broken = vi.spyOn(tls, 'checkServerIdentity').mockReturnValue(new Error('The host does not match.'));
    onTestFinished(() => broken.mockRestore());
    const { standIn } = await standInRig();
    // This IPv6 address leads to 127.0.0.1, so the test needs no ::1.
    const { authority, nodes } = issueCertificates({ nodes: [{ id: 'engine', hosts: ['::ffff:7f00:1'] }] });
    const { certificate: cert, key } = nodes.get('engine')!;
    const host = await listen(createTlsServer({ cert, key }, standIn.serve.bind(standIn)));
    const DOCKER_HOST = host.replace('127.0.0.1', '[::ffff:7f00:1]');
    const DOCKER_CERT_PATH = folderWith({ 'ca.pem': authority.certificate });
    expect((await connect({ DOCKER_HOST, DOCKER_TLS_VERIFY: '1', DOCKER_CERT_PATH })).apiVersion).toBe('1.41');
  });

  it('reaches an engine over mutual TLS, and verifies it', async () => {
    const { standIn } = await standInRig();
    const issue = () => issueCertificates({ nodes: [{ id: 'engine', hosts: ['127.0.0.1'] }] });
    const { authority, nodes } = issue();
    const [ca, { certificate: cert, key }] = [authority.certificate, nodes.get('engine')!];
    const DOCKER_HOST = await listen(
      createTlsServer({ ca, cert, key, requestCert: true }, standIn.serve.bind(standIn)),
    );
    const using = async (files: Record<string, string>, flag = 'DOCKER_TLS_VERIFY') =>
      connect({ DOCKER_HOST, [flag]: '1', DOCKER_CERT_PATH: folderWith(files) });
    const files = { 'ca.pem': ca, 'cert.pem': cert, 'key.pem': key };
    for (const flag of ['DOCKER_TLS_VERIFY', 'DOCKER_TLS']) {
      expect((await using(files, flag)).apiVersion).toBe('1.41');
      await expect(using({ ...files, 'ca.pem': issue().authority.certificate }, flag)).rejects.toThrow(/certificate/);
    }
    await expect(using({ 'ca.pem': ca })).rejects.toMatchObject({ code: 'HS-2541' });
    await expect(using({ 'ca.pem': ca, 'cert.pem': cert })).rejects.toMatchObject({ code: 'HS-2540' });
  });
});

it('a deploy over mutual TLS is rolled back after the agent is killed', async () => {
  const { rig, standIn } = await standInRig();
  const { authority, nodes } = issueCertificates({ nodes: [{ id: 'engine', hosts: ['127.0.0.1'] }] });
  const ca = authority.certificate;
  const { certificate: cert, key } = nodes.get('engine')!;
  const host = await listen(createTlsServer({ ca, cert, key, requestCert: true }, standIn.serve.bind(standIn)));
  const env = { DOCKER_TLS: '1', DOCKER_CERT_PATH: folderWith({ 'ca.pem': ca, 'cert.pem': cert, 'key.pem': key }) };
  const { id } = await rig.runApp();
  const agent = new BackgroundProcess(process.execPath, [DEPLOYING_AGENT, host, rig.environment, rig.image], { env });
  let isDone = false;
  standIn.intercept = async (request) => {
    if (request.endsWith('/stop')) await agent.stop('SIGKILL');
    isDone ||= request.startsWith('DELETE /volumes');
  };
  expect(await agent.closed).toMatchObject({ signal: 'SIGKILL' });
  await expect.poll(() => isDone).toBe(true);
  expect([...standIn.containers.values()]).toMatchObject([{ id, state: 'running', starts: 2 }]);
});

describe('the client', () => {
  it.for([
    ['1.12', '1.40', '1.40'],
    ['1.44', '1.60', '1.51'],
    ['1.12', '1.39', null],
    ['1.55', '1.60', null],
  ] as const)('negotiates with an engine that has versions %s to %s', async ([oldest, newest, chosen]) => {
    const { standIn } = await standInRig();
    standIn.versions = { oldest, newest };
    const connecting = connect({ DOCKER_HOST: standIn.host });
    if (chosen === null) return expect(connecting).rejects.toMatchObject({ code: 'HS-2542' });
    expect([(await connecting).apiVersion, await (await connecting).containers({})]).toEqual([chosen, []]);
  });

  it('times out on an answer that never ends', async () => {
    const DOCKER_HOST = await listen(createServer((_request, response) => void response.write('{')));
    await expect(connect({ DOCKER_HOST }, 100)).rejects.toThrow(/unreachable: no answer within 0.1 s/);
  });

  it('refuses an answer that is not JSON or is too large', async () => {
    const { rig, standIn } = await standInRig();
    standIn.intercept = () => [200, '<html>'];
    await expect(rig.engine.containers({})).rejects.toThrow(/not the expected JSON/);
    standIn.intercept = () => [200, ' '.repeat(LIMITS.engineAnswerBytes + 1)];
    await expect(rig.engine.containers({})).rejects.toThrow(/exceeds/);
  });

  it('finds the error at the end of a long progress stream', async () => {
    const { rig, standIn } = await standInRig();
    standIn.intercept = () => [
      200,
      `${'{"status":"Downloading"}\r\n'.repeat(20_000)}{"errorDetail":{"message":"disk full"}}\r\n`,
    ];
    await expect(rig.engine.pull(parseImageReference('web'), undefined)).rejects.toThrow(/cannot pull web: disk full/);
  });
});
