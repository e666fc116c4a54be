import type { ErrorCode, JsonValue } from '@hypersync/base';
import type { Refusal } from '@hypersync/network';
import { systemTime, type Time } from '../primitives/time.ts';
import type { EventDescription } from './event-texts.ts';

const PERIOD_MICROS = 60_000_000;

/** Returns a listener's cumulative counts of refused or evicted connections, by error code. */
export type RefusalCounts = () => ReadonlyMap<ErrorCode, Refusal>;

/**
 * Reports refused connections at most once a minute per listener, with the counts since the last report. Aggregating
 * them keeps an attacker from filling the log by connecting repeatedly.
 *
 * @returns A function that makes a final report and stops.
 */
export function reportRefusals(
  listeners: Readonly<Record<string, RefusalCounts>>,
  report: (event: EventDescription) => void,
  time: Time = systemTime,
): () => void {
  const reported = new Map<string, number>();
  const check = (): void => {
    for (const [listener, counts] of Object.entries(listeners)) {
      const facts: Record<string, JsonValue> = {};
      for (const [code, { count, last, from }] of counts()) {
        const since = count - (reported.get(`${listener} ${code}`) ?? 0);
        reported.set(`${listener} ${code}`, count);
        if (since > 0) facts[code] = { count: since, last, from };
      }
      if (Object.keys(facts).length > 0) report(eventOf(listener, facts));
    }
  };
  let cancel = (): void => {};
  const wait = (): void => {
    cancel = time.wake(time.monotonic() + PERIOD_MICROS, () => (check(), wait()));
  };
  wait();
  return () => {
    cancel();
    check();
  };
}

function eventOf(listener: string, facts: EventDescription['facts']): EventDescription {
  const codes = Object.keys(facts).join(', ');
  return {
    id: `${listener}.refused`,
    level: 'warn',
    text: `The ${listener} listener refused connections or requests: ${codes}`,
    facts,
  };
}
