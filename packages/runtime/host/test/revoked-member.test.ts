// @module-tag slow
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { codes } from '@hypersync/base';
import { CertificateCheck } from '@hypersync/network/server';
import { expect, it, onTestFinished } from 'vitest';
import { keyDigestOf } from '../../network/src/tls/presented.ts';
import { testCertificates } from '../../network/test/members.ts';
import { loadClusterKeys } from '../src/node/cluster-keys.ts';
import { fixtureHost } from './fixture-host.ts';
import { realMechanism } from './real-mechanism.ts';
import { startNodes } from './running-nodes.ts';

const PATIENTLY = { timeout: 30_000 };

it.each([
  ['raft', 3],
  ['crdt', 3],
])('a member of %s completes the removal that revokes its own key', async (mechanism, nodes) => {
  const { of } = testCertificates(...Array.from({ length: nodes }, (_, i) => `n${i + 1}`));
  const host = await fixtureHost([await realMechanism(mechanism)]);
  const folder = mkdtempSync(join(tmpdir(), 'hypersync revoked '));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  await using running = await startNodes({
    host,
    mechanism,
    nodes,
    each: (id) => ({ credentials: of(id), dataDir: join(folder, id) }),
  });
  const [leaving, staying] = [running.nodes[0]!, running.nodes.slice(1)];
  await expect.poll(() => running.nodes.every(({ isReady }) => isReady), PATIENTLY).toBe(true);
  const [own, ...members] = leaving.epoch.members;
  const sha256 = keyDigestOf(new X509Certificate(of('n1').certificate));
  const key = {
    sha256,
    name: 'n1',
    role: 'member',
    authority: '',
    issued: 0,
    expires: 0,
    signingKey: own!.publicKey,
  } as const;

  await leaving.migration.start({ mechanism, members, credentials: [key] }, { allowWeaker: true });

  expect(leaving.ended?.code).toBe(codes.nodeNotInCluster);
  await expect.poll(() => staying.every(({ isReady, epoch }) => isReady && epoch.number === 2), PATIENTLY).toBe(true);
  await expect.poll(() => leaving.peers.every(({ problem }) => problem?.includes('revoked')), PATIENTLY).toBe(true);

  const beforeStart = new CertificateCheck();
  await loadClusterKeys(join(folder, 'n2'), 'n2', beforeStart);
  expect(beforeStart.isRevoked(sha256)).toBe(true);
});
