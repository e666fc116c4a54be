import type { Log } from '@hypersync/host';

export interface RecordingLog extends Log {
  /** The IDs of the logged events, in order. */
  readonly events: readonly unknown[];
}

export function recordingLog(): RecordingLog {
  const events: unknown[] = [];
  const record = (facts: object): void => void events.push(Reflect.get(facts, 'event'));
  return { events, debug: record, info: record, warn: record, error: record };
}
