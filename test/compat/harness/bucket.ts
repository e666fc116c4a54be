/** @file A stand-in for an S3 bucket on loopback, which keeps each object as a file. It checks no signatures. */
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';

export const BUCKET_TREE = 's3://registry/tree';

export interface Bucket extends Disposable {
  /** The variables that direct a program to the bucket. */
  readonly env: Readonly<Record<string, string>>;
}

interface Answer {
  readonly status: number;
  readonly body?: string | Buffer;
  readonly etag?: string;
}

export async function serveBucket(directory: string): Promise<Bucket> {
  const server = createServer((request, response) => {
    void buffer(request).then((content) => {
      const { status, body, etag } = answer(directory, request, content);
      return response.writeHead(status, etag === undefined ? {} : { etag }).end(body);
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    env: { HYPERSYNC_STORE_ENDPOINT: endpoint, AWS_ACCESS_KEY_ID: 'test', AWS_SECRET_ACCESS_KEY: 'test-secret' },
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  };
}

function answer(directory: string, { url = '', method, headers }: IncomingMessage, content: Buffer): Answer {
  const { pathname, searchParams } = new URL(url, 'http://127.0.0.1');
  if (searchParams.has('list-type')) return list(directory, searchParams.get('prefix') ?? '');
  const file = join(directory, ...pathname.split('/').slice(2));
  const stored = existsSync(file) ? readFileSync(file) : null;
  const etag = stored === null ? null : `"${hash('sha256', stored)}"`;
  if (method === 'GET') return stored && etag ? { status: 200, body: stored, etag } : refusal(404, 'NoSuchKey');
  if (method === 'DELETE') {
    rmSync(file, { force: true });
    return { status: 204 };
  }
  const isTaken = headers['if-none-match'] !== undefined && stored !== null;
  const hasChanged = headers['if-match'] !== undefined && headers['if-match'] !== etag;
  if (isTaken || hasChanged) return refusal(412, 'PreconditionFailed');
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, content);
  return { status: 200 };
}

function list(directory: string, prefix: string): Answer {
  const entries = globSync('**', { cwd: directory }).flatMap((key) => {
    const stats = statSync(join(directory, key));
    const isListed = stats.isFile() && key.startsWith(prefix);
    return isListed ? [`<Contents><Key>${key}</Key><Size>${stats.size}</Size></Contents>`] : [];
  });
  return { status: 200, body: `<ListBucketResult>${entries.join('')}</ListBucketResult>` };
}

function refusal(status: number, code: string): Answer {
  return { status, body: `<Error><Code>${code}</Code></Error>` };
}
