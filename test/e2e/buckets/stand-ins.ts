/**
 * @file Stands in for what surrounds a bucket: a proxy, the metadata services, Entra ID, and TLS in front of moto. It
 * runs in a namespace that has only loopback, and appends a line to `requests.log` in its folder for each request.
 */
import { once } from 'node:events';
import { appendFileSync, readFileSync } from 'node:fs';
import { createServer, request as send, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { PLATFORM_TOKEN, PORTS } from './settings.ts';

const folder = process.argv[2]!;
const log = (line: string): void => appendFileSync(join(folder, 'requests.log'), `${line}\n`);
const tls = { cert: readFileSync(join(folder, 'server.crt')), key: readFileSync(join(folder, 'server.key')) };

function answer(response: ServerResponse, body: object | string, status = 200): void {
  response.writeHead(status, { 'content-type': 'application/json' });
  response.end(typeof body === 'string' ? body : JSON.stringify(body));
}

function awsKeys(AccessKeyId: string): object {
  const Expiration = new Date(Date.now() + 3_600_000).toISOString();
  return { AccessKeyId, SecretAccessKey: 'temporary-secret', Token: 'session-token', Expiration };
}

/** Azurite checks the claims of a token, but not its signature. */
function azureToken(): object {
  const now = Math.floor(Date.now() / 1000);
  const times = { iat: now - 60, nbf: now - 60, exp: now + 3600 };
  const claims = { ...times, iss: 'https://sts.windows.net/t/', aud: 'https://storage.azure.com', oid: 'o', tid: 't' };
  const parts = [{ alg: 'HS256', typ: 'JWT' }, claims, 'unsigned'];
  const token = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  return { access_token: token, token_type: 'Bearer', expires_in: 3600, expires_on: String(times.exp) };
}

function serveMetadata({ url = '', headers }: IncomingMessage, response: ServerResponse): void {
  const { pathname, searchParams } = new URL(url, 'http://127.0.0.1');
  const hasSession = headers['x-aws-ec2-metadata-token'] === 'session';
  if (pathname === '/latest/api/token') answer(response, 'session');
  else if (hasSession && pathname.endsWith('/security-credentials/')) answer(response, 'backups');
  else if (hasSession && pathname.endsWith('/backups')) answer(response, awsKeys('INSTANCE'));
  else if (pathname === '/v1/credentials' && headers.authorization === PLATFORM_TOKEN) answer(response, awsKeys('POD'));
  else if (pathname.startsWith('/metadata/identity/oauth2/token') && searchParams.get('client_id') === 'client') {
    log('managed identity');
    answer(response, azureToken());
  } else answer(response, { error: 'invalid_request', error_description: 'Identity not found' }, 400);
}

async function serveEntra(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const base = 'https://login.invalid/tenant';
  const endpoints = { token_endpoint: `${base}/token`, authorization_endpoint: base, jwks_uri: base, issuer: base };
  if (request.method === 'GET') return answer(response, endpoints);
  if (new URLSearchParams(await text(request)).get('client_assertion') !== PLATFORM_TOKEN)
    return answer(response, { error: 'invalid_client', error_description: 'No matching federated identity' }, 400);
  log('workload identity');
  answer(response, azureToken());
}

/** moto checks no credentials, so the log names the key of each request that also has a session token. */
function relayToMoto(request: IncomingMessage, response: ServerResponse): void {
  const { method, url: path, headers } = request;
  const [, key] = /Credential=(ASIA|\w+)/.exec(headers.authorization ?? '') ?? [];
  if (key !== undefined && headers['x-amz-security-token'] !== undefined) log(`key ${key}`);
  const service = key === undefined && method === 'POST' ? 'sts' : 's3';
  const options = { method, path, headers: { ...headers, host: `${service}.us-east-1.amazonaws.com` } };
  const relayed = send({ ...options, hostname: '127.0.0.1', port: PORTS.moto }, (reply) => {
    reply.pipe(response.writeHead(reply.statusCode ?? 502, reply.headers));
  });
  request.pipe(relayed);
}

const front = createTlsServer(tls, (request, response) =>
  request.headers.host === 'login.invalid' ? void serveEntra(request, response) : relayToMoto(request, response),
);
const proxy = createServer((request, response) => {
  log(`proxied ${request.url}`);
  response.writeHead(502).end();
});
proxy.on('connect', ({ url = '' }: IncomingMessage, socket) => {
  log(`tunnel ${url}`);
  const onward = connect(url.includes('.blob.') ? PORTS.azurite : PORTS.front, '127.0.0.1');
  socket.write('HTTP/1.1 200 OK\r\n\r\n');
  onward.on('error', () => socket.destroy());
  socket.on('error', () => onward.destroy());
  onward.pipe(socket).pipe(onward);
});

const servers = [
  front.listen(PORTS.front, '127.0.0.1'),
  proxy.listen(PORTS.proxy, '127.0.0.1'),
  createServer(serveMetadata).listen(PORTS.metadata, '127.0.0.1'),
];
await Promise.all(servers.map((server) => once(server, 'listening')));
process.stdout.write('listening\n');
