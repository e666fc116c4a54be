import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { bytes, TestClient } from '../../packages/runtime/etcd-api/test/client.ts';
import { freePort } from '../../packages/runtime/network/src/primitives/free-port.ts';
import { leaf } from '../../packages/runtime/network/test/tls/openssl.ts';
import { NodeHost } from '../e2e/harness/nodes.ts';
import { run } from '../e2e/harness/vendor.ts';
import { BackgroundProcess } from '../harness/process.ts';
import { startHyperSync, type EtcdCluster } from './etcd/servers.ts';

const IDS = ['n1', 'n2', 'n3'];
const PATIENT = { timeout: 60_000 };
/** The pause of each writer while a new process loads its code, which takes many times as long under a full load. */
const LOADING_PAUSE_MS = 500;

let host: NodeHost;
beforeAll(async () => void (host = await NodeHost.create()));
afterAll(() => host?.remove());

/** Starts etcd's proxy, which makes every call with one long-lived Go client and passes that client's errors on. */
async function startGoClient({ addresses, tls }: EtcdCluster): Promise<string> {
  // The proxy refuses a certificate with a common name.
  const authority = {
    certificate: readFileSync(tls.ca, 'utf8'),
    key: readFileSync(join(host.folder, 'cluster/ca.key'), 'utf8'),
  };
  const { certificate, key } = leaf(authority, 'URI:urn:hypersync:client:write:proxy', { subject: '/O=Proxy' });
  writeFileSync(tls.cert, certificate);
  writeFileSync(tls.key, key);

  const address = `127.0.0.1:${await freePort()}`;
  const flags = [
    `--endpoints=${addresses.map((one) => `https://${one}`).join()}`,
    `--listen-addr=${address}`,
    `--advertise-client-url=${address}`,
    `--data-dir=${join(host.folder, 'proxy')}`,
    `--cacert=${tls.ca}`,
    `--cert=${tls.cert}`,
    `--key=${tls.key}`,
  ];
  const proxy = new BackgroundProcess('etcd', ['grpc-proxy', 'start', ...flags], { stdio: 'ignore' });
  onTestFinished(() => proxy.stop('SIGKILL'));
  await expect
    .poll(async () => (await run('etcdctl', [`--endpoints=${address}`, 'put', 'a', 'b'])).code, PATIENT)
    .toBe(0);
  return address;
}

it("restarting each member in turn fails no request of etcd's Go client, and raises the term", async () => {
  const cluster = await startHyperSync(host, IDS);
  using client = new TestClient(await startGoClient(cluster));
  const key = bytes('counted');
  const watch = await client.watch({ key });
  const before = (await client.range({ key })).header!;
  const load = { isOn: true, isLoading: false, written: 0, failures: [] as string[] };
  const writers = Array.from({ length: 16 }, async () => {
    const note = (error: Error): void => void load.failures.push(error.message);
    while (load.isOn) {
      await client.put({ key }).then(() => load.written++, note);
      await client.range({ key }).catch(note);
      if (load.isLoading) await sleep(LOADING_PAUSE_MS);
    }
  });

  try {
    for (const [index, node] of cluster.nodes.entries()) {
      await expect.poll(() => load.written, PATIENT).toBeGreaterThan(load.written + 100);
      expect(await node.end('SIGTERM')).toBe(0);
      load.isLoading = true;
      const { first } = await host.serve(join(host.folder, 'cluster', IDS[index]!, 'node.yaml'));
      load.isLoading = false;
      await expect.poll(async () => (await fetch(`${first.api}/readyz`)).status, PATIENT).toBe(200);
    }
  } finally {
    load.isOn = false;
  }
  await Promise.all(writers);

  expect(load.failures).toEqual([]);
  const { header, kvs } = await client.range({ key });
  expect(kvs[0]!.version).toBe(BigInt(load.written));
  expect(header!.clusterId).toBe(before.clusterId);
  expect(header!.raftTerm).toBeGreaterThan(before.raftTerm);
  await expect.poll(() => watch.keys().length, PATIENT).toBe(load.written);
});
