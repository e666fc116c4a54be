import { hashKey } from '@hypersync/consensus-kit';
import type { Invariant, NodeView } from '@hypersync/testkit/consensus';
import { Replica, type Observation } from '../src/replica.ts';

/** All rules look at the same step: one observation is enough. A status is made anew with every step. */
const OBSERVED = new WeakMap<object, Observation>();

function observationOf({ mechanism, status }: NodeView): Observation | null {
  if (!(mechanism instanceof Replica) || status === null) return null;
  let observed = OBSERVED.get(status);
  if (observed === undefined) OBSERVED.set(status, (observed = mechanism.observe()));
  return observed;
}

/** A rule over one replica at a time, with a memory of what any replica has ever shown. */
function rule(
  name: string,
  check: (seen: Observation, id: string, memory: Map<string, string>) => string | null,
): Invariant {
  return {
    name,
    start() {
      const memory = new Map<string, string>();
      return (_nodes, changed) => {
        const seen = observationOf(changed);
        return seen === null ? null : check(seen, changed.id, memory);
      };
    },
  };
}

/** Remembers the first value for each key, and returns a violation message if a later one differs. */
function once(memory: Map<string, string>, key: string, value: string, sentence: string): string | null {
  const known = memory.get(key);
  if (known === undefined) memory.set(key, value);
  return known === undefined || known === value ? null : sentence;
}

/** No two requests are prepared at the same view and number by correct replicas. */
export function onePreparedPerPlace(): Invariant {
  return rule('one request prepared per view and number', (seen, id, memory) => {
    for (const { number, prepared } of seen.slots) {
      if (prepared === null) continue;
      const place = `${prepared.view}/${number}`;
      const problem = once(memory, place, prepared.key, `${id} prepared another request at view/number ${place}`);
      if (problem !== null) return problem;
    }
    return null;
  });
}

/**
 * A primary that sends no PREPARE counts as having pre-prepared its view's batches. Later views rely on that (condition
 * A2 in TOCS 2002, figure 4), so a correct primary must have done so or be past that sequence number.
 */
export function primariesHoldTheirView(): Invariant {
  return {
    name: 'a primary has pre-prepared what its view prepares',
    start() {
      /** The last stable checkpoint that each has ever had. */
      const past = new Map<string, number>();
      const advance = (id: string, { stable }: Observation): number => {
        const number = Math.max(past.get(id) ?? 0, stable.number);
        past.set(id, number);
        return number;
      };
      return (nodes, changed) => {
        const seen = observationOf(changed);
        if (seen === null) return null;
        advance(changed.id, seen);
        for (const { number, prepared, impliesPrimary } of seen.slots) {
          if (prepared === null || !impliesPrimary) continue;
          const primary = nodes.find(({ id }) => id === seen.primaryOf(prepared.view));
          // One that has just been started has not read its disk yet.
          const theirs = primary?.status?.ready ? observationOf(primary) : null;
          if (theirs === null || advance(primary!.id, theirs) >= number) continue;
          const claims = theirs.slots.find((slot) => slot.number === number)?.prePrepared ?? [];
          const holds = claims.some(({ view, key }) => key === prepared.key && view >= prepared.view);
          if (!holds)
            return `${primary!.id} never pre-prepared what ${changed.id} prepared at ${prepared.view}/${number}`;
        }
        return null;
      };
    },
  };
}

/** Stable checkpoints of one number are equal. */
export function stableCheckpointsAgree(): Invariant {
  return rule('stable checkpoints are equal', (seen, id, memory) => {
    const { number, digest } = seen.stable;
    return once(memory, String(number), hashKey(digest), `${id} has another stable checkpoint at ${number}`);
  });
}

/** Every view starts with all that was committed before it: at the same number, the same request. */
export function newViewHoldsCommitted(): Invariant {
  return {
    name: 'a new view contains every committed request',
    start() {
      const committed = new Map<number, { readonly key: string; readonly view: number }>();
      return (_nodes, changed) => {
        const { id } = changed;
        const { slots, start } = observationOf(changed) ?? { slots: [], start: null };
        for (const slot of slots) {
          if (slot.committed !== null && !committed.has(slot.number)) committed.set(slot.number, slot.committed);
        }
        if (start === null) return null;
        for (const [number, { key, view }] of committed) {
          if (number <= start.stable || view >= start.view) continue;
          const holds = start.keys[number - start.stable - 1];
          if (holds !== key) return `view ${start.view} of ${id} lost what view ${view} committed at number ${number}`;
        }
        return null;
      };
    },
  };
}

/** The guard is never turned against a correct replica, whatever the network does. */
export function nobodyHonestQuarantined(): Invariant {
  return {
    name: 'no correct replica is quarantined',
    start: () => (nodes, changed) => {
      const victim = observationOf(changed)?.quarantined.find((peer) => nodes.some((node) => node.id === peer));
      return victim === undefined ? null : `${changed.id} quarantines ${victim}`;
    },
  };
}
