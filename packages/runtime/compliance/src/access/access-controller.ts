import { systemClock, type Clock } from '@hypersync/base';
import type { Action, DecisionPoint, Denial, Permission, Requester } from '@hypersync/access';
import type { KeyRange } from '@hypersync/kv-model';
import { allowedRanges } from './allowed-ranges.ts';
import { DenialLog, type DenialSink } from './denial-log.ts';
import { describeVerdict, type Policy, type Verdicts } from './policy.ts';
import type { Rule } from './rules.ts';

/** The number of combinations of client and address whose verdicts are kept. */
const CACHED_REQUESTERS = 4096;
/** Time windows open and close on whole seconds. */
const TICK_MS = 1000;

/** Decides the requests of a node that has a policy file. It caches the verdicts and audits the denials. */
export class AccessController implements DecisionPoint {
  readonly #clock: Clock;
  readonly #denials: DenialLog | null;
  readonly #listeners = new Set<() => void>();
  readonly #cache = new Map<string, Verdicts>();
  readonly #allowedKeys = new WeakMap<Verdicts, Partial<Record<Action, readonly KeyRange[]>>>();
  /**
   * The last requester's verdicts. Requests arrive in batches from one connection, so most requests skip the cache
   * lookup.
   */
  #last: { readonly requester: Requester; readonly verdicts: Verdicts } | null = null;
  #policy: Policy;
  #closed: ReadonlySet<Rule> = new Set();
  /** The second for which `#closed` was computed, or null if the policy has no time windows. */
  #tick: number | null = null;
  #timer: NodeJS.Timeout | undefined;

  constructor(policy: Policy, { audit, clock = systemClock }: { audit: DenialSink | null; clock?: Clock }) {
    this.#clock = clock;
    this.#denials = audit && new DenialLog(audit);
    this.#policy = policy;
    this.replace(policy);
  }

  /** Puts another policy in force. It also applies to watches that are already open. */
  replace(policy: Policy): void {
    const now = this.#clock.now();
    const hasWindows = policy.ruleSet.rules.some(({ window }) => window !== undefined);
    this.#policy = policy;
    this.#tick = hasWindows ? Math.floor(now / TICK_MS) : null;
    this.#schedule();
    this.#invalidate(policy.closedAt(now));
  }

  decide(requester: Requester, permissions: readonly Permission[]): Denial | null {
    const verdicts = this.#verdictsFor(requester);
    for (const permission of permissions) {
      const verdict = verdicts.of(permission);
      if (verdict.allowed) continue;
      this.#denials?.add(requester, permission, verdict);
      return { message: `Client "${requester.name}" is denied ${permission.action}: ${describeVerdict(verdict)}.` };
    }
    return null;
  }

  allows(requester: Requester, permission: Permission): boolean {
    return this.#verdictsFor(requester).of(permission).allowed;
  }

  tenantOf({ name }: Requester): string | undefined {
    return this.#policy.ruleSet.principals.get(name)?.tenant;
  }

  tenants(): readonly string[] {
    return [
      ...new Set(
        this.#policy.ruleSet.principals.values().flatMap(({ tenant }) => (tenant === undefined ? [] : [tenant])),
      ),
    ];
  }

  allowedKeys(requester: Requester, action: Action): readonly KeyRange[] {
    const verdicts = this.#verdictsFor(requester);
    let known = this.#allowedKeys.get(verdicts);
    if (known === undefined) this.#allowedKeys.set(verdicts, (known = {}));
    const allows = (key: Uint8Array): boolean => verdicts.of({ action, keys: { key } }).allowed;
    return (known[action] ??= allowedRanges(this.#policy.ruleSet, this.tenantOf(requester), allows));
  }

  leaseOwnerOf(requester: Requester): string {
    const tenant = this.tenantOf(requester);
    return tenant === undefined ? `client:${requester.name}` : `tenant:${tenant}`;
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Stops the timers, and audits the denials that were only counted. */
  close(): void {
    clearTimeout(this.#timer);
    this.#denials?.endPeriod();
  }

  #verdictsFor(requester: Requester): Verdicts {
    if (this.#tick !== null) this.#updateClosedRules();
    if (this.#last?.requester === requester) return this.#last.verdicts;
    const id = `${requester.role} ${requester.address} ${requester.name}`;
    let verdicts = this.#cache.get(id);
    if (verdicts === undefined) {
      if (this.#cache.size >= CACHED_REQUESTERS) this.#cache.delete(this.#cache.keys().next().value!);
      this.#cache.set(id, (verdicts = this.#policy.verdictsFor(requester, this.#closed)));
    }
    this.#last = { requester, verdicts };
    return verdicts;
  }

  /**
   * Checks the time windows every second. An idle watch makes no requests, so only a timer can notice that its window
   * has closed.
   */
  #schedule(): void {
    clearTimeout(this.#timer);
    if (this.#tick === null) return;
    const check = (): void => {
      this.#updateClosedRules();
      this.#schedule();
    };
    this.#timer = setTimeout(check, TICK_MS - (this.#clock.now() % TICK_MS)).unref();
  }

  #updateClosedRules(): void {
    const now = this.#clock.now();
    const tick = Math.floor(now / TICK_MS);
    if (tick === this.#tick) return;
    this.#tick = tick;
    const closed = this.#policy.closedAt(now);
    if (closed.size !== this.#closed.size || [...closed].some((rule) => !this.#closed.has(rule)))
      this.#invalidate(closed);
  }

  #invalidate(closed: ReadonlySet<Rule>): void {
    this.#closed = closed;
    this.#cache.clear();
    this.#last = null;
    for (const listener of this.#listeners) listener();
  }
}
