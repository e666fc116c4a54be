/** @file Starts SeaweedFS and Azurite on loopback, with throwaway credentials and without telemetry. */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { toUtf8 } from '@hypersync/base';
import { BackgroundProcess } from '../../../../test/harness/process.ts';
import { COMPILE_CACHE } from '../../../../test/runner/compile-cache.ts';
import { installedOnDemand, TOOL_CACHE } from '../../../benchmark/src/on-demand.ts';
import { freePort } from '../../../runtime/network/src/primitives/free-port.ts';
import { openStore } from '../src/index.ts';

/** A running store with one empty bucket. */
export interface StoreServer extends AsyncDisposable {
  readonly endpoint: string;
  /** The variables that a program needs: the credentials and `HYPERSYNC_STORE_ENDPOINT`. */
  readonly env: Readonly<Record<string, string>>;
  /** Returns an unused location in the bucket, such as `s3://registry/tree-1`. */
  newLocation(): string;
}

/** Creates a bucket in SeaweedFS in which every object is locked for a day, and returns its location. */
export async function createLockedBucket({ endpoint, env }: StoreServer): Promise<string> {
  const { AwsClient } = await import('aws4fetch');
  const keys = { accessKeyId: env['AWS_ACCESS_KEY_ID']!, secretAccessKey: env['AWS_SECRET_ACCESS_KEY']! };
  const client = new AwsClient({ ...keys, service: 's3', retries: 0 });
  const requests = [
    ['', { headers: { 'x-amz-bucket-object-lock-enabled': 'true' } }],
    ['?object-lock', { body: DEFAULT_RETENTION }],
  ] as const;
  for (const [query, request] of requests) {
    const response = await client.fetch(`${endpoint}/locked${query}`, { method: 'PUT', ...request });
    if (!response.ok) throw new Error(await response.text());
  }
  return 's3://locked';
}

export const DEFAULT_RETENTION =
  '<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>' +
  '<Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>';

const BUCKET = 'registry';
/** The domain below which SeaweedFS takes a bucket from the Host header. It is never resolved. */
export const S3_DOMAIN = 's3.invalid';
const HOST = '127.0.0.1';
const START_MS = 90_000;
const SAVE_COMPILE_CACHE = new URL('../../../../test/harness/save-compile-cache.ts', import.meta.url).href;

/** Starts SeaweedFS, whose `weed` program must be on the PATH. */
export async function startSeaweed(): Promise<StoreServer> {
  const directory = mkdtempSync(join(tmpdir(), 'weed-'));
  const [accessKey, secretKey] = ['test-access-key', randomBytes(20).toString('hex')];
  const identity = {
    name: 'test',
    credentials: [{ accessKey, secretKey }],
    actions: ['Admin', 'Read', 'Write', 'List'],
  };
  writeFileSync(join(directory, 's3.json'), JSON.stringify({ identities: [identity] }));
  const port = await freePort();
  const args = ['server', `-dir=${directory}`, `-ip=${HOST}`, `-ip.bind=${HOST}`, '-master.telemetry=false'];
  args.push('-master.volumeSizeLimitMB=64', '-volume.max=32', '-volume.preStopSeconds=0');
  args.push('-s3', `-s3.port=${port}`, '-s3.port.iceberg=0', `-s3.config=${join(directory, 's3.json')}`);
  args.push(`-s3.localSocket=${join(directory, 's3.sock')}`, `-filer.localSocket=${join(directory, 'filer.sock')}`);
  args.push(`-s3.domainName=${S3_DOMAIN}`);
  for (const name of ['master', 'volume', 'filer']) args.push(`-${name}.port=${await freePort()}`);
  for (const name of ['master', 'volume', 'filer', 's3']) args.push(`-${name}.port.grpc=${await freePort()}`);
  const endpoint = `http://${HOST}:${port}`;
  const env = { AWS_ACCESS_KEY_ID: accessKey, AWS_SECRET_ACCESS_KEY: secretKey };
  const { AwsClient } = await import('aws4fetch');
  const client = new AwsClient({ accessKeyId: accessKey, secretAccessKey: secretKey, service: 's3', retries: 0 });
  const createBucket = async () => (await client.fetch(`${endpoint}/${BUCKET}`, { method: 'PUT' })).text();
  const variables = { GOGC: '400' };
  return run({ scheme: 's3', command: ['weed', ...args], variables, directory, endpoint, env, createBucket });
}

