import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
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
