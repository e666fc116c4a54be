/**
 * @file A program that stands in for both clouds' metadata services, and for Key Vault and Blob Storage. It answers
 * only requests that have the headers which the real services require.
 * Arguments: a loopback port, the file of the secret and the file of the installer.
 */
import { readFileSync } from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';

const [port = '', secret = '', installer = ''] = process.argv.slice(2);
const origin = `http://127.0.0.1:${port}`;
const CREDENTIALS = '/latest/meta-data/iam/security-credentials/';

function answer({ method, url = '', headers }: IncomingMessage): string | Buffer | null {
  const { pathname: path, searchParams: query } = new URL(url, origin);
  const hasTokenFor = (audience: string): boolean => headers.authorization === `Bearer for-${audience}`;
  if (method === 'PUT' && path === '/latest/api/token' && headers['x-aws-ec2-metadata-token-ttl-seconds'])
    return 'session';
  if (headers['x-aws-ec2-metadata-token'] === 'session') {
    if (path === CREDENTIALS) return 'role';
    if (path === `${CREDENTIALS}role`) return JSON.stringify({ AccessKeyId: 'a', SecretAccessKey: 'b', Token: 'c' });
  }
  if (path === '/metadata/identity/oauth2/token' && headers['metadata'] === 'true' && query.has('client_id'))
    return JSON.stringify({ access_token: `for-${query.get('resource')}` });
  if (path === '/secrets/node' && hasTokenFor('https://vault.usgovcloudapi.net'))
    return JSON.stringify({ value: readFileSync(secret, 'utf8') });
  if (hasTokenFor(origin) && headers['x-ms-version']) {
    if (path === '/installer/genuine') return readFileSync(installer);
    if (path === '/installer/altered') return '#!/bin/sh\ntouch /altered-installer-ran\n';
  }
  return null;
}

createServer((request, response) => {
  const body = answer(request);
  response.writeHead(body === null ? 401 : 200).end(body);
}).listen(Number(port), '127.0.0.1', () => process.stdout.write('listening\n'));
