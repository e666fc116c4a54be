// Generates the reference page of audit events from their catalogue.
import { AUDIT_EVENTS } from '../runtime/host/src/audit/catalogue.ts';

/** Returns the lines of the page. */
export function auditEvents(): readonly string[] {
  return [
    '# Audit events',
    '',
    'Every entry of the [audit log](../operations/audit-log.md) has one of these IDs in `event`. The last column names its',
    'main `facts`; one that does not apply is absent.',
    '',
    '| Event | Category | Meaning | Facts |',
    '|---|---|---|---|',
    ...Object.entries(AUDIT_EVENTS).map(([id, columns]) => `| \`${id}\` | ${columns.join(' | ')} |`),
    '',
  ];
}
