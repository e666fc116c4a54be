import type { JsonValue } from '@hypersync/base';
import type { Permission, Requester } from '@hypersync/access';
import { describeKeys } from './key-space.ts';
import type { Verdict } from './policy.ts';

/** The part of the audit log that records denials. */
export interface DenialSink {
  note(act: {
    readonly by: string;
    readonly event: 'access.denied' | 'access.denials-counted';
    readonly facts: Readonly<Record<string, JsonValue>>;
  }): void;
}

const PERIOD_MS = 10_000;
/**
 * The denials that are audited in full in each period. The limit is per client, so that one client's flood does not
 * hide the denials of other clients.
 */
const ENTRIES_PER_CLIENT = 10;

/**
 * Audits denials. Denials beyond a client's limit are only counted, and the count is audited at the end of the period.
 */
export class DenialLog {
  readonly #audit: DenialSink;
  readonly #counts = new Map<string, number>();
  #timer: NodeJS.Timeout | undefined;

  constructor(audit: DenialSink) {
    this.#audit = audit;
  }

  add({ name, role, address }: Requester, { action, keys, personal }: Permission, { reason, rule }: Verdict): void {
    const count = (this.#counts.get(name) ?? 0) + 1;
    this.#counts.set(name, count);
    this.#timer ??= setTimeout(() => this.endPeriod(), PERIOD_MS).unref();
    if (count > ENTRIES_PER_CLIENT) return;
    const range = keys === undefined ? {} : describeKeys(keys);
    const scope = personal && { tenant: personal.tenant ?? null, purpose: personal.purpose ?? null };
    const facts = { role, address: address ?? null, action, ...range, ...scope, reason, rule: rule?.name ?? null };
    this.#audit.note({ by: name, event: 'access.denied', facts });
  }

  endPeriod(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    for (const [by, total] of this.#counts) {
      const count = total - ENTRIES_PER_CLIENT;
      if (count > 0) this.#audit.note({ by, event: 'access.denials-counted', facts: { count } });
    }
    this.#counts.clear();
  }
}
