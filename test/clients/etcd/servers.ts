/** @file Starts the servers of the etcd API that the tests compare: Debian's etcd, and an installed HyperSync. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '../../../packages/runtime/network/src/primitives/free-port.ts';
import type { NodeHost, Served } from '../../e2e/harness/nodes.ts';
import { run } from '../../e2e/harness/vendor.ts';
import { BackgroundProcess } from '../../harness/process.ts';

/** The paths of a client's PEM files. */
export interface TlsFiles {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

export interface EtcdCluster {
  readonly configurations: readonly string[];
  /** The `etcd_address` of each node. */
  readonly addresses: readonly string[];
  /** The credentials of an admin. */
  readonly tls: TlsFiles;
}

const freeAddress = async (): Promise<string> => `127.0.0.1:${await freePort()}`;

/** Starts one real etcd without TLS. */
export async function startEtcd(folder: string): Promise<{ address: string; stop(): Promise<unknown> }> {
  const [address, peer] = [await freeAddress(), `http://${await freeAddress()}`];
  const flags = [
    `--data-dir=${join(folder, 'etcd')}`,
    `--listen-client-urls=http://${address}`,
    `--advertise-client-urls=http://${address}`,
    `--listen-peer-urls=${peer}`,
    `--initial-advertise-peer-urls=${peer}`,
    `--initial-cluster=default=${peer}`,
  ];
  const etcd = new BackgroundProcess('etcd', flags, { stdio: 'ignore' });
  const checkHealth = async (): Promise<void> =>
    assert.equal((await run('etcdctl', [`--endpoints=${address}`, 'endpoint', 'health'])).code, 0);
  await etcd.untilReady(checkHealth, { intervalMs: 300, timeoutMs: 180_000 });
  return { address, stop: () => etcd.stop('SIGKILL') };
}

/** Configures a Raft cluster that serves the etcd API with mutual TLS, in the host's folder `cluster`. */
export async function configureHyperSync(host: NodeHost, ids: readonly string[]): Promise<EtcdCluster> {
  const configurations = await host.configure('cluster', { ids, role: 'admin' });
  const addresses = await Promise.all(ids.map(freeAddress));
  for (const [index, path] of configurations.entries()) {
    const setting = `  etcd_address: "${addresses[index]}"\n`;
    writeFileSync(path, readFileSync(path, 'utf8').replace('consensus:\n', `$&${setting}`));
  }
  const file = (name: string): string => join(host.folder, 'cluster', name);
  const tls = { ca: file('ca.crt'), cert: file('clients/app/client.crt'), key: file('clients/app/client.key') };
  return { configurations, addresses, tls };
}

/** Starts such a cluster as processes. */
export async function startHyperSync(
  host: NodeHost,
  ids: readonly string[],
  env: Record<string, string> = {},
): Promise<EtcdCluster & { readonly nodes: readonly Served[] }> {
  const cluster = await configureHyperSync(host, ids);
  return { ...cluster, nodes: await Promise.all(cluster.configurations.map((path) => host.serve(path, env))) };
}
