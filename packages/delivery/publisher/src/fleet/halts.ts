/**
 * @file The failures for which each rollout has been halted. A vendor who resumes the rollout has accepted them, so
 * they do not halt it again. If the file is lost or damaged, they do, which is safe.
 */
import { join } from 'node:path';
import { canonicalJsonBytes, parseJson } from '@hypersync/base';
import { readBounded, writeDurably } from '../durable-files.ts';
import type { Workspace } from '../workspace.ts';

export type Halt = {
  readonly channel: string;
  readonly release: number;
  /** The file names of the reports whose failures were counted. */
  readonly reports: readonly string[];
};

const FILE = 'fleet-halts.json';
const MAX_BYTES = 64 * 1024 * 1024;

export function readHalts({ directory }: Workspace): readonly Halt[] {
  const source = join(directory, FILE);
  const bytes = readBounded(source, MAX_BYTES);
  if (bytes === null) return [];
  try {
    const { halts } = parseJson(bytes, { maxBytes: MAX_BYTES, maxDepth: 5, source }) as unknown as { halts: Halt[] };
    return halts.filter(({ reports }) => Array.isArray(reports));
  } catch {
    return [];
  }
}

export function writeHalts({ directory }: Workspace, halts: readonly Halt[]): void {
  writeDurably(join(directory, FILE), canonicalJsonBytes({ schemaVersion: 1, kind: 'fleet-halts', halts }));
}
