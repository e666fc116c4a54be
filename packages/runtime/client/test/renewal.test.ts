import { mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { connectClient, issueCertificates } from '@hypersync/network';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { clientCredentials, closeAll, FakeNode, serve } from '../../network/test/clients.ts';
import { connect } from '../src/index.ts';

afterEach(closeAll);

const issued = issueCertificates({ nodes: [{ id: 'n2', hosts: [] }], clients: [{ name: 'robot', role: 'write' }] });
const ofNewCa = {
  node: { ca: issued.authority.certificate, ...issued.nodes.get('n2')! },
  client: { ca: issued.authority.certificate, ...issued.clients.get('robot')! },
};

function save(folder: string, { ca, certificate, key }: typeof ofNewCa.client): void {
  for (const [name, text] of Object.entries({ 'ca.crt': ca, 'client.crt': certificate, 'client.key': key }))
    writeFileSync(join(folder, name), text);
}

function folderOf(name: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'client-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  save(folder, clientCredentials(name));
  return folder;
}

it('changes to a renewed certificate without failing a request, even one that is not retried', async () => {
  const node = Object.assign(new FakeNode(), { status: () => delay(20, {}) });
  const credentialFiles = folderOf('eye');
  const connection = connectClient({ addresses: [(await serve(node)).address], credentialFiles });
  onTestFinished(() => connection.close());
  const write = () => connection.propose({ value: Uint8Array.of(1), session: { id: 1, sequence: 1 } });
  await expect(write()).rejects.toMatchObject({ code: 'HS-2211' });
  connection.watch();

  save(credentialFiles, clientCredentials('robot'));
  const keepAsking = async (): Promise<void> => {
    while (node.log.length === 0) await connection.status();
  };
  await Promise.all([keepAsking(), keepAsking(), vi.waitFor(write, 30_000)]);
});

it('keeps a connection whose node refuses the new files, and uses them when it ends', async () => {
  const old = await serve(new FakeNode());
  const changed = await serve(Object.assign(new FakeNode(), { status: async () => ({ node: 'n2' }) }), {
    credentials: ofNewCa.node,
  });
  const credentialFiles = folderOf('robot');
  const client = connect({ addresses: [changed.address, old.address], credentialFiles });
  onTestFinished(() => client.close());
  expect(await client.status()).toMatchObject({ node: 'n1' });

  save(credentialFiles, { ...ofNewCa.client, ca: clientCredentials('robot').ca + ofNewCa.client.ca });
  await vi.waitFor(() => expect(old.refusals().has('HS-2210')).toBe(true), 30_000);
  expect(await client.status()).toMatchObject({ node: 'n1' });
  await old.close({ drainMs: 0 });
  expect(await client.status()).toMatchObject({ node: 'n2' });
});

it('keeps the last valid files while a renewal is half done', async () => {
  const credentialFiles = folderOf('robot');
  const options = { addresses: [(await serve(new FakeNode())).address], credentialFiles };
  const client = connect(options);
  onTestFinished(() => client.close());
  writeFileSync(join(credentialFiles, 'client.key'), clientCredentials('eye').key);
  expect(await client.status()).toMatchObject({ node: 'n1' });
  expect(() => connect(options)).toThrow('does not match');
  expect(() => connect({ ...options, credentialFiles: ofNewCa.client })).toThrow('holds the contents');
});

/** Returns a folder, and a function that replaces its files as the kubelet does in the volume of a Secret. */
function secretVolume(): { readonly folder: string; readonly update: (files: Record<string, string>) => void } {
  const folder = mkdtempSync(join(tmpdir(), 'client-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const name of ['addresses', 'ca.crt', 'client.crt', 'client.key', 'token'])
    symlinkSync(`..data/${name}`, join(folder, name));
  const update = (files: Record<string, string>): void => {
    const version = mkdtempSync(join(folder, '..version'));
    for (const [name, text] of Object.entries(files)) writeFileSync(join(version, name), text);
    symlinkSync(version, join(folder, '..next'));
    renameSync(join(folder, '..next'), join(folder, '..data'));
  };
  return { folder, update };
}

it('needs only a mounted Secret, and follows it to a new key', async () => {
  const addresses = `${(await serve(new FakeNode())).address},127.0.0.1:1\n`;
  const { folder, update } = secretVolume();
  const issue = (name: string): void => {
    const { ca, certificate, key } = clientCredentials(name);
    update({ addresses, 'ca.crt': ca, 'client.crt': certificate, 'client.key': key, token: 'unknown' });
  };
  expect(() => connect({ credentialFiles: folder })).toThrow('addresses');
  issue('eye');
  const client = connect({ credentialFiles: folder, faulty: 0 });
  onTestFinished(() => client.close());
  await expect(client.propose('a', 1)).rejects.toMatchObject({ code: 'HS-2211' });
  issue('robot');
  await vi.waitFor(() => client.propose('a', 1), 30_000);
});

it('uses the token of a Secret without a certificate, and follows it', async () => {
  const { address } = await serve(new FakeNode());
  const { folder, update } = secretVolume();
  const issue = (token: string): void => update({ addresses: address, 'ca.crt': clientCredentials('eye').ca, token });
  issue('');
  expect(() => connect({ credentialFiles: folder })).toThrow('holds no token');
  issue('revoked');
  const client = connect({ credentialFiles: folder, faulty: 0 });
  onTestFinished(() => client.close());
  await expect(client.status()).rejects.toMatchObject({ code: 'HS-2210' });
  issue('read-token\n');
  await vi.waitFor(() => client.status(), 30_000);
});
