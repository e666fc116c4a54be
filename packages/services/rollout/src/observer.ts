/** @file Collects the state of a Helm release from Kubernetes and from its nodes. */
import { revokeMembers, syncIdentities, type Identities } from './identities.ts';
import { call, find, type Entries, type Metadata, type StatefulSet } from './kubernetes.ts';
import { MemberApi, type Answer } from './members.ts';
import { containerOf, describePod, nodeStateOf, type Pod, type PodObject } from './pods.ts';
import { changeOf, ordinalOf, podNames, selectorOf, versionOf, type Settings } from './record.ts';

/** The pods of a release and their identities at one moment. */
export interface Observation {
  readonly identities: Identities;
  /** The pods as Kubernetes describes them. This list and `pods` are both in the order of the ordinals. */
  readonly objects: readonly PodObject[];
  readonly pods: readonly Pod[];
}

/** What the rollout knows before it looks at the pods. */
interface Known {
  /** The number of pods that the StatefulSet has or is about to have. */
  readonly size: number;
  readonly isFounded: boolean;
  /** The content of the ConfigMap. */
  readonly stored: Entries;
}

/** While no pod changes, the Secrets are read this often. */
const SECRETS_MS = 10_000;
const ANSWER_MS = 5000;
/** The shorter timeout for a terminating pod, whose address may be gone already. */
const TERMINATING_MS = 1000;

/** Observes a release. It caches the Secrets, and keeps an API client for each pod. */
export class Observer {
  #apis: ReadonlyMap<string, MemberApi> = new Map();
  #cached: { readonly key: string | null; readonly at: number; readonly identities: Identities } | null = null;

  apiOf({ uid }: Pod): MemberApi {
    return this.#apis.get(uid)!;
  }

  /** Revokes the keys of these pods, and has the next observation read the Secrets again. */
  async revoke(name: string, pods: readonly string[]): Promise<void> {
    this.#cached &&= { ...this.#cached, key: null };
    await revokeMembers(name, pods);
  }

  async observe(set: StatefulSet, settings: Settings, { size, isFounded, stored }: Known): Promise<Observation> {
    const objects = await listPods(settings.name, set);
    const key = [versionOf(set), size, ...objects.map(({ metadata }) => metadata.resourceVersion)].join();
    if (this.#cached?.key !== key || performance.now() - this.#cached.at > SECRETS_MS) {
      const wanted = podNames(settings.name, size);
      const pods = [...new Set([...wanted, ...objects.map((pod) => pod.metadata.name)])];
      const request = { wanted, pods, isFounded, copies: [stored, this.#cached?.identities.access ?? {}] };
      this.#cached = { key, at: performance.now(), identities: await syncIdentities(settings, request) };
    }
    const { identities } = this.#cached;

    this.#apis = new Map(objects.map(({ metadata: { uid } }) => [uid, this.#apis.get(uid) ?? new MemberApi()]));
    const pods = objects.map(async (pod) => {
      const wanted = {
        revision: set.status.updateRevision,
        change: changeOf(set),
        startDigest: identities.byPod.get(pod.metadata.name)?.startDigest,
      };
      return describePod(pod, await this.#ask(pod, identities), wanted, Date.now());
    });
    return { identities, objects, pods: await Promise.all(pods) };
  }

  async #ask(pod: PodObject, { byPod }: Identities): Promise<Answer> {
    const { metadata, status } = pod;
    if (status.podIP === undefined || nodeStateOf(pod) !== 'running')
      return { kind: 'none', problem: 'Its node is not running.' };
    const api = this.#apis.get(metadata.uid)!;
    api.host = status.podIP;
    api.credentials = byPod.get(metadata.name)?.credentials ?? api.credentials;
    return api.ask(AbortSignal.timeout(metadata.deletionTimestamp === undefined ? ANSWER_MS : TERMINATING_MS));
  }
}

/**
 * Whether the rollout's own pod is about to be replaced, or its successor cannot start. Its Deployment must be of the
 * same change as the StatefulSet, because a rollback restores the Deployment first.
 */
export async function isSuperseded(name: string, change: string): Promise<boolean> {
  type Counts = Partial<Record<'observedGeneration' | 'replicas' | 'updatedReplicas', number>>;
  const own = await find<{ readonly metadata: Metadata; readonly status: Counts }>('deployments', `${name}-rollout`);
  if (own === null || changeOf(own) !== change) return true;
  return (
    own.status.observedGeneration !== own.metadata.generation || own.status.updatedReplicas !== own.status.replicas
  );
}

/** Returns what Kubernetes says about a pod of the rollout that waits, such as for its image. */
export async function delayOfSuccessor(name: string): Promise<string> {
  const query = selectorOf(name, 'hypersync-controller');
  const { items } = await call<{ readonly items: readonly PodObject[] }>('GET', 'pods', query);
  return items.map((pod) => containerOf(pod, 'rollout')?.state.waiting?.message).find(Boolean) ?? '';
}

/**
 * Lists the StatefulSet's own pods. The pods of an uninstalled release with the same labels may still be stopping, and
 * are left out.
 */
async function listPods(name: string, set: StatefulSet): Promise<readonly PodObject[]> {
  const { items } = await call<{ readonly items: readonly PodObject[] }>('GET', 'pods', selectorOf(name));
  return items
    .filter(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => uid === set.metadata.uid))
    .sort((a, b) => ordinalOf(name, a.metadata.name)! - ordinalOf(name, b.metadata.name)!);
}
