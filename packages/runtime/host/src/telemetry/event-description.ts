import type { JsonValue } from '@hypersync/base';

/**
 * An event in readable and structured form. It has the same ID in the log, the audit log, the API and the dashboard.
 */
export interface EventDescription {
  /** A stable identifier that programs can match on. */
  readonly id: string;
  readonly level: 'info' | 'warn' | 'error';
  readonly text: string;
  readonly facts: Readonly<Record<string, JsonValue>>;
}
