/**
 * @file The recent deploys of a federation agent. Before a deploy changes the engine, the agent announces it by
 * creating an empty volume. The deploy is then listed even if the agent is killed before it can report the outcome.
 */
import { randomUUID } from 'node:crypto';
import { codes, LIMITS } from '@hypersync/base';
import type { DeploySummary } from '../protocol/workload.ts';
import type { Engine, Volume } from './engine/engine.ts';
import { finalNameOf, LABELS } from './engine/labels.ts';

const BEGAN_AT = 'hypersync.federation.began-at';

/** What is known of a deploy or a removal before it ends. */
export type Attempt = Pick<DeploySummary, 'id' | 'name' | 'image' | 'fencingToken'>;
type Outcome = Pick<DeploySummary, 'outcome' | 'code'>;

/** Lists the recent deploys, including those that a crash of the agent interrupted. */
export class DeployHistory {
  readonly #environment: string;
  readonly #nodeId: string;
  /** The IDs of the announced deploys of this process that are in progress, or that are listed already. */
  readonly #announced = new Map<string, 'in-progress' | 'listed'>();
  #deploys: readonly DeploySummary[] = [];

  constructor(environment: string, nodeId: string) {
    this.#environment = environment;
    this.#nodeId = nodeId;
  }

  /** Newest first. */
  get deploys(): readonly DeploySummary[] {
    return this.#deploys;
  }

  static attempt(name: string, image: string, fencingToken: number): Attempt {
    return { id: randomUUID(), name, image, fencingToken };
  }

  async announce(engine: Engine, { id, name, image, fencingToken }: Attempt): Promise<void> {
    this.#announced.set(id, 'in-progress');
    await engine.createVolume(`hypersync-deploy-${id}`, {
      [LABELS.recordOf]: this.#environment,
      [LABELS.record]: 'deploy',
      [LABELS.node]: this.#nodeId,
      [LABELS.token]: String(fencingToken),
      [LABELS.deploy]: id,
      [LABELS.name]: name,
      [LABELS.image]: image,
      [BEGAN_AT]: new Date().toISOString(),
    });
  }

  add(attempt: Attempt, outcome: Outcome): void {
    if (this.#announced.has(attempt.id)) this.#announced.set(attempt.id, 'listed');
    this.#list({ ...attempt, ...outcome, at: new Date().toISOString(), node: this.#nodeId });
  }

  /**
   * Lists the deploys that earlier processes of this agent announced, once the engine shows how they ended. The
   * announcement of a listed deploy is removed only by the next call, so that there is time to report the deploy.
   */
  async settle(engine: Engine): Promise<void> {
    const mine = { [LABELS.recordOf]: this.#environment, [LABELS.record]: 'deploy', [LABELS.node]: this.#nodeId };
    for (const volume of await engine.volumes(mine)) {
      const id = volume.labels[LABELS.deploy] ?? '';
      const state = this.#announced.get(id);
      if (state === undefined) await this.#listInterrupted(engine, id, volume);
      else if (state === 'listed') await engine.removeVolume(volume.name);
    }
    const recent = new Set(this.#deploys.map(({ id }) => id));
    for (const [id, state] of this.#announced) if (state === 'listed' && !recent.has(id)) this.#announced.delete(id);
  }

  async #listInterrupted(engine: Engine, id: string, { labels }: Volume): Promise<void> {
    const [created] = await engine.containers({ [LABELS.environment]: this.#environment, [LABELS.deploy]: id });
    const isUndecided = created !== undefined && finalNameOf(created) !== created.name;
    if (isUndecided || this.#announced.has(id)) return;
    this.#announced.set(id, 'listed');
    // `announce` creates the volume with all of these labels, and an engine cannot change a volume's labels.
    this.#list({
      id,
      at: labels[BEGAN_AT] ?? '',
      node: this.#nodeId,
      fencingToken: Number(labels[LABELS.token]),
      name: labels[LABELS.name] ?? '',
      image: labels[LABELS.image] ?? '',
      ...(created === undefined ? { outcome: 'failed', code: codes.handoverOff } : { outcome: 'deployed', code: null }),
    });
  }

  #list(deploy: DeploySummary): void {
    this.#deploys = [deploy, ...this.#deploys].slice(0, LIMITS.federationDeploys);
  }
}