/** Returns the command that runs Azurite's Blob service, which is installed on first use. */
export function azuriteCommand(port: number, directory: string): string[] {
  const home = installedOnDemand(
    TOOL_CACHE,
    toUtf8(JSON.stringify({ private: true, dependencies: { azurite: '3.37.0' } })),
  );
  const command = [
    process.execPath,
    `--import=${SAVE_COMPILE_CACHE}`,
    join(home, 'node_modules/azurite/dist/src/blob/main.js'),
  ];
  command.push('--blobHost', HOST, '--blobPort', String(port), '--location', directory);
  command.push('--disableTelemetry', '--skipApiVersionCheck', '--silent');
  return command;
}

export async function startAzurite(): Promise<StoreServer> {
  const directory = mkdtempSync(join(tmpdir(), 'azurite-'));
  const [account, key, port] = ['testaccount', randomBytes(32).toString('base64'), await freePort()];
  const command = azuriteCommand(port, directory);
  const endpoint = `http://${HOST}:${port}/${account}`;
  const { ContainerClient, StorageSharedKeyCredential } = await import('@azure/storage-blob');
  const credential = new StorageSharedKeyCredential(account, key);
  const client = new ContainerClient(`${endpoint}/${BUCKET}`, credential, { retryOptions: { maxTries: 1 } });
  return run({
    scheme: 'azure',
    command,
    variables: { AZURITE_ACCOUNTS: `${account}:${key}`, NODE_COMPILE_CACHE: COMPILE_CACHE },
    directory,
    endpoint,
    env: { AZURE_STORAGE_ACCOUNT: account, AZURE_STORAGE_KEY: key },
    createBucket: () => client.createIfNotExists(),
  });
}

interface Launch {
  readonly scheme: 's3' | 'azure';
  readonly command: readonly string[];
  /** The server's own environment, besides PATH and HOME. */
  readonly variables: Readonly<Record<string, string>>;
  readonly directory: string;
  readonly endpoint: string;
  readonly env: Readonly<Record<string, string>>;
  readonly createBucket: () => Promise<unknown>;
}

/** Runs a server and waits until it accepts a write. */
async function run({ scheme, command, variables, directory, endpoint, ...launch }: Launch): Promise<StoreServer> {
  const [program = '', ...args] = command;
  const child = new BackgroundProcess(program, args, {
    cwd: directory,
    env: { PATH: process.env['PATH'], HOME: directory, TMPDIR: directory, ...variables },
    stdio: ['ignore', 'ignore', 'pipe'],
    maxOutputLength: 4000,
  });
  let locations = 0;
  const server: StoreServer = {
    endpoint,
    env: { ...launch.env, HYPERSYNC_STORE_ENDPOINT: endpoint },
    newLocation: () => `${scheme}://${BUCKET}/tree-${++locations}`,
    async [Symbol.asyncDispose]() {
      await child.stop('SIGKILL');
      rmSync(directory, { recursive: true, force: true });
    },
  };
  const store = await openStore({ location: `${scheme}://${BUCKET}/ready`, env: server.env, attempts: 1 });
  const write = async (): Promise<void> => {
    await launch.createBucket();
    await store.put('ready', randomBytes(4096));
    // A new SeaweedFS accepts a first write at once, but holds back others for about 15 seconds.
    await store.put('nested/ready', randomBytes(4096));
  };
  try {
    await child.untilReady(write, { intervalMs: 200, timeoutMs: START_MS });
    return server;
  } catch (error) {
    await server[Symbol.asyncDispose]();
    throw error;
  }
}
