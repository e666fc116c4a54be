import { once } from 'node:events';
import { createServer } from 'node:https';
import { freePort, issueCertificates } from '@hypersync/network';
import { expect, it, onTestFinished } from 'vitest';
import type { Context } from '../../src/context.ts';
import { discoverMembers } from '../../src/remote/member-apis.ts';
import { Remote } from '../../src/remote/remote.ts';

const HOSTS = { n1: '127.0.0.1', n2: '127.0.0.2', n3: '127.0.0.3', n4: '127.0.0.4' };
const nodes = Object.entries(HOSTS).map(([id, host]) => ({ id, hosts: [host] }));
const interrupted = new AbortController().signal;

// Only Linux has loopback addresses other than 127.0.0.1 by default.
it.runIf(process.platform === 'linux')('finds members on the same port, and keeps the token from others', async () => {
  const port = await freePort();
  const issued = issueCertificates({ nodes });
  const tokenSeenAt = new Set<string>();
  const serve = async (host: string, node: string, { certificate, key } = issued.nodes.get(node)!): Promise<void> => {
    const members = nodes.map(({ id }) => ({ id, weight: 1, peer: id === node ? null : {} }));
    const health = { members: nodes.map(({ id, hosts }) => ({ id, address: `${hosts[0]}:7000` })) };
    const server = createServer({ cert: certificate, key }, (request, response) => {
      if (request.headers.authorization !== undefined) tokenSeenAt.add(host);
      response.end(JSON.stringify({ node, members, health }));
    });
    onTestFinished(() => void server.close());
    await once(server.listen(port, host), 'listening');
  };
  await serve(HOSTS.n1, 'n1');
  await serve(HOSTS.n2, 'n2');
  // Another member answers in place of "n3", and a server of another CA in place of "n4".
  await serve(HOSTS.n3, 'n2');
  await serve(HOSTS.n4, 'n4', issueCertificates({ nodes }).nodes.get('n4'));

  const api = `https://${HOSTS.n1}:${port}`;
  const known = new Remote({ api, token: 'secret', credentials: { ca: issued.authority.certificate }, interrupted });
  const found = await discoverMembers({ environment: { env: {} } } as Context, { api }, known);
  expect(found.map(({ address }) => address)).toEqual([`https://${HOSTS.n2}:${port}`]);
  expect(tokenSeenAt).not.toContain(HOSTS.n4);
});

it.each([
  ['http://127.0.0.1:8080', { ca: 'unused' }],
  ['https://127.0.0.1:8080', null],
])('guesses no address from %s with the credentials %j', (api, credentials) => {
  expect(new Remote({ api, token: 'secret', credentials, interrupted }).onHostOf('127.0.0.2:7000')).toBeNull();
});
