/** @file Starts the systems of a plan. */
import { join } from 'node:path';
import { mustRun } from '../lab.ts';
import { ClientProcess } from './client-process.ts';
import { clientOf, etcd, ours, type Contestant, type OurStore } from './contestants.ts';
import { ETCD_SYSTEMS, MECHANISM_IDS, MECHANISMS, type Mechanism, type Plan, type System } from './plan.ts';
import { stop } from './processes.ts';

const SIGNATURE_BYTES = 64;

/** A running system. */
export interface Side {
  readonly id: System;
  readonly name: string;
  readonly cluster: Contestant;
  readonly client: ClientProcess;
  readonly hasStableLeader: boolean;
  /** The time in which the last member started while the others were running. Only for HyperSync's clusters. */
  readonly startMs?: number;
  /** The size of a write's commit certificate. Only for PBFT. */
  readonly certificateBytes?: number;
}

/** Returns the member to which the load goes. That is the leader, so that no system pays for forwarding. */
export const entryOf = async (side: Side): Promise<number> => (side.hasStableLeader ? side.cluster.leader() : 0);

/** What starting a system needs. `running` stops its processes. */
export interface Setup {
  readonly plan: Plan;
  readonly root: string;
  readonly folder: string;
  readonly running: AsyncDisposableStack;
}

export async function startSides(setup: Setup): Promise<readonly Side[]> {
  const { systems, baseline } = setup.plan;
  const sides: Side[] = [];
  for (const mechanism of MECHANISM_IDS) {
    const [etcdApi, earlier] = [`${mechanism}/etcd-api`, `${mechanism}/baseline`] as const;
    if (systems.includes(mechanism) || systems.includes(etcdApi)) {
      const { cluster, ...facts } = await startOurs(setup, mechanism, mechanism, systems.includes(etcdApi));
      if (systems.includes(mechanism)) sides.push(withClient(setup, { ...facts, id: mechanism, cluster }));
      const name = `${mechanism} through the etcd API`;
      if (systems.includes(etcdApi))
        sides.push(withClient(setup, { ...facts, id: etcdApi, name, cluster: cluster.etcdApi }));
    }
    if (systems.includes(earlier)) {
      const started = await startOurs({ ...setup, root: baseline! }, earlier, mechanism, false);
      sides.push(withClient(setup, { ...started, id: earlier, name: `${mechanism} of the baseline` }));
    }
  }
  for (const id of ['etcd-tls', 'etcd-plain'] as const)
    if (systems.includes(id)) {
      const cluster = await startEtcd(setup, id);
      sides.push(withClient(setup, { id, name: ETCD_SYSTEMS[id], cluster, hasStableLeader: true }));
    }
  return sides;
}

function withClient({ plan: { profiles }, running }: Setup, side: Omit<Side, 'client'>): Side {
  return {
    ...side,
    client: running.use(new ClientProcess(side.cluster, profiles && join(profiles, side.id, 'client'))),
  };
}

async function startOurs(
  { plan, root, folder, running }: Setup,
  id: System,
  mechanism: Mechanism,
  servesEtcdApi: boolean,
): Promise<Omit<Side, 'id' | 'client'> & { readonly cluster: OurStore }> {
  const { size, hasStableLeader } = MECHANISMS[mechanism];
  const members = Array.from({ length: size }, (_, i) => `n${i + 1}`);
  const profiles = plan.profiles && join(plan.profiles, id);
  const cluster = await ours(root, join(folder, id.replace('/', '-')), { members, mechanism, servesEtcdApi, profiles });
  const { processes, start } = cluster;
  // Node writes a profile only if it exits by itself.
  const signal = profiles === undefined ? 'SIGKILL' : 'SIGTERM';
  running.defer(async () => void (await Promise.all(processes.map((one) => stop(one, signal)))));
  processes.push(...(await Promise.all(members.slice(1).map((_, place) => start(place)))));
  const begun = performance.now();
  processes.push(await start(size - 1));
  const startMs = performance.now() - begun;
  const side = { name: mechanism, cluster, hasStableLeader, startMs };
  if (mechanism !== 'pbft') return side;
  return { ...side, name: 'pbft with signatures', certificateBytes: await signedCertificateBytes(cluster) };
}

/**
 * Returns the size of a write's commit certificate. Throws unless PBFT is configured to sign its votes and the
 * certificate has room for a quorum's signatures.
 */
async function signedCertificateBytes(cluster: OurStore): Promise<number> {
  const [address, folder] = cluster.target([await cluster.leader()]);
  const client = clientOf([address], folder);
  const { certificate } = await client.propose('key', 'value').finally(() => client.close());
  const answer = await fetch(`${cluster.api(0)}/v1/cluster/mechanism`);
  const { config } = (await answer.json()) as { readonly config: { readonly authentication: string } };
  if (config.authentication !== 'signatures' || certificate.length < 3 * SIGNATURE_BYTES)
    throw new Error(
      `PBFT does not sign its votes: authentication is ${config.authentication}, and a certificate has ${certificate.length} bytes.`,
    );
  return certificate.length;
}

async function startEtcd({ root, folder, running }: Setup, id: keyof typeof ETCD_SYSTEMS): Promise<Contestant> {
  const home = join(folder, id);
  // etcd gets the same kind of certificate as HyperSync.
  const nodes = 'n1=127.0.0.1:2380';
  if (id === 'etcd-tls') mustRun([join(root, 'bin/hypersync'), 'certs', '--nodes', nodes, '--out', `${home}-certs`]);
  const cluster = await etcd(home, id === 'etcd-tls' ? { credentials: join(`${home}-certs`, 'n1') } : {});
  running.defer(async () => void (await Promise.all(cluster.processes.map((one) => stop(one)))));
  cluster.processes.push(...(await Promise.all([0, 1, 2].map((place) => cluster.start(place)))));
  return cluster;
}
