/**
 * @file The nonces of the signed requests that an agent has accepted. An agent has no disk of its own, so it records
 * each nonce as an empty volume on its engine, where it outlasts a restart.
 */
import { createHash, randomUUID } from 'node:crypto';
import type { Labels } from './api.ts';
import type { Engine } from './engine.ts';
import { LABELS } from './labels.ts';

const NONCE_LABELS = {
  expiresAt: 'hypersync.federation.expires-at',
  process: 'hypersync.federation.process',
} as const;

/** The nonce of a signed request. The times are Unix milliseconds by the agent's clock. */
export interface Nonce {
  readonly value: string;
  readonly receivedAt: number;
  /** The time after which the request's timestamp is refused. */
  readonly expiresAt: number;
}

/** Records nonces on the engine, so that a request cannot be replayed after the agent has restarted. */
export class UsedNonces {
  readonly #labels: Labels;
  readonly #prefix: string;
  readonly #nodeId: string;
  /** Distinguishes the volumes of this process from those that the agent created before a restart. */
  readonly #process = randomUUID();
  /** The nonces that this process has received and that have not expired, by the names of their volumes. */
  readonly #received = new Map<string, Nonce>();

  constructor(environment: string, nodeId: string) {
    this.#labels = { [LABELS.recordOf]: environment, [LABELS.node]: nodeId, [LABELS.record]: 'nonce' };
    this.#prefix = `hypersync-nonce-${environment}-`;
    this.#nodeId = nodeId;
  }

  /**
   * Records a nonce, and returns false if an earlier process has recorded it. If the engine fails, {@link maintain}
   * records the nonce later.
   */
  async record(nonce: Nonce, connect: () => Promise<Engine>): Promise<boolean> {
    const name =
      this.#prefix + createHash('sha256').update(`${this.#nodeId}\n${nonce.value}`).digest('hex').slice(0, 32);
    this.#received.set(name, nonce);
    const engine = await connect();
    await this.maintain(engine, nonce.receivedAt);
    return (await engine.inspectVolume(name))?.labels[NONCE_LABELS.process] === this.#process;
  }

  /** Removes the volumes of expired nonces, and creates those that are missing, as after a prune. */
  async maintain(engine: Engine, now: number): Promise<void> {
    const kept = new Set<string>();
    for (const { name, labels } of await engine.volumes(this.#labels)) {
      if (Number(labels[NONCE_LABELS.expiresAt]) >= now) kept.add(name);
      else await engine.removeVolume(name);
    }
    for (const [name, { expiresAt }] of this.#received) {
      const labels = { [NONCE_LABELS.expiresAt]: String(expiresAt), [NONCE_LABELS.process]: this.#process };
      if (expiresAt < now) this.#received.delete(name);
      else if (!kept.has(name)) await engine.createVolume(name, { ...this.#labels, ...labels });
    }
  }
}
