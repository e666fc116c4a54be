import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sha256Hex, systemClock, toUtf8 } from '@hypersync/base';
import { connectClient, freePort, trustAnchors, type KeyPair } from '@hypersync/network';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { hostWith } from '../../../runtime/api/test/running.ts';
import { authority, leaf, openssl } from '../../../runtime/network/test/tls/openssl.ts';
import { program, programWith } from '../program.ts';

const THREE = 'a=127.0.0.1:7001,b=[::1]:7002,c=c.example:7003';
let folder = '';
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'hypersync pki '))));
afterEach(() => rmSync(folder, { recursive: true }));

const at = (path: string): string => join(folder, path);
const read = (path: string): string => readFileSync(at(path), 'utf8');

function save(name: string, { certificate, key }: KeyPair): void {
  writeFileSync(at(`${name}.crt`), certificate);
  writeFileSync(at(`${name}.key`), key);
}

async function drain(events: AsyncIterator<unknown>): Promise<void> {
  while ((await events.next()).done !== true);
}

/** Runs a node in this process until the test ends. */
async function serve(id: string): Promise<void> {
  const interrupted = new AbortController();
  const started = Promise.withResolvers<string>();
  const environment = { interrupted: interrupted.signal, stdout: { write: started.resolve } };
  const ended = programWith(environment, hostWith('raft'), 'serve', '--config', at(`${id}/node.yaml`));
  onTestFinished(async () => {
    interrupted.abort();
    await ended;
  });
  expect(await Promise.race([started.promise, ended])).toContain('is running');
}

/** Configures three nodes on one machine. Their certificates come from an intermediate CA and have no URI. */
async function configure(ca: KeyPair) {
  const nodes = await Promise.all(
    ['a', 'b', 'c'].map(async (id) => ({
      id,
      peers: await freePort(),
      clients: await freePort(),
      api: await freePort(),
    })),
  );
  writeFileSync(at('ca.crt'), ca.certificate);
  writeFileSync(at('tokens'), `read eye ${sha256Hex(toUtf8('secret'))}\n`);
  for (const { id, peers, clients, api } of nodes) {
    mkdirSync(at(id));
    save(`${id}/tls`, leaf(ca, `DNS:${id}.cluster.example${id === 'a' ? '' : ',IP:127.0.0.1'}`));
    const consensus = {
      node_id: id,
      bind_address: `[::]:${peers}`,
      client_address: `[::]:${clients}`,
      api_address: `[::]:${api}`,
      data_dir: 'data',
      peers: nodes.map((peer) => ({ id: peer.id, address: `127.0.0.1:${peer.peers}` })),
      protocol: { type: 'raft' },
      security: { cert_file: 'tls.crt', key_file: 'tls.key', ca_file: '../ca.crt', api_tokens_file: '../tokens' },
    };
    writeFileSync(at(`${id}/node.yaml`), JSON.stringify({ consensus }));
  }
  return nodes;
}

describe("with an operator's own CA", () => {
  it('certs bootstraps a cluster, and validate accepts its files', async () => {
    const root = authority(null);
    const issuing = authority(root, { key: 'RSA in PKCS#1' });
    save('ca', { key: issuing.key, certificate: issuing.certificate + root.certificate });
    const made = await programWith({ clock: systemClock }, null, 'certs', '--nodes', THREE, '--out', folder);
    expect(made).toMatchObject({ code: 0 });
    expect(read('a/node.yaml')).not.toContain('join');
    for (const id of ['a', 'b', 'c'])
      expect(await program(null, 'validate', at(`${id}/node.yaml`))).toMatchObject({ code: 0 });
  });

  it('validate and serve name an expired certificate', async () => {
    const ca = authority(null);
    await configure(ca);
    save('a/tls', leaf(ca, 'DNS:a', { days: -1 }));
    const refused = { code: 78, err: expect.stringContaining(`${at('a/tls.crt')} expired on`) };
    expect(await program(null, 'validate', at('a/node.yaml'))).toMatchObject(refused);
    expect(await program(hostWith('raft'), 'serve', '--config', at('a/node.yaml'))).toMatchObject(refused);
  });

  it('a node may be identified by the host of its own entry in peers, in place of its ID', async () => {
    const ca = authority(null);
    const [a] = await configure(ca);
    save('a/tls', leaf(ca, 'DNS:host7.example'));
    expect(await program(null, 'validate', at('a/node.yaml'))).toMatchObject({ code: 78 });
    writeFileSync(at('a/node.yaml'), read('a/node.yaml').replace(`127.0.0.1:${a!.peers}`, 'host7.example:7000'));
    await serve('a');
  });

  it('a cluster serves members and listed clients, and follows changes to its files', async () => {
    const ca = authority(authority(null));
    const [, b] = await configure(ca);
    await Promise.all(['a', 'b', 'c'].map(serve));
    for (const command of [['propose', 'color', 'red'], ['members']])
      expect(await program(null, ...command, '--config', at('a/node.yaml'))).toMatchObject({ code: 0 });

    const shown = (name: string): string[] => [
      '--ca',
      at('ca.crt'),
      '--cert',
      at(`${name}.crt`),
      '--key',
      at(`${name}.key`),
    ];
    const codesOf = async (name: string): Promise<number[]> => [
      (await program(null, 'read', 'color', '--clients', `127.0.0.1:${b!.clients}`, ...shown(name))).code,
      (await program(null, 'members', '--api', `https://127.0.0.1:${b!.api}`, ...shown(name))).code,
    ];
    save('shop', leaf(ca, 'DNS:c.other-team.example'));
    expect([await codesOf('c/tls'), await codesOf('shop')]).toEqual([
      [0, 0],
      [77, 77],
    ]);

    const request = { host: '127.0.0.1', port: b!.api, path: '/v1/cluster/events', ca: trustAnchors(ca.certificate) };
    const headers = { authorization: 'Bearer secret', accept: 'text/event-stream' };
    const [events] = (await once(get({ ...request, headers }), 'response')) as [IncomingMessage];
    expect(events.statusCode).toBe(200);
    const addresses = [`127.0.0.1:${b!.clients}`];
    const client = connectClient({ addresses, credentials: { ca: ca.certificate }, token: 'secret' });
    onTestFinished(() => client.close());
    const watch = client.watch();
    await watch.next();

    const spki = openssl('x509 -in crt -noout -pubkey'.split(' '), { crt: read('shop.crt') });
    const digest = sha256Hex(Buffer.from(spki.replaceAll(/-----.*-----/g, ''), 'base64'));
    writeFileSync(at('tokens'), `read shop ${digest}\n`);
    await Promise.all([once(events.resume(), 'end'), expect(drain(watch)).rejects.toThrow()]);
    expect(await codesOf('shop')).toEqual([0, 0]);
  });
});
