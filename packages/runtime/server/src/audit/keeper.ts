import type { KeyObject } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { codes, errorFrom, HyperSyncError, LIMITS, readUserText, systemClock, type Clock } from '@hypersync/base';
import { pathExists } from '@hypersync/base/platform';
import {
  activeHolds,
  parseCheckpointKey,
  readHoldChanges,
  signCheckpoint,
  writeCheckpoint,
  type HoldChange,
} from '@hypersync/compliance/audit';
import { applyRetention, type AuditLog, type Log } from '@hypersync/host';
import type { AuditConfiguration } from '@hypersync/settings';

interface KeeperDeps {
  readonly node: string;
  /** The directory of the audit log. */
  readonly directory: string;
  readonly audit: AuditLog;
  readonly log: Pick<Log, 'error'>;
  readonly clock?: Clock;
}

const TICK_MS = 1000;
const RETENTION_INTERVAL_MS = 3_600_000;

/**
 * Reads the key that signs audit checkpoints. Returns null if none is configured.
 * @throws HS-1004 or HS-2620 if the key is unusable.
 */
export function readCheckpointKey({ checkpoints }: AuditConfiguration): KeyObject | null {
  if (checkpoints === null) return null;
  return parseCheckpointKey(readUserText(checkpoints.keyFile, LIMITS.keyFileBytes), 'private', checkpoints.keyFile);
}

/** Maintains the audit log of a running node: retries failed writes, logs holds, applies retention and signs. */
export class AuditKeeper {
  readonly #settings: AuditConfiguration;
  readonly #deps: Required<KeeperDeps>;
  readonly #key: KeyObject | null;
  /** The last failure of each task, so that it is reported once. */
  readonly #failures = new Map<string, { readonly code: string; readonly message: string }>();
  #retainedAt = Number.NEGATIVE_INFINITY;
  #signed = { at: Number.NEGATIVE_INFINITY, number: 0 };

  constructor(settings: AuditConfiguration, { clock = systemClock, ...deps }: KeeperDeps) {
    this.#settings = settings;
    this.#deps = { ...deps, clock };
    this.#key = readCheckpointKey(settings);
    const { retentionDays, whenFull, checkpoints } = settings;
    const facts = { retentionDays, whenFull, checkpoints: checkpoints?.directory ?? null };
    deps.audit.note({ by: 'node', event: 'audit.configured', facts });
  }

  /** Describes each task whose last attempt has failed. The log itself reports that it cannot be written. */
  get problems(): readonly string[] {
    return [...this.#failures]
      .filter(([task]) => task !== 'write')
      .map(([task, { code, message }]) => `The audit log's ${task} task fails. ${code}: ${message}`);
  }

  /** Starts the maintenance. Returns a function that stops it and signs a last checkpoint. */
  start(): () => Promise<void> {
    let running: Promise<void> | null = null;
    const run = (): void => void (running ??= this.maintain().finally(() => (running = null)));
    const timer = setInterval(run, TICK_MS).unref();
    run();
    return async () => {
      clearInterval(timer);
      await running;
      await this.#attempt('holds', () => this.#logHolds());
      await this.#attempt('checkpoint', () => this.#sign());
    };
  }

  /** Runs the maintenance tasks that are due. Never rejects. */
  async maintain(): Promise<void> {
    const { audit, clock } = this.#deps;
    // While requests are refused, no new entry would show that the disk has recovered.
    if (audit.problem !== null) await this.#attempt('write', () => audit.flush());
    if (audit.problem !== null) return;
    this.#failures.delete('write');
    await this.#attempt('holds', () => this.#logHolds());
    const hasPassed = (ms: number, since: number): boolean => Math.abs(clock.now() - since) >= ms;
    if (hasPassed(RETENTION_INTERVAL_MS, this.#retainedAt)) await this.#attempt('retention', () => this.#retain());
    if (hasPassed(this.#settings.checkpoints?.intervalMs ?? 0, this.#signed.at))
      await this.#attempt('checkpoint', () => this.#sign());
  }

  async #attempt(task: string, perform: () => Promise<unknown>): Promise<void> {
    try {
      await perform();
      this.#failures.delete(task);
    } catch (thrown) {
      const { code, message } = errorFrom(thrown);
      if (this.#failures.get(task)?.code === code) return;
      this.#failures.set(task, { code, message });
      this.#deps.log.error({ event: 'audit.task-failed', task, code }, `${code}: ${message}`);
      this.#deps.audit.note({ by: 'node', event: 'audit.task-failed', facts: { task, code } });
    }
  }

  get #loggedFile(): string {
    return join(this.#deps.directory, 'holds.logged');
  }

  /** Returns the changes of legal holds, and how many of them are in the audit log. */
  #readHolds(): { readonly changes: readonly HoldChange[]; readonly logged: number } {
    const changes = readHoldChanges(this.#deps.directory);
    const logged = pathExists(this.#loggedFile) ? Number(readFileSync(this.#loggedFile, 'utf8')) : 0;
    if (logged <= changes.length) return { changes, logged };
    throw new HyperSyncError(
      codes.holdsUnreadable,
      `Changes of legal holds were removed from ${this.#deps.directory}.`,
    );
  }

  async #logHolds(): Promise<void> {
    const { changes, logged } = this.#readHolds();
    for (const [i, { change, name, reason, user, at }] of changes.slice(logged).entries()) {
      const event = change === 'placed' ? 'audit.hold-placed' : 'audit.hold-released';
      await this.#deps.audit.record({ by: 'local', event, facts: { name, reason, user, at } });
      writeFileSync(this.#loggedFile, String(logged + i + 1), { mode: 0o600 });
    }
  }

  async #retain(): Promise<void> {
    const { retentionDays } = this.#settings;
    const { audit, directory, clock } = this.#deps;
    const now = (this.#retainedAt = clock.now());
    if (retentionDays === null) return;
    const isHeld = (): boolean => activeHolds(this.#readHolds().changes).length > 0;
    // A verifier accepts a removal only once a checkpoint covers its record.
    if ((await applyRetention(audit, { directory, retentionDays, now, isHeld })) > 0)
      this.#signed.at = Number.NEGATIVE_INFINITY;
  }

  async #sign(): Promise<void> {
    const { checkpoints } = this.#settings;
    const { audit, node, clock } = this.#deps;
    if (checkpoints === null || this.#key === null) return;
    // After a power loss, the checkpoint of an entry that was not durable would look like evidence of truncation.
    const head = await audit.flush();
    const now = clock.now();
    if (head.number > this.#signed.number) {
      const checkpoint = signCheckpoint({ node, ...head, at: new Date(now).toISOString() }, this.#key);
      await writeCheckpoint(join(checkpoints.directory, node), checkpoint);
    }
    this.#signed = { at: now, number: head.number };
  }
}
