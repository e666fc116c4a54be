/** @file A private Docker engine in a temporary folder, and a registry on loopback for it to pull from. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createServer, request, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { sha256Hex } from '@hypersync/base';
import { BackgroundProcess } from '../../../../test/harness/process.ts';
import { engineAddressFrom } from '../src/containers/engine-address.ts';
import { Engine } from '../src/containers/engine.ts';

const DOCKERD = ['/usr/sbin/dockerd', '/usr/bin/dockerd'].find((path) => existsSync(path));
const BUSYBOX = '/usr/bin/busybox';
const COMMAND = ['/bin/sleep', '600'];

/**
 * The registry serves every name by the rules of the stand-in engine. The engine has `REGISTRY/app:1` from the start.
 * Even that name is in the registry, so that no mistake can make the engine pull from another one.
 */
export interface RealEngine {
  readonly host: string;
  readonly registry: string;
}

/** Starts the engine, or returns why this machine cannot run it. Disposing of `cleanup` stops and removes it. */
export async function startRealEngine(cleanup: AsyncDisposableStack): Promise<RealEngine | string> {
  if (DOCKERD === undefined || !existsSync(BUSYBOX)) return 'docker.io and busybox-static are not installed';
  if (process.getuid?.() !== 0) return 'dockerd needs root';
  if (existsSync('/run/containerd/containerd.sock')) return "dockerd would share this machine's containerd";

  const folder = mkdtempSync(join(tmpdir(), 'dockerd-'));
  cleanup.defer(() => rmSync(folder, { recursive: true, force: true }));
  const socketPath = join(folder, 'docker.sock');
  const host = `unix://${socketPath}`;
  writeFileSync(join(folder, 'empty.json'), '{}');
  const paths = { 'config-file': 'empty.json', 'data-root': 'data', 'exec-root': 'run', pidfile: 'pid' };
  const flags = [
    ...Object.entries(paths).flatMap(([flag, name]) => [`--${flag}`, join(folder, name)]),
    ...`--bridge=none --iptables=false --ip-forward=false --ip-masq=false`.split(' '),
  ];
  const env = { PATH: '/usr/sbin:/usr/bin:/sbin:/bin' };
  const daemon = new BackgroundProcess(DOCKERD, ['-H', host, ...flags], { env, stdio: ['ignore', 'ignore', 'pipe'] });
  cleanup.defer(async () => {
    daemon.child.kill();
    await daemon.exited;
  });

  const engine = await connect(host, daemon);
  if (engine === null) {
    await daemon.stop();
    return `dockerd did not start: ${daemon.output().trim().split('\n').at(-1)}`;
  }
  cleanup.defer(async () => {
    for (const { id } of await engine.containers({})) await engine.remove(id);
  });
  const layer = busyboxLayer(folder);
  const registry = await serveRegistry(layer, cleanup);
  const image = `${registry}/app:1`;
  const refusal = (await importImage(socketPath, image, layer)) ?? (await tryContainer(engine, image));
  if (refusal !== null) return `dockerd cannot run a container: ${refusal}`;
  return { host, registry };
}

async function connect(host: string, daemon: BackgroundProcess): Promise<Engine | null> {
  const deadline = performance.now() + 60_000;
  while (daemon.isRunning && performance.now() < deadline) {
    try {
      return await Engine.connect(engineAddressFrom({ DOCKER_HOST: host }), 30_000);
    } catch (error) {
      // Any other error is a fault of the client, which must fail the test instead of skipping it.
      if ((error as { code?: string }).code !== 'HS-2541') throw error;
      await sleep(200);
    }
  }
  return null;
}

function busyboxLayer(folder: string): Buffer {
  const bin = join(folder, 'image', 'bin');
  mkdirSync(bin, { recursive: true });
  copyFileSync(BUSYBOX, join(bin, 'busybox'));
  for (const name of ['sleep', 'false']) symlinkSync('busybox', join(bin, name));
  execFileSync(BUSYBOX, ['tar', '-cf', '../layer.tar', 'bin'], { cwd: join(folder, 'image') });
  return readFileSync(join(folder, 'layer.tar'));
}

async function importImage(socketPath: string, repo: string, layer: Buffer): Promise<string | null> {
  const query = new URLSearchParams({ fromSrc: '-', repo, changes: `CMD ${JSON.stringify(COMMAND)}` });
  const sent = request({ socketPath, agent: false, method: 'POST', path: `/images/create?${query.toString()}` }).end(
    layer,
  );
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  const answer = await text(response);
  return response.statusCode === 200 && !answer.includes('"error"') ? null : answer.trim();
}

async function tryContainer(engine: Engine, image: string): Promise<string | null> {
  return engine.start(await engine.create('trial', { Image: image, HostConfig: { NetworkMode: 'none' } }));
}

/** Serves the pull side of the registry API, and returns its host and port. */
async function serveRegistry(layer: Buffer, cleanup: AsyncDisposableStack): Promise<string> {
  const blobs = new Map<string, Buffer>();
  const describe = (type: string, content: Buffer): object => {
    const digest = `sha256:${sha256Hex(content)}`;
    blobs.set(digest, content);
    return { mediaType: `application/vnd.docker.${type}`, size: content.length, digest };
  };
  const rootfs = { type: 'layers', diff_ids: [`sha256:${sha256Hex(layer)}`] };
  const architecture = process.arch === 'x64' ? 'amd64' : process.arch;
  const mediaType = 'application/vnd.docker.distribution.manifest.v2+json';
  const layers = [describe('image.rootfs.diff.tar.gzip', gzipSync(layer, { level: 1 }))];
  // Each name has its own configuration, so that the engine has to download something for each.
  const manifestOf = (author: string): string => {
    const config = Buffer.from(JSON.stringify({ author, architecture, os: 'linux', config: { Cmd: COMMAND }, rootfs }));
    return JSON.stringify({ schemaVersion: 2, mediaType, config: describe('container.image.v1+json', config), layers });
  };
  const server = createServer(({ url = '' }, response) => {
    const [, name = '', kind, reference = ''] = /^\/v2\/(.+)\/(manifests|blobs)\/(.+)$/.exec(url) ?? [];
    if (url === '/v2/') response.end('{}');
    else if (kind === 'manifests' && !name.includes('missing'))
      response.setHeader('content-type', mediaType).end(manifestOf(name));
    else if (kind === 'blobs' && !name.includes('truncated')) response.end(blobs.get(reference));
    else {
      const code = kind === 'blobs' ? 'BLOB_UNKNOWN' : 'MANIFEST_UNKNOWN';
      response.writeHead(404, { 'content-type': 'application/json' }).end(JSON.stringify({ errors: [{ code }] }));
    }
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  cleanup.defer(() => server.close().closeAllConnections());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}
