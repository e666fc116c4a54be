/** @file Reads what the members use, from their metrics and their data directories. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { isMissingFile } from '@hypersync/base/system-error';
import { MIB, type RunningCluster } from '../nodes/running-cluster.ts';

/** The files of a data directory by kind. The first match counts. */
const FILE_KINDS = {
  index: /^state\/index\./,
  segments: /^state\//,
  consensusLog: /^epochs\//,
  auditLog: /^audit/,
  otherFiles: /^/,
} as const;
type FileKind = keyof typeof FILE_KINDS;
const KINDS = Object.keys(FILE_KINDS) as readonly FileKind[];
const FULL_SEGMENT_BYTES = 4 * MIB;

/** What one member uses. Sizes are in MiB. */
export type Usage = Readonly<Record<FileKind | 'resident' | 'heap' | 'buffers' | 'openFiles' | 'files', number>>;

export interface Sample {
  readonly seconds: number;
  /** The p99 latency of the overwrites since the previous sample, in ms. */
  readonly p99: number;
  readonly members: readonly Usage[];
}

/** Returns a function that looks up a member's current metrics by their name after `hypersync_`. */
export async function readMetrics(cluster: RunningCluster, memberIndex: number): Promise<(name: string) => number> {
  // A connection that is kept for reuse may time out just when the next request is sent.
  const response = await fetch(`${cluster.store.api(memberIndex)}/metrics`, { headers: { connection: 'close' } });
  const text = await response.text();
  return (name) => {
    const [, value] = new RegExp(`^hypersync_${name} (.+)$`, 'm').exec(text) ?? [];
    if (value === undefined) throw new Error(`The metric hypersync_${name} is missing.`);
    return Number(value);
  };
}

export async function readUsage(cluster: RunningCluster, memberIndex: number): Promise<Usage> {
  const metric = await readMetrics(cluster, memberIndex);
  const files = listFiles(cluster.dataDirectory(memberIndex));
  const disk = { index: 0, segments: 0, consensusLog: 0, auditLog: 0, otherFiles: 0 };
  for (const { kind, bytes } of files) disk[kind] += bytes / MIB;
  return {
    resident: metric('process_resident_memory_bytes') / MIB,
    heap: metric('nodejs_heap_size_used_bytes') / MIB,
    buffers: metric('nodejs_external_memory_bytes') / MIB,
    openFiles: metric('process_open_fds'),
    files: files.length,
    ...disk,
  };
}

/** Returns the names of the full segments. Smaller files could also be checkpoints, which go without any cleaning. */
export function listFullSegments(directory: string): ReadonlySet<string> {
  const full = listFiles(directory).filter(({ kind, bytes }) => kind === 'segments' && bytes >= FULL_SEGMENT_BYTES);
  return new Set(full.map(({ path }) => path).filter((path) => /\/[\da-f]{64}$/.test(path)));
}

interface DataFile {
  readonly path: string;
  readonly kind: FileKind;
  readonly bytes: number;
}

function listFiles(directory: string, path = ''): readonly DataFile[] {
  const location = join(directory, path);
  try {
    const stats = statSync(location);
    if (stats.isDirectory()) return readdirSync(location).flatMap((name) => listFiles(directory, join(path, name)));
    return [{ path, kind: KINDS.find((kind) => FILE_KINDS[kind].test(path))!, bytes: stats.size }];
  } catch (error) {
    // The member has deleted the file since its directory was listed.
    if (path !== '' && isMissingFile(error)) return [];
    throw error;
  }
}
