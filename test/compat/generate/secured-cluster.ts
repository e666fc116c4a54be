/** @file Fills a cluster with what feature version 3 adds, and backs up its store and its data keys. */
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { bytes, TestClient, tlsChannel } from '../../../packages/runtime/etcd-api/test/client.ts';
import { freePort } from '../../../packages/runtime/network/src/index.ts';
import type * as Federation from '../../../packages/services/federation/src/index.ts';
import { startStandInEngine } from '../../../packages/services/federation/test/stand-in-engine.ts';
import type { Run } from '../../e2e/harness/vendor.ts';
import * as content from '../content.ts';
import { eventually, type Cluster } from '../harness/cluster.ts';
import { output, runtimeOf } from '../harness/programs.ts';
import { importLibrary, withLeader } from '../harness/services.ts';

const { SECURED, LEASE_SECONDS } = content;

export async function fillSecured(cluster: Cluster, root: string): Promise<void> {
  const hypersync = (...args: string[]): Promise<Run['json']> =>
    output(runtimeOf(root), ...args, ...cluster.configFlags('n1'));
  const path = (name: string): string => join(cluster.directory, name);
  const etcdAddress = `127.0.0.1:${await freePort()}`;
  await cluster.stop(cluster.ids);
  await cluster.start(cluster.ids, root, '--etcd-address', etcdAddress);
  await writeLeases(cluster);
  await writeContainerRecord(cluster, root);
  await cluster.proposeOnce('n1', SECURED.retried);
  await cluster.write(new Map([[SECURED.retried.key, 'later']]));

  // Each of these starts an epoch, which puts the writes above into a checkpoint. Those below stay in the log.
  await hypersync('access', 'adopt', '--yes');
  await hypersync('quota', '--txn-operations', `${SECURED.txnOperations}`);
  await hypersync('upgrade', 'auto', 'enable', '--channel', 'stable', '--window', 'sun 02:00 3h Europe/Berlin');

  using etcd = new TestClient(etcdAddress, {}, tlsChannel(cluster.credentials()));
  const { key, value, lease } = SECURED.wide;
  await etcd.grant({ id: lease, ttl: BigInt(LEASE_SECONDS) });
  await etcd.put({ key: bytes(key), value: bytes(value), lease });

  await eventually(async () => assert.ok((await hypersync('personal-data', 'status')).keys.complete));
  for (const subject of [content.KEPT_SUBJECT, content.ERASED_SUBJECT]) {
    await hypersync('personal-data', 'put', ...subject, content.PERSONAL_VALUE, '--tenant', 'acme');
  }
  await hypersync('snapshot', 'save', path('backup.snapshot')).catch((thrown: unknown) => {
    // The file is saved even though the data keys have no backup yet.
    if (!String(thrown).includes('HS-2948')) throw thrown;
  });
  await hypersync('personal-data', 'erase', content.ERASED_SUBJECT[0], '--tenant', 'acme', '--yes');
  writeFileSync(path('passphrase'), 'a passphrase for throwaway test keys\n', { mode: 0o600 });
  await hypersync('personal-data', 'keys', 'save', path('keys.backup'), '--passphrase-file', path('passphrase'));

  const recorded = {
    access: await hypersync('access', 'show'),
    unattended: await hypersync('upgrade', 'auto'),
    epochs: await hypersync('governance', 'epochs'),
    personalData: await hypersync('personal-data', 'status'),
  };
  writeFileSync(path('output.json'), JSON.stringify(recorded));
  // From here on, only the cluster knows the policy.
  rmSync(path('policy.yaml'));
}

async function writeLeases(cluster: Cluster): Promise<void> {
  for (const [identity, key] of Object.entries({ shop: SECURED.tenantKey, app: SECURED.adminKey })) {
    const { kv, leases } = await cluster.client(cluster.ids, identity);
    const lease = await leases.grant(LEASE_SECONDS);
    lease.stop();
    await kv.put(key, 'up', { lease });
  }
  const holder = await cluster.client(cluster.ids);
  const { lease } = await holder.lock(SECURED.lock, { ttlSeconds: LEASE_SECONDS });
  holder.close();
  await (await cluster.client(cluster.ids)).leases.revoke(lease.id);
}

async function writeContainerRecord(cluster: Cluster, root: string): Promise<void> {
  const federation = await importLibrary<typeof Federation>(root, 'federation');
  const [nodeId, environment] = ['first', content.ENVIRONMENT];
  const client = await cluster.client(cluster.ids);
  const role = new federation.Role({ nodeId });
  const election = new federation.ConsensusLeaseElection({ role, environment, client, leaseTtlSeconds: 300 });
  const engine = await startStandInEngine();
  try {
    await election.start();
    await eventually(() => assert.notEqual(role.fencingToken(), null));
    const deployments = federation.clusterDeploymentStore(client, environment);
    const leader = { nodeId, term: role.fencingToken()!, engine, deployments };
    await withLeader(federation, leader, (handover) => handover.deploy(content.CONTAINER));
  } finally {
    await election.stop();
    await engine.close();
  }
}
