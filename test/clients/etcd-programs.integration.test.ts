import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { eventually } from '../compat/harness/cluster.ts';
import { NodeHost, type Served } from '../e2e/harness/nodes.ts';
import { run } from '../e2e/harness/vendor.ts';
import { Patroni } from './etcd/patroni.ts';
import { configureHyperSync, type EtcdCluster } from './etcd/servers.ts';
import { startInProcess, type NodesInProcess } from './nodes-in-process.ts';

/** Debian's interpreter, which has the package python3-etcd3gw. */
const PYTHON = '/usr/bin/python3';
const IS_REPLICA = 'SELECT pg_is_in_recovery()';

describe("programs that use etcd's member list and HTTP routes, with mutual TLS to three members", () => {
  let host: NodeHost;
  let cluster: EtcdCluster;
  /** The member that crashes. */
  let n1: Served;
  let others: NodesInProcess;
  let urls: readonly string[];

  function etcdctl(words: string): ReturnType<typeof run> {
    const { ca, cert, key } = cluster.tls;
    const flags = [`--endpoints=${urls[0]}`, `--cacert=${ca}`, `--cert=${cert}`, `--key=${key}`];
    return run('etcdctl', [...flags, '--dial-timeout=30s', '--command-timeout=30s', ...words.split(' ')]);
  }

  beforeAll(async () => {
    host = await NodeHost.create();
    cluster = await configureHyperSync(host, ['n1', 'n2', 'n3']);
    n1 = await host.serve(cluster.configurations[0]!);
    others = await startInProcess(host, cluster.configurations.slice(1));
    await eventually(async () => expect((await fetch(`${n1.first.api}/readyz`)).status).toBe(200));
    urls = cluster.addresses.map((address) => `https://${address}`);
  });
  afterAll(async () => {
    await others?.stop();
    await host?.remove();
  });

  it('etcdctl reaches the whole cluster from one endpoint, finds equal hashes and no alarm', async () => {
    expect((await etcdctl('put color blue')).stdout).toBe('OK\n');
    const hashes = async (): Promise<string[]> => (await etcdctl('endpoint hashkv --cluster')).stdout.split('\n', 3);
    const [, hash] = (await hashes())[0]!.split(', ');
    await expect.poll(hashes).toEqual(urls.map((url) => `${url}, ${Number(hash)}`));
    for (const words of ['alarm list', 'alarm disarm'])
      expect(await etcdctl(words)).toMatchObject({ code: 0, stdout: '' });
    expect((await etcdctl('defrag --cluster')).code).toBe(0);
  });

  it('kubeadm accepts the version of every member', async () => {
    const { ca: caFile, cert: certFile, key: keyFile } = cluster.tls;
    const apiVersion = 'kubeadm.k8s.io/v1beta4';
    const preflight = async (endpoints: readonly string[]): Promise<string> => {
      const documents = [
        {
          apiVersion,
          kind: 'InitConfiguration',
          // kubeadm refuses loopback here. Its checks do not connect to this address, which is reserved for examples.
          localAPIEndpoint: { advertiseAddress: '192.0.2.1' },
          nodeRegistration: {
            name: 'localhost',
            criSocket: `unix://${host.folder}/cri.sock`,
            imagePullPolicy: 'Never',
          },
        },
        {
          apiVersion,
          kind: 'ClusterConfiguration',
          // Without a version, kubeadm asks the internet for the latest.
          kubernetesVersion: 'v1.34.3',
          etcd: { external: { endpoints, caFile, certFile, keyFile } },
        },
      ];
      const file = join(host.folder, 'kubeadm.yaml');
      writeFileSync(file, documents.map((document) => JSON.stringify(document)).join('\n---\n'));
      const args = ['init', 'phase', 'preflight', '--dry-run', '--config', file, '--v=1'];
      const { stdout, stderr } = await run('kubeadm', args, { KUBEADM_INIT_DRYRUN_DIR: host.folder });
      return stdout + stderr;
    };
    // The checks of the machine itself may fail.
    const output = await preflight(urls);
    expect(output).toContain('validating the external etcd version');
    expect(output).not.toContain('ExternalEtcd');
  });

  it('etcd3gw uses keys, transactions, watches, leases and locks', async () => {
    const { ca, cert, key } = cluster.tls;
    const program = fileURLToPath(new URL('etcd/gateway-client.py', import.meta.url));
    const { json, stderr } = await run(PYTHON, [program, cluster.addresses[1]!, ca, cert, key]);
    expect(json, stderr).toEqual({
      members: 3,
      version: '3.5.24',
      created: [true, false],
      replaced: true,
      lengths: [1, 300_000],
      lease: [600, ['gw/b'], true],
      events: [
        ['PUT', 'gw/a'],
        ['PUT', 'gw/b'],
        ['DELETE', 'gw/b'],
      ],
      lock: [true, false],
    });
  });

  it('Patroni elects a primary, and fails over after it and the only configured member have crashed', async () => {
    const endpoint = cluster.addresses[0]!;
    await using first = await Patroni.start('first', endpoint, cluster.tls);
    await first.untilAnswers('CREATE TABLE IF NOT EXISTS orders AS SELECT 1 AS id', '');
    await using second = await Patroni.start('second', endpoint, cluster.tls);
    await second.untilAnswers(`${IS_REPLICA}, count(*) FROM orders`, 't|1');
    expect((await etcdctl('get /service/shop/leader --print-value-only')).stdout).toBe('first\n');

    await Promise.all([first.crash(), n1.end('SIGKILL')]);
    await second.untilAnswers(IS_REPLICA, 'f');
    await second.untilAnswers('INSERT INTO orders SELECT max(id) + 1 FROM orders RETURNING id', '2');
  });
});
