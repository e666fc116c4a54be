import { LIMITS } from '@hypersync/base';
import { anyText, nullable, number, oneOf, type Fields } from '@hypersync/base/shape';
import type { Client, Lease } from '@hypersync/client';
import { DEPLOY_OUTCOMES, type ContainerSummary, type DeploySummary, type Workload } from '../../protocol/workload.ts';
import { Journal } from './journal.ts';
import { decodeList, keysOf } from './keys.ts';

/** How long a list is assumed to stay as it was written. A restore or a delete can change it. */
const VERIFY_MS = 5000;

const CONTAINER: Fields<ContainerSummary> = { name: anyText, image: anyText, state: anyText };
const DEPLOY: Fields<DeploySummary> = {
  id: anyText,
  at: anyText,
  node: anyText,
  fencingToken: number,
  name: anyText,
  image: anyText,
  outcome: oneOf(...DEPLOY_OUTCOMES),
  code: nullable(anyText),
};

/** The containers of each agent and the deploys of an environment, as `federation status` shows them. */
export class WorkloadRecords {
  readonly #client: Client;
  readonly #prefix: string;
  readonly #deploys: Journal<DeploySummary>;
  /** The list of containers that the cluster was last known to have. */
  #published: { readonly list: string; readonly lease: Lease; readonly at: number } | undefined;
  #lastDeployId: string | undefined;

  constructor(client: Client, environment: string) {
    const { containers, deploys } = keysOf(environment);
    this.#client = client;
    this.#prefix = containers;
    this.#deploys = new Journal(client, deploys, DEPLOY);
  }

  /** Writes what has changed since the last call. The containers are listed for as long as `lease` lasts. */
  async publish(nodeId: string, { containers, deploys }: Workload, lease: Lease): Promise<void> {
    await this.#publishContainers(this.#prefix + encodeURIComponent(nodeId), JSON.stringify(containers), lease);
    const oldestFirst = deploys.toReversed();
    const written = oldestFirst.findIndex(({ id }) => id === this.#lastDeployId) + 1;
    for (const deploy of oldestFirst.slice(written)) {
      await this.#deploys.append((recent) => (recent.some(({ id }) => id === deploy.id) ? undefined : deploy));
      this.#lastDeployId = deploy.id;
    }
  }

  async containersOf(nodeId: string): Promise<ContainerSummary[]> {
    const entry = await this.#client.kv.get(this.#prefix + encodeURIComponent(nodeId));
    return entry === undefined ? [] : decodeList(entry, CONTAINER);
  }

  /** Returns the latest deploys, newest first. */
  async deploys(): Promise<DeploySummary[]> {
    return (await this.#deploys.read(LIMITS.federationDeploys)).map(({ record }) => record);
  }

  async #publishContainers(key: string, list: string, lease: Lease): Promise<void> {
    const last = this.#published;
    if (last?.list === list && last.lease === lease && performance.now() < last.at + VERIFY_MS) return;
    const stored = await this.#client.kv.get(key);
    const isCurrent =
      stored === undefined ? list === '[]' : stored.lease === lease.id && Buffer.from(list).equals(stored.value.bytes);
    if (!isCurrent) await this.#client.kv.put(key, list, { lease });
    this.#published = { list, lease, at: performance.now() };
  }
}
