/** @file Asks and changes the cluster through the members' REST APIs. */
import { X509Certificate } from 'node:crypto';
import type { RequestOptions } from 'node:https';
import type { MigrationPlan } from '@hypersync/api/rest';
import { codes, HyperSyncError } from '@hypersync/base';
import { HttpError, messageOf, requestJson } from './https.ts';
import type { Credentials } from './identities.ts';
import type { Member, Membership } from './record.ts';
import { judgementOf, type ClusterAnswer, type Judgement } from './report.ts';

/** What one member says about its cluster. */
export interface Report extends Judgement, Membership {
  readonly isFounded: boolean;
  readonly isMigrating: boolean;
  /** Whether the cluster's feature version is one that current nodes raise before they serve. */
  readonly needsRaise: boolean;
  readonly leader: string | null;
  /** The smallest cluster that the mechanism supports. */
  readonly minMembers: number;
}

/** The result of asking a pod's node. */
export type Answer =
  | { readonly kind: 'report'; readonly report: Report }
  /** The node runs, and waits to be added or readmitted. */
  | { readonly kind: 'outside' }
  | { readonly kind: 'none'; readonly problem: string };

type EpochFacts = Pick<Report, 'epoch' | 'members' | 'minMembers'>;

const JSON_BODY = { 'content-type': 'application/json' };
const FIRST_VERSION_WITH_ID = 4;
const OLDEST_SERVED_VERSION = 5;

/**
 * The REST API of one pod. The rollout authenticates with that node's own certificate, as a command in the pod would.
 */
export class MemberApi {
  host = '';
  credentials: Credentials | null = null;
  #facts: EpochFacts | null = null;

  async ask(signal: AbortSignal): Promise<Answer> {
    try {
      const cluster = await this.#get<ClusterAnswer>('/v1/cluster', signal);
      if (cluster.fault?.code === codes.nodeNotInCluster || cluster.identity?.waiting != null)
        return { kind: 'outside' };
      if (this.#facts?.epoch !== cluster.epoch) this.#facts = await this.#readEpoch(cluster, signal);
      if (this.#facts.epoch !== cluster.epoch) {
        // The epoch changed between the requests, so the facts mix two epochs.
        this.#facts = null;
        return { kind: 'none', problem: 'The node is entering another epoch.' };
      }
      return { kind: 'report', report: reportOf(cluster, this.#facts) };
    } catch (thrown) {
      if (thrown instanceof HttpError && thrown.status === 503) return { kind: 'outside' };
      return { kind: 'none', problem: messageOf(thrown) };
    }
  }

  /** Sends a request without a time limit, because adding a member lasts until the member has fetched the state. */
  async post<T>(path: string, body: object): Promise<T> {
    return requestJson({ ...this.#connection(), method: 'POST', path, headers: JSON_BODY }, body);
  }

  async giveLicense(license: string, signal: AbortSignal): Promise<void> {
    const path = '/v1/cluster/license';
    await requestJson({ ...this.#connection(), method: 'PUT', path, headers: JSON_BODY, signal }, { license });
  }

  async #readEpoch({ mechanism }: ClusterAnswer, signal: AbortSignal): Promise<EpochFacts> {
    type Listed = Pick<Member, 'id' | 'weight'> & Partial<Member>;
    const listed = await this.#get<{ epoch: number; members: readonly Listed[] }>('/v1/cluster/members', signal);
    const { profile } = await this.#get<{ profile: { minNodes: number } }>(`/v1/mechanisms/${mechanism.id}`, signal);
    const members = listed.members.map(({ id, weight, address = '', publicKey = '' }) => ({
      id,
      address,
      weight,
      publicKey,
    }));
    return { epoch: listed.epoch, members, minMembers: profile.minNodes };
  }

  #get<T>(path: string, signal: AbortSignal): Promise<T> {
    return requestJson({ ...this.#connection(), path, signal });
  }

  #connection(): RequestOptions {
    const { host, credentials } = this;
    if (credentials === null) throw new HyperSyncError(codes.invalidConfiguration, 'Its identity is missing.');
    return {
      ...credentials,
      host,
      port: 8443,
      allowPartialTrustChain: true,
      checkServerIdentity: (_, { raw }) =>
        subjectOf(raw) === subjectOf(credentials.cert) ? undefined : new Error(`Another node answers at ${host}.`),
    };
  }
}

/** Starts an epoch with other members. */
export async function changeMembers(
  apis: readonly MemberApi[],
  { epoch, mechanism, members }: Membership,
  { add, remove }: { readonly add: readonly Member[]; readonly remove: readonly string[] },
): Promise<void> {
  const staying = members.filter(({ id }) => !remove.includes(id)).map(({ id }) => ({ id, address: '' }));
  const added = add.map(({ id, address, publicKey }) => ({ id, address, publicKey }));
  const target = { mechanism, members: [...staying, ...added] };
  await startEpoch(apis, await planEpoch(apis, target), { ...target, fromEpoch: epoch });
}

/** Asks the first member what a migration would do. */
export async function planEpoch([first]: readonly MemberApi[], target: object): Promise<MigrationPlan> {
  if (first === undefined) throw new HyperSyncError(codes.connectionLost, 'No member answers the rollout.');
  return first.post('/v1/cluster/migration/plan', target);
}

/** Starts a migration. Byzantine members do not trust a relayed request, so each of them is asked. */
export async function startEpoch(apis: readonly MemberApi[], { askers }: MigrationPlan, target: object): Promise<void> {
  const asked = askers > 1 ? apis : apis.slice(0, 1);
  try {
    await Promise.any(asked.map((api) => api.post('/v1/cluster/migration', target)));
  } catch (thrown) {
    throw (thrown as AggregateError).errors[0];
  }
}

function reportOf(cluster: ClusterAnswer, facts: EpochFacts): Report {
  const { leader, featureVersion = 1 } = cluster;
  const clusterId = cluster.identity?.clusterId ?? null;
  return {
    ...facts,
    ...judgementOf(cluster),
    clusterId,
    leader,
    mechanism: cluster.mechanism.id,
    isFounded: clusterId !== null || featureVersion < FIRST_VERSION_WITH_ID,
    needsRaise: featureVersion < OLDEST_SERVED_VERSION,
    isMigrating: cluster.migration === 'preparing' || cluster.migration === 'sealing',
  };
}

/**
 * Returns the name that identifies a member in its certificate. The name stays the same when the certificate is
 * renewed.
 */
function subjectOf(certificate: string | Buffer): string | undefined {
  const { subjectAltName } = new X509Certificate(certificate);
  return subjectAltName?.match(/URI:urn:hypersync:node:[^,]+/)?.[0] ?? subjectAltName;
}
