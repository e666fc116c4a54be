import { withDeadline } from '@hypersync/network';
import { FINDING_KINDS } from '../epoch/node-event.ts';
import type { Node } from '../node/node.ts';
import { each, single, type Family } from './family.ts';

/** A disk that hangs must not hold up the scrape that reports it. */
const DISK_WAIT_MS = 2000;

const secondsOf = (ms: number | null): number | null => (ms === null ? null : ms / 1000);

/** Returns a node's metrics about its files, and about the damage that it has found and repaired. */
export async function integrityMetrics(node: Node): Promise<readonly Family[]> {
  const { integrity, stateTransfer } = node;
  const { found, repaired, agreedAt, scrubbedAt, scrubbedBytes } = integrity.report;
  const { bytes = 0, totalBytes = 0 } = stateTransfer ?? {};
  return [
    single(
      'gauge',
      'hypersync_state_disk_bytes',
      'Size of the files that hold the state, including history, garbage and the index.',
      await withDeadline<number | null>(integrity.diskBytes(), DISK_WAIT_MS, () => null),
    ),
    single(
      'gauge',
      'hypersync_state_transfer_size_bytes',
      'Size of the state that this node is fetching, or 0.',
      totalBytes,
    ),
    single(
      'gauge',
      'hypersync_state_transfer_remaining_bytes',
      'Bytes of that state that this node still lacks.',
      totalBytes - bytes,
    ),
    each(
      ['counter', 'hypersync_state_damage_total', 'Number of damaged files and differences from other members found.'],
      'kind',
      FINDING_KINDS,
      (kind) => [kind, found[kind]],
    ),
    each(
      ['counter', 'hypersync_state_repairs_total', 'Number of findings repaired.'],
      'kind',
      FINDING_KINDS,
      (kind) => [kind, repaired[kind]],
    ),
    each(
      ['gauge', 'hypersync_state_unrepaired', 'Number of findings not repaired yet.'],
      'kind',
      FINDING_KINDS,
      (kind) => [kind, found[kind] - repaired[kind]],
    ),
    single(
      'gauge',
      'hypersync_state_agreed_timestamp_seconds',
      'When a majority of the members last had the same state as this node.',
      secondsOf(agreedAt),
    ),
    single(
      'gauge',
      'hypersync_application_rules_version',
      "Version of the rules that the application's own state machine applies.",
      (node.isMember ? node.epoch.application?.version : null) ?? null,
    ),
    single(
      'gauge',
      'hypersync_scrub_finished_timestamp_seconds',
      'When this node last finished verifying all its files.',
      secondsOf(scrubbedAt),
    ),
    single('counter', 'hypersync_scrub_read_bytes_total', 'Bytes read to verify the files.', scrubbedBytes),
  ];
}
