/** @file The REST handler for downloading a snapshot. */
import { Readable } from 'node:stream';
import { LIMITS } from '@hypersync/base';
import { endOfTurn } from '@hypersync/base/event-loop';
import {
  localEntries,
  resumeBackup,
  runningApplication,
  securityToSave,
  snapshotLines,
  startApplicationBackup,
  startBackup,
  type Node,
} from '@hypersync/host';
import type { Handler } from '../call.ts';
import { RawResponse } from '../raw-response.ts';
import type { Requests } from '../rest.ts';
import { invalidRequest } from '../store/parameters.ts';

const CHUNK_LENGTH = 64 * 1024;
/** A page of the store, its text, and the text of the page that is being sent. */
const BACKUP_BYTES = 5 * LIMITS.rangeBytes;

type BackupQuery = NonNullable<Requests['getSnapshot']['query']>;

interface Backup {
  /** What the audit log records about it. */
  readonly facts: Readonly<Record<string, number>>;
  readonly text: Iterable<string> | AsyncIterable<string>;
}

export const getSnapshot: Handler = async ({ caller, parameters, memory }, { node, clock, audit }) => {
  memory.hold(BACKUP_BYTES, 'a backup');
  const query: BackupQuery = parameters;
  const { facts, text } = await backupOf(node(), query, new Date(clock.now()).toISOString());
  await audit?.record({
    by: caller.name,
    event: 'snapshot.taken',
    facts: { ...facts, ...(query.local === true && { local: true }) },
  });
  return new RawResponse('application/x-ndjson', Readable.from(text, { highWaterMark: 1 }));
};

async function backupOf(
  node: Node,
  { local = false, revision, hold, skip = 0 }: BackupQuery,
  at: string,
): Promise<Backup> {
  if (revision !== undefined) {
    if (local) throw invalidRequest('The request URL: a backup with $.local cannot be resumed with $.revision.');
    const text = await resumeBackup(node, { revision, hold, skip });
    return { facts: { epoch: node.epoch.number, revision, skipped: skip }, text };
  }
  if (hold !== undefined || skip > 0) throw invalidRequest('The request URL: $.hold and $.skip require $.revision.');
  if (node.store.isAvailable) {
    const { head, text } = await startBackup(node, at, local ? 'member' : 'cluster');
    return { facts: { epoch: head.position.epoch, revision: head.revision! }, text };
  }
  if (runningApplication(node) !== null) {
    const { head, text } = await startApplicationBackup(node, at, local ? 'member' : 'cluster');
    return { facts: { epoch: head.position.epoch }, text };
  }
  const state = await (local ? localEntries(node) : node.entries());
  return {
    facts: { epoch: state.position.epoch },
    text: inChunks(snapshotLines(state, at, securityToSave(node), node.epoch.credentials, node.clusterId ?? undefined)),
  };
}

/** Joins lines into fewer writes, and lets the node serve other requests between them. */
async function* inChunks(lines: Iterable<string>): AsyncGenerator<string> {
  let chunk = '';
  for (const line of lines) {
    chunk += line;
    if (chunk.length < CHUNK_LENGTH) continue;
    yield chunk;
    chunk = '';
    await endOfTurn();
  }
  yield chunk;
}
