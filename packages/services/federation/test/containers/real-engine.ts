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
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { sha256Hex } from '@hypersync/base';
import { BackgroundProcess, runToCompletion } from '../../../../../test/harness/process.ts';
import { engineAddressFrom } from '../../src/containers/engine-address.ts';
import { Engine } from '../../src/containers/engine/engine.ts';

const PATH = process.env['PATH'] ?? '';
const PROGRAMS = ['dockerd', 'docker', 'containerd', 'runc', 'busybox', 'unshare'];
const COMMAND = ['/bin/sleep', '600'];

function findProgram(name: string): string | undefined {
  const candidates = PATH.split(delimiter).map((folder) => join(folder, name));
  return candidates.find((path) => existsSync(path));
}

/** Returns why this machine cannot run a private engine, or null. */
export function missingForEngine(): string | null {
  const missing = PROGRAMS.filter((name) => findProgram(name) === undefined);
  if (missing.length > 0) return `the PATH lacks ${missing.join(', ')}`;
  return process.getuid?.() === 0 ? null : 'dockerd needs root';
}

/**
 * An engine with its own /run and process namespace, so that it shares nothing with the machine's Docker, and its
 * containers end with it. All of its images are named after a registry on loopback, so it never pulls from another.
 */
export class RealEngine implements AsyncDisposable {
  readonly #folder = mkdtempSync(join(tmpdir(), 'dockerd-'));
  readonly host = `unix://${join(this.#folder, 'docker.sock')}`;
  /** The only layer of every image. */
  readonly layer = busyboxLayer(this.#folder);
  readonly #namespaces: readonly string[];
  #daemon: BackgroundProcess | undefined;

  /** With a network namespace of its own, the engine can create networks, but cannot reach the registry. */
  constructor(network: 'shared' | 'own') {
    this.#namespaces = ['--mount', '--pid', '--mount-proc', '--kill-child', ...(network === 'own' ? ['--net'] : [])];
  }

  async start(): Promise<void> {
    const configFile = join(this.#folder, 'config.json');
    // Older engines would write their key outside this folder.
    const writesKey = /version (?:1\d|20)\./.test(
      execFileSync(findProgram('dockerd')!, ['--version'], { encoding: 'utf8' }),
    );
    writeFileSync(configFile, JSON.stringify(writesKey ? { 'deprecated-key-path': join(this.#folder, 'key') } : {}));
    const flags = [
      `--host=${this.host}`,
      `--config-file=${configFile}`,
      `--data-root=${join(this.#folder, 'data')}`,
      ...'--exec-root=/run/engine --pidfile=/run/engine.pid'.split(' '),
      ...'--bridge=none --iptables=false --ip-forward=false --ip-masq=false'.split(' '),
    ];
    // The shell stays as the first process of the namespace, which has to reap orphans.
    const script = 'mount -t tmpfs tmpfs /run && dockerd "$@"; exit';
    this.#daemon = new BackgroundProcess('unshare', [...this.#namespaces, 'sh', '-c', script, '-', ...flags], {
      // The engine runs its own program twice for each container, and spends a third of each start collecting garbage.
      env: { PATH, GOGC: '400' },
      maxOutputLength: 10_000,
    });
    await this.#daemon.untilReady(() => this.#connect(), { intervalMs: 100, timeoutMs: 120_000 });
  }

  /** Ends the engine and its containers at once, as a power cut does. */
  async kill(): Promise<void> {
    await this.#daemon?.stop('SIGKILL');
  }

  /** Runs the Docker client against this engine, and returns its output. */
  async docker(...args: readonly string[]): Promise<string> {
    const env = { PATH, DOCKER_HOST: this.host, DOCKER_CONFIG: join(this.#folder, 'client') };
    const { code, stdout, stderr } = await runToCompletion('docker', args, { env });
    if (code !== 0) throw new Error(`docker ${args.join(' ')} failed: ${stderr}`);
    return stdout.trim();
  }

  /** Creates an image with the given Dockerfile instructions, and returns its name. */
  async importImage(name: string, ...instructions: readonly string[]): Promise<string> {
    const changes = [`CMD ${JSON.stringify(COMMAND)}`, ...instructions].map((change) => `--change=${change}`);
    await this.docker('import', ...changes, join(this.#folder, 'layer.tar'), name);
    return name;
  }

  /** Removes every container, and with it its control group, which would outlast the engine. */
  async clear(): Promise<void> {
    const engine = await this.#connect();
    // One at a time, because some of them share a network. A container with --rm may already be on its way out.
    for (const { id } of await engine.containers({})) await engine.remove(id).catch(() => {});
  }

  /** Returns the end of the engine's log. */
  log(): string {
    return this.#daemon?.output() ?? '';
  }

  async [Symbol.asyncDispose](): Promise<void> {
    try {
      if (this.#daemon?.isRunning) await this.clear();
    } finally {
      await this.kill();
      rmSync(this.#folder, { recursive: true, force: true, maxRetries: 5 });
    }
  }

  #connect(): Promise<Engine> {
    return Engine.connect(engineAddressFrom({ DOCKER_HOST: this.host }), 60_000);
  }
}

function busyboxLayer(folder: string): Buffer {
  const bin = join(folder, 'image', 'bin');
  mkdirSync(bin, { recursive: true });
  copyFileSync(findProgram('busybox')!, join(bin, 'busybox'));
  for (const name of ['cat', 'false', 'sh', 'sleep']) symlinkSync('busybox', join(bin, name));
  execFileSync(join(bin, 'busybox'), ['tar', '-cf', '../layer.tar', 'bin'], { cwd: join(folder, 'image') });
  return readFileSync(join(folder, 'layer.tar'));
}

/** Serves the pull side of the registry API by the rules of the stand-in engine, and returns its host and port. */
export async function serveRegistry(layer: Buffer, cleanup: AsyncDisposableStack): Promise<string> {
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
