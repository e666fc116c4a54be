import { nodeAuditPaths, openAuditLog, type AuditLog, type Log, type SecurityProblem } from '@hypersync/host';

/** How long `status` and the metrics show a lost file. The audit log itself keeps the record. */
const SHOWN_MS = 24 * 60 * 60 * 1000;

/** A node's audit log, with the damage that has been found in its files. */
export interface NodeAudit {
  readonly audit: AuditLog;
  /** Returns the latest loss of a file, if it is recent. */
  readonly problems: () => readonly SecurityProblem[];
}

/**
 * Opens the audit log in a node's data directory, and reports the files that it finds damaged, removed or replaced.
 *
 * @throws HS-2027 on an I/O error.
 */
export async function openNodeAudit(dataDir: string, node: string, log: Pick<Log, 'error'>): Promise<NodeAudit> {
  let latest: { readonly message: string; readonly at: number } | null = null;
  const onDamage = (file: string, problem: string): void => {
    const advice = 'Unless you archived it, find out who changed it, and run hypersync audit verify.';
    latest = {
      message: `The audit file ${file} is not as it was written. ${problem} ${advice}`,
      at: performance.now(),
    };
    log.error({ event: 'audit.damaged', file }, latest.message);
  };
  return {
    audit: await openAuditLog({ ...nodeAuditPaths(dataDir), node, onDamage }),
    problems: () =>
      latest !== null && performance.now() - latest.at < SHOWN_MS
        ? [{ kind: 'audit-file', message: latest.message }]
        : [],
  };
}
