/** @file One attempt of a call under the Byzantine fault model, which may take several members. */
import { errorFrom } from '@hypersync/base';
import { isStoreRefusal, withDeadline } from '@hypersync/network';
import { asUncertain } from '../errors.ts';
import { isClosed, isRefusal } from '../retry.ts';
import { unconfirmed } from './confirmer.ts';
import { includesHonest, type ClusterTrust } from './fault-model.ts';
import { memberOf, type Connection, type Routes } from './routes.ts';

/** One member's answer. With a `fingerprint`, nobody has signed it, and other members must give the same one. */
export interface Answered<T> {
  readonly value: T;
  readonly fingerprint?: string;
}

type Outcome<T> =
  | ({ readonly route: Connection } & Answered<T>)
  | { readonly route: Connection; readonly error: unknown; readonly fingerprint?: string };

/** The least time for which a member may be silent before another is asked too. */
const MIN_PATIENCE_MS = 2000;
/**
 * No further member is asked after this time. The caller may have given up, and a write that is sent much later could
 * miss the cluster's memory of its first attempt.
 */
const MAX_SEARCH_MS = 30_000;

/**
 * Sends calls to the preferred member, and to further ones if that is silent or gives an answer that cannot be signed,
 * such as a refusal. A write has the same session at every member, so it takes effect once.
 */
export class ConfirmedCalls {
  readonly #routes: Routes;
  readonly #trust: ClusterTrust;
  /** A moving average of the time that calls take, so that a slow mechanism or link does not multiply the requests. */
  #usualMs = 0;

  constructor(routes: Routes, trust: ClusterTrust) {
    this.#routes = routes;
    this.#trust = trust;
  }

  /** @param ask Gets one member's answer, and throws HS-2215 if the others do not confirm it. */
  async run<T>(ask: (route: Connection) => Promise<Answered<T>>, first = this.#routes.preferred): Promise<T> {
    const pending = new Map<Connection, Promise<Outcome<T>>>();
    const outcomes: Outcome<T>[] = [];
    const asked = new Set<string>();
    const start = (route: Connection): void => void pending.set(route, this.#outcomeOf(route, ask));
    const began = performance.now();
    start(first);
    for (;;) {
      const next = pending.size === 1 ? pending.values().next().value! : Promise.race(pending.values());
      const outcome = await withDeadline<Outcome<T> | null>(
        next,
        Math.max(MIN_PATIENCE_MS, 3 * this.#usualMs),
        () => null,
      );
      if (outcome !== null) {
        pending.delete(outcome.route);
        outcomes.push(outcome);
        if (this.#isBelievable(outcome, outcomes)) return this.#settle(outcome, pending.size > 0 ? null : outcomes);
        if (outcome.fingerprint === undefined) this.#routes.moveOn(outcome.route);
        // The caller retries a call that has failed on the way.
        if (outcomes.length === 1 && outcome.fingerprint === undefined && pending.size === 0)
          return this.#settle(outcome, outcomes);
      }
      if (performance.now() - began > MAX_SEARCH_MS) {
        this.#routes.moveOn(first);
        if (pending.size === 0) throw unconfirmed();
        continue;
      }
      // A copy of a large request would only slow down the link further.
      if (outcome === null && performance.now() - this.#routes.progressAt < MIN_PATIENCE_MS) continue;
      for (const route of [...pending.keys(), ...outcomes.map((one) => one.route)]) asked.add(memberOf(route));
      const another = await this.#routes.another(asked);
      if (another !== undefined && !pending.has(another)) start(another);
      else if (pending.size === 0) return this.#settleWithout(outcomes);
    }
  }

  async #outcomeOf<T>(route: Connection, ask: (route: Connection) => Promise<Answered<T>>): Promise<Outcome<T>> {
    const began = performance.now();
    try {
      const answered = await ask(route);
      this.#usualMs += (performance.now() - began - this.#usualMs) / 4;
      return { route, ...answered };
    } catch (error) {
      if (!isRefusal(error)) return { route, error };
      const { code, details } = errorFrom(error);
      return { route, error, fingerprint: `${code} ${String(details['reason'])}` };
    }
  }

  #isBelievable<T>(outcome: Outcome<T>, all: readonly Outcome<T>[]): boolean {
    if (outcome.fingerprint === undefined) return 'value' in outcome || isClosed(outcome.error);
    const agreeing = all.filter(({ fingerprint }) => fingerprint === outcome.fingerprint);
    const { view } = this.#trust;
    return view === null || includesHonest(view, new Set(agreeing.map(({ route }) => memberOf(route))));
  }

  /** @param all Null if some member has not answered yet. */
  #settle<T>(outcome: Outcome<T>, all: readonly Outcome<T>[] | null): T {
    if ('value' in outcome) {
      if (outcome.fingerprint === undefined) this.#routes.preferred = outcome.route;
      return outcome.value;
    }
    // Another member may have accepted the write, unless the store has decided the refusal.
    const isAlone = all?.every(({ fingerprint }) => fingerprint === outcome.fingerprint) === true;
    throw isAlone || isStoreRefusal(outcome.error) || isClosed(outcome.error)
      ? outcome.error
      : asUncertain(outcome.error);
  }

  /** Ends a call for which no further member can be reached. With few addresses, there may be none to wait for. */
  #settleWithout<T>(outcomes: readonly Outcome<T>[]): T {
    const last = outcomes.at(-1)!;
    const isUnanimous = outcomes.every(({ fingerprint }) => fingerprint === last.fingerprint);
    if (isUnanimous && this.#routes.tolerated === 0) return this.#settle(last, outcomes);
    // A refused connection says nothing about the data.
    if (isUnanimous && 'error' in last && last.route.address === null) throw last.error;
    throw unconfirmed(outcomes.find((outcome) => 'error' in outcome)?.error);
  }
}
