// @module-tag slow
import { generateKeyPairSync } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sha256Hex } from '@hypersync/base';
import { verifyReceipt } from '@hypersync/client';
import { expect, it, onTestFinished } from 'vitest';
import { multiSignatureDriver } from '../../src/driver/multi-signatures.ts';
import { multisigMetrics } from '../../src/metrics/multisig-metrics.ts';
import {
  requireEndorsement,
  verifyCertificate,
  type MultiSignatureCertificate,
} from '../../src/multisig/certificate.ts';
import { MultiSigner } from '../../src/multisig/multisigner.ts';
import { listEpochs } from '../../src/node/epoch-report.ts';
import type { Node } from '../../src/node/node.ts';
import { fixtureHost } from '../fixture-host.ts';
import { realMechanism } from '../real-mechanism.ts';
import { startNodes } from '../running-nodes.ts';

const PATIENTLY = { timeout: 60_000 };
const newKey = () => generateKeyPairSync('ml-dsa-87').privateKey;

it('reports why certificates have stopped, and resumes when the cause is gone', { timeout: 180_000 }, async () => {
  const host = await fixtureHost([await realMechanism('raft')]);
  await using running = await startNodes({ host, mechanism: 'raft', nodes: 2 });
  const [one, two] = running.nodes as [Node, Node];
  const folder = mkdtempSync(join(tmpdir(), 'hypersync-multisigner-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const privateKeys = new Map([one, two].map(({ id }) => [id, newKey()]));
  const listed = new Map<string, Uint8Array>();
  const list = (id: string, key = privateKeys.get(id)!) => listed.set(id, multiSignatureDriver(key).publicKey);
  const start = (node: Node): MultiSigner =>
    new MultiSigner(node, {
      directory: join(folder, node.id),
      privateKey: privateKeys.get(node.id)!,
      keys: () => listed,
      onIssued: () => {},
      onError: () => {},
      stallMs: 1000,
    });
  const stopped = () => one.multiSignatures?.stopped;
  const metric = () => multisigMetrics(one).find(({ name }) => name === 'hypersync_multisig_stopped');

  list('n1');
  const first = start(one);
  await expect
    .poll(stopped, PATIENTLY)
    .toMatchObject({ reason: 'members-file', message: expect.stringContaining('"n2"') });
  expect(metric()).toMatchObject({ value: 1 });

  list('n2', newKey());
  await expect.poll(() => stopped()?.message, PATIENTLY).toMatch(/Too few.*"n2".*not configured/);

  const second = start(two);
  await expect.poll(() => stopped()?.reason, PATIENTLY).toBe('key-mismatch');

  list('n2');
  await expect.poll(stopped, PATIENTLY).toBeNull();
  expect([existsSync(join(folder, 'n1/epoch-1.json')), metric()]).toMatchObject([true, { value: 0 }]);

  // Two of two signatures are too few for a file with three lines.
  expect(one.multiSignatures?.surplusKeys).toEqual([]);
  list('gone', newKey());
  expect(structuredClone(one.multiSignatures)).toEqual({ stopped: null, surplusKeys: ['gone'] });

  await Promise.all([first.close(), second.close()]);
  expect(one.multiSignatures).toBeNull();
  await expect(two.peerCalls.call('n1', 'multi-signatures', new Uint8Array())).rejects.toThrow(/not configured/);
});

it.each([
  {
    title: 'counts the votes that the mechanism counts',
    signers: ['n1', 'n2', 'n3'],
    older: [],
    weights: [1, 1, 1, 1],
  },
  {
    title: 'names the recorded weights while it needs members of an older release',
    signers: ['n1', 'n2', 'n3', 'n4'],
    older: ['n3', 'n4'],
    weights: [1, 1, 1, 100],
  },
])('a certificate $title', { timeout: 180_000 }, async ({ signers, older, weights }) => {
  const host = await fixtureHost([await realMechanism('raft')]);
  await using running = await startNodes({ host, mechanism: 'raft', nodes: 4, weights: { n4: 100 } });
  const folder = mkdtempSync(join(tmpdir(), 'hypersync-multisigner-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const privateKeys = new Map(running.nodes.map(({ id }) => [id, newKey()]));
  const keys = new Map([...privateKeys].map(([id, key]) => [id, multiSignatureDriver(key).publicKey]));
  const issued = Promise.withResolvers<MultiSignatureCertificate>();
  const start = (node: Node): MultiSigner => {
    const signer = new MultiSigner(node, {
      directory: join(folder, node.id),
      privateKey: privateKeys.get(node.id)!,
      keys: () => keys,
      onIssued: ({ certificate }) => node.id === 'n1' && issued.resolve(certificate),
      onError: issued.reject,
    });
    const stopServing = (topic: string): void => node.peerCalls.serve(topic, async (bytes) => bytes)();
    if (older.some((id) => id === node.id)) stopServing('multi-signatures with voting weights');
    return signer;
  };
  const started = running.nodes.filter(({ id }) => signers.includes(id)).map(start);
  await using closing = new AsyncDisposableStack();
  for (const signer of started) closing.defer(() => signer.close());
  const certificate = await issued.promise;

  expect(certificate.members.map(({ weight }) => weight)).toEqual(weights);
  expect((await verifyCertificate(certificate, keys)).signers.length).toBeGreaterThanOrEqual(3);
});

it('a multi-signed receipt has the ML-DSA signatures of more than two thirds of the members', async () => {
  const host = await fixtureHost([await realMechanism('simple-bft')]);
  await using running = await startNodes({ host, mechanism: 'simple-bft', nodes: 4 });
  const folder = mkdtempSync(join(tmpdir(), 'hypersync-multisigner-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const privateKeys = new Map(running.nodes.map(({ id }) => [id, newKey()]));
  const keys = new Map([...privateKeys].map(([id, key]) => [id, multiSignatureDriver(key).publicKey]));
  await using closing = new AsyncDisposableStack();
  // The fourth member signs with a key that is not listed.
  for (const node of running.nodes) {
    const own = {
      directory: join(folder, node.id),
      privateKey: node.id === 'n4' ? newKey() : privateKeys.get(node.id)!,
    };
    closing.adopt(new MultiSigner(node, { ...own, keys: () => keys, onIssued() {}, onError() {} }), (one) =>
      one.close(),
    );
  }
  const node = running.nodes[0]!;
  const receiptOf = async (receipt: true | 'multi-signed') =>
    (await node.propose({ key: 'invoice', value: 'paid' }, { receipt, timeoutMs: 60_000 })).certificate;
  const claim = { receipt: await receiptOf('multi-signed'), record: listEpochs(node), mlDsaKeys: keys };
  expect(verifyReceipt(claim).tookEffect).toBe(true);
  const mlDsaKeys = new Map(keys).set('n2', multiSignatureDriver(newKey()).publicKey);
  expect(() => verifyReceipt({ ...claim, mlDsaKeys })).toThrow(/only 2 of the 4 ML-DSA keys/);
  const receipt = await receiptOf(true);
  expect(() => verifyReceipt({ ...claim, receipt })).toThrow(/only 0 of the 4/);
}, 180_000);

it('uses recorded keys in place of stale lines, also after a restart without their revoked holder', async () => {
  const host = await fixtureHost([await realMechanism('raft')]);
  await using running = await startNodes({ host, mechanism: 'raft', nodes: 4 });
  const { nodes } = running;
  const folder = mkdtempSync(join(tmpdir(), 'hypersync-multisigner-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const privateKeys = new Map(nodes.map(({ id }) => [id, newKey()]));
  const keys = new Map([...privateKeys].map(([id, key]) => [id, multiSignatureDriver(key).publicKey]));
  const stale = new Map(['n1', 'n2', 'gone'].map((id) => [id, multiSignatureDriver(newKey()).publicKey]));
  const credentials = nodes[0]!.epoch.members.map(({ id: name, publicKey: signingKey }) => {
    const key = { sha256: signingKey, name, role: 'member', authority: '', issued: 0, expires: 0 } as const;
    return { ...key, signingKey, multisigKey: sha256Hex(keys.get(name)!) };
  });
  const certify = async (signing: readonly Node[], epoch: number) => {
    await using closing = new AsyncDisposableStack();
    for (const node of signing) {
      const own = { directory: join(folder, node.id), privateKey: privateKeys.get(node.id)! };
      closing.adopt(new MultiSigner(node, { ...own, keys: () => stale, onIssued() {}, onError() {} }), (signer) =>
        signer.close(),
      );
    }
    await nodes[0]!.migration.start({
      mechanism: 'raft',
      credentials: credentials.map((key) => ({
        ...key,
        expires: epoch,
        isRevoked: signing.every(({ id }) => id !== key.name) || undefined,
      })),
    });
    const path = join(folder, `n1/epoch-${epoch}.json`);
    await expect.poll(() => existsSync(path), PATIENTLY).toBe(true);
    expect(structuredClone(nodes[0]!.multiSignatures?.surplusKeys)).toEqual([]);
    return verifyCertificate(JSON.parse(readFileSync(path, 'utf8')), keys);
  };

  await certify(nodes, 2);
  const { signers } = await certify(nodes.slice(0, 3), 3);
  const lines = [...keys].map(([id, key]) => `${id} ${Buffer.from(key).toString('base64')}\n`);
  expect(readFileSync(join(folder, 'n1/members-3.txt'), 'utf8')).toBe(lines.join(''));
  requireEndorsement(signers, keys, new Map([...keys, ['n1', stale.get('n1')!]]));
  expect(() => requireEndorsement(signers, keys, new Map([...keys, ...stale]))).toThrow('only 1 of the 5 trusted');
});
