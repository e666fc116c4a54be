/** @file Starts the systems of a plan. */
import { join } from 'node:path';
import { mustRun } from '../lab.ts';
import { ClientProcess } from './client-process.ts';
import { clientOf, etcd, isEtcdInstalled, ours, type Contestant, type HyperSyncCluster } from './contestants.ts';
import type { Installation } from './installation.ts';
import { stop } from './processes.ts';
import {
  APIS,
  ETCD_IDS,
  ETCD_SYSTEMS,
  MECHANISM_IDS,
  MECHANISMS,
  VARIANT_IDS,
  VARIANTS,
  type Api,
  type Etcd,
  type Leadership,
  type Mechanism,
  type System,
  type Variant,
} from './systems.ts';
import type { Plan } from './variables.ts';

const SIGNATURE_BYTES = 64;

/** A running system. */
export interface Side {
  readonly id: System;
  readonly name: string;
  readonly cluster: Contestant;
  readonly client: ClientProcess;
  readonly leadership: Leadership;
  /** The time in which the last member started while the others were running. Only for HyperSync's clusters. */
  readonly startMs?: number;
  /** The size of a write's commit certificate. Only for PBFT. */
  readonly certificateBytes?: number;
}

/** Returns the member to which the load goes. That is the leader, so that no system pays for forwarding. */
export const entryOf = async (side: Side): Promise<number> =>
  side.leadership === 'stable' ? side.cluster.leader() : 0;

/** Returns one side of each cluster. Several sides may reach the same processes through different APIs. */
export function oneForEachCluster(sides: readonly Side[]): readonly Side[] {
  return sides.filter((side) => sides.find(({ cluster }) => cluster.processes === side.cluster.processes) === side);
}

/** The installation and plan from which systems are started. Disposing of `running` stops their processes. */
export interface Setup extends Installation {
  readonly plan: Plan;
  readonly running: AsyncDisposableStack;
  /** The load generator, if it is not that of the `cluster` group. */
  readonly program?: string;
  readonly etcdFlags?: readonly string[];
}

/** Starts the plan's systems, but leaves out etcd if it is not installed. */
export async function startSides(setup: Setup): Promise<readonly Side[]> {
  const sides: Side[] = [];
  for (const mechanism of MECHANISM_IDS)
    for (const variant of VARIANT_IDS) sides.push(...(await startOurSides(setup, mechanism, variant)));
  for (const id of ETCD_IDS)
    if (setup.plan.systems.includes(id) && isEtcdInstalled()) {
      const cluster = await startEtcd(setup, id);
      sides.push(withClient(setup, { id, name: ETCD_SYSTEMS[id], cluster, leadership: 'stable' }));
    }
  return sides;
}

/** Starts one cluster if the plan needs it, and a client for each of its APIs that the plan names. */
async function startOurSides(setup: Setup, mechanism: Mechanism, variant: Variant): Promise<readonly Side[]> {
  const idOf = (api: Api): System => `${mechanism}${api}${variant}`;
  const apis = (Object.keys(APIS) as Api[]).filter((api) => setup.plan.systems.includes(idOf(api)));
  if (apis.length === 0) return [];
  const { cluster, name, ...facts } = await startOurs(setup, mechanism, variant, apis.includes('/etcd-api'));
  const views: Record<Api, Contestant> = { '': cluster, '/etcd-api': cluster.etcdApi, '/rest': cluster.restApi };
  const { words } = VARIANTS[variant];
  return apis.map((api) =>
    withClient(setup, { ...facts, id: idOf(api), name: name + words + APIS[api], cluster: views[api] }),
  );
}

function withClient({ plan: { profiles }, running, program }: Setup, side: Omit<Side, 'client'>): Side {
  const client = new ClientProcess(side.cluster, profiles && join(profiles, side.id, 'client'), program);
  return { ...side, client: running.use(client) };
}

async function startOurs(
  { plan, root, folder, running }: Setup,
  mechanism: Mechanism,
  variant: Variant,
  servesEtcdApi: boolean,
): Promise<Omit<Side, 'id' | 'client'> & { readonly cluster: HyperSyncCluster }> {
  const { size, leadership } = MECHANISMS[mechanism];
  const { environment } = VARIANTS[variant];
  const id = mechanism + variant;
  const members = Array.from({ length: size }, (_, i) => `n${i + 1}`);
  const profiles = plan.profiles && join(plan.profiles, id);
  const options = { members, mechanism, servesEtcdApi, profiles, environment };
  const installation = variant === '/baseline' ? plan.baseline! : root;
  const cluster = await ours(installation, join(folder, id.replace('/', '-')), options);
  const { processes, start } = cluster;
  // Node writes a profile only if it exits by itself.
  const signal = profiles === undefined ? 'SIGKILL' : 'SIGTERM';
  running.defer(async () => {
    await Promise.all(processes.map((one) => stop(one, signal)));
  });
  processes.push(...(await Promise.all(members.slice(1).map((_, memberIndex) => start(memberIndex)))));
  const begun = performance.now();
  processes.push(await start(size - 1));
  const startMs = performance.now() - begun;
  const side = { name: mechanism, cluster, leadership, startMs };
  if (mechanism !== 'pbft') return side;
  return { ...side, name: 'pbft with signatures', certificateBytes: await signedCertificateBytes(cluster) };
}

/**
 * Returns the size of a write's commit certificate. Throws unless PBFT is configured to sign its votes and the
 * certificate has room for a quorum's signatures.
 */
async function signedCertificateBytes(cluster: HyperSyncCluster): Promise<number> {
  const [address, folder] = cluster.target([await cluster.leader()]);
  const client = clientOf([address], folder);
  const { certificate } = await client.propose('key', 'value').finally(() => void client.close());
  const answer = await fetch(`${cluster.api(0)}/v1/cluster/mechanism`);
  const { config } = (await answer.json()) as { readonly config: { readonly authentication: string } };
  if (config.authentication !== 'signatures' || certificate.length < 3 * SIGNATURE_BYTES)
    throw new Error(
      `PBFT does not sign its votes: authentication is ${config.authentication}, and a certificate has ${certificate.length} bytes.`,
    );
  return certificate.length;
}

async function startEtcd({ root, folder, running, etcdFlags: flags = [] }: Setup, id: Etcd): Promise<Contestant> {
  const home = join(folder, id);
  // etcd gets the same kind of certificate as HyperSync.
  const nodes = 'n1=127.0.0.1:2380';
  if (id === 'etcd-tls') mustRun([join(root, 'bin/hypersync'), 'certs', '--nodes', nodes, '--out', `${home}-certs`]);
  const cluster = await etcd(home, id === 'etcd-tls' ? { flags, credentials: join(`${home}-certs`, 'n1') } : { flags });
  running.defer(async () => {
    await Promise.all(cluster.processes.map((one) => stop(one)));
  });
  cluster.processes.push(...(await Promise.all([0, 1, 2].map((memberIndex) => cluster.start(memberIndex)))));
  return cluster;
}
