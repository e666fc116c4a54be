import { codes, errorFrom, HyperSyncError, LIMITS } from '@hypersync/base';
import { abortable } from '@hypersync/client/abort';
import type { Log } from '../../protocol/log.ts';
import type { Seals } from '../../protocol/signing.ts';
import type { DeploymentStore } from '../../protocol/workload.ts';
import { requestName } from '../engine/labels.ts';
import type { Leadership } from '../lifecycle/leadership.ts';
import { checkName, passes } from '../spec/checks.ts';
import { type RecordContext, decodeRecord, encodeRecord, type DeploymentRecord, type StoredRecord } from './record.ts';

export interface RecordCacheOptions {
  readonly environment: string;
  readonly deployments?: DeploymentStore | undefined;
  readonly seals?: Seals | undefined;
  readonly log: Log;
}

/** Whether the deployment store answers. `absent` means that none is configured. */
export type StoreState = 'available' | 'unreachable' | 'absent';

const STORE_TIMEOUT_MS = 5000;

/** @throws HS-2500 if records would be stored without encryption. */
export function checkEncrypted({ deployments, seals }: Pick<RecordCacheOptions, 'deployments' | 'seals'>): void {
  if (deployments === undefined || seals !== undefined) return;
  const message =
    "Without a federation secret, anyone who reads the cluster or its backups would see the containers' secrets.";
  throw new HyperSyncError(codes.sealMissing, message, {
    hint: 'Set DOMINION_SEAL to the same secret on every agent, and start the leader first. If the agent manages no containers, set BRH_HANDOVER_ENABLED=false.',
  });
}

/** The environment's deployment records as this agent last read or wrote them. */
export class RecordCache {
  readonly #options: RecordCacheOptions;
  #records = new Map<string, StoredRecord>();
  #state: StoreState = 'available';

  constructor(options: RecordCacheOptions) {
    this.#options = options;
  }

  names(): readonly string[] {
    return [...this.#records.keys()];
  }

  get(name: string): StoredRecord | undefined {
    return this.#records.get(name);
  }

  /** Whether a container can have a record, which requires a name that a deploy request could have given it. */
  isRecordable(name: string): boolean {
    return passes(checkName, requestName(this.#options.environment, name));
  }

  /** Reads the deployment store. If that fails, the records stay as they were. */
  async refresh(leadership: Leadership): Promise<StoreState> {
    const { deployments, log } = this.#options;
    if (deployments === undefined) return 'absent';
    try {
      const stored = await withTimeout(deployments.list(), leadership);
      const entries = [...stored].filter(([name]) => this.isRecordable(name)).slice(0, LIMITS.federationContainers);
      this.#records = new Map(entries.map(([name, text]) => [name, this.#decodeUnlessOlder(name, text)]));
      this.#state = 'available';
    } catch (thrown) {
      leadership.signal.throwIfAborted();
      const { code, message } = errorFrom(thrown);
      if (this.#state !== 'unreachable')
        log('warn', 'Cannot read what the environment should run.', { code, error: message });
      this.#state = 'unreachable';
    }
    return this.#state;
  }

  /** Decodes a stored record, but keeps the cached record if that is newer, as it is after a restore from a backup. */
  #decodeUnlessOlder(name: string, text: string): StoredRecord {
    const stored = decodeRecord(text, this.#contextOf(name));
    const cached = this.#records.get(name);
    if (!cached?.isUsable) return stored;
    const isCachedBetter = cached.version > stored.version || (cached.version === stored.version && !stored.isUsable);
    return isCachedBetter ? { ...cached, needsRewrite: true } : stored;
  }

  /**
   * Writes a record under the leadership's fencing token.
   * @throws HS-2555 if the record is invalid or the deployment store does not answer, and any error of that store.
   */
  async put(leadership: Leadership, name: string, record: DeploymentRecord): Promise<void> {
    const { deployments } = this.#options;
    if (deployments === undefined) return;
    checkEncrypted(this.#options);
    const text = encodeRecord(record, this.#contextOf(name));
    const stored = decodeRecord(text, this.#contextOf(name));
    if (!stored.isUsable)
      throw new HyperSyncError(codes.deploymentRecordsUnavailable, `${name} cannot be recorded. ${stored.problem}`);
    leadership.signal.throwIfAborted();
    if (!this.#records.has(name)) await this.#makeRoom(leadership, deployments);
    await withTimeout(deployments.put(name, text, leadership.owner.token), leadership);
    this.#records.set(name, stored);
  }

  /** Deletes the oldest record of a removed container if the deployment store is full. */
  async #makeRoom(leadership: Leadership, deployments: DeploymentStore): Promise<void> {
    if (this.#records.size < LIMITS.federationContainers) return;
    const removals = [...this.#records].filter(([, record]) => record.isUsable && record.container === null);
    const [oldest] = removals.sort(([, a], [, b]) => a.version - b.version).map(([name]) => name);
    if (oldest === undefined) return;
    await withTimeout(deployments.delete(oldest, leadership.owner.token), leadership);
    this.#records.delete(oldest);
  }

  #contextOf(name: string): RecordContext {
    return { environment: this.#options.environment, name, seals: this.#options.seals };
  }
}

async function withTimeout<Result>(call: Promise<Result>, { signal }: Leadership): Promise<Result> {
  const timeout = AbortSignal.timeout(STORE_TIMEOUT_MS);
  try {
    return await abortable(call, AbortSignal.any([signal, timeout]));
  } catch (cause) {
    if (!timeout.aborted) throw cause;
    const message = `The store of deployment records did not answer within ${STORE_TIMEOUT_MS / 1000} s.`;
    throw new HyperSyncError(codes.deploymentRecordsUnavailable, message, { cause });
  }
}
