import { writeFileSync } from 'node:fs';
import { toUtf8 } from '@hypersync/base';
import { snapshotLines } from '@hypersync/host';

/** Writes a file as a cluster without revisions saves it, and returns its path. */
export function writeUnversioned(file: string, values: Readonly<Record<string, string>>): string {
  const entries = Object.entries(values).map(([key, value]) => ({ key, values: [toUtf8(value)] }));
  const position = { class: 'total-order', epoch: 1, index: 1 } as const;
  writeFileSync(file, [...snapshotLines({ mechanism: 'raft', position, entries }, '2030-01-01T00:00:00Z')].join(''));
  return file;
}

/** Returns the flags with which an action of `hypersync snapshot` reaches a node. */
export function targetOf(action: string, api: string, clients: string): readonly string[] {
  if (action === 'verify') return [];
  return action === 'save' ? ['--api', api] : ['--api', api, '--clients', clients];
}
