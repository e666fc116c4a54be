import { KeyValue, Store, type Application } from '@hypersync/state';
import type { Node } from '../../packages/runtime/host/src/node/node.ts';
import { StreamingCommandLog, type CommandLog } from './command-log.ts';
import type { WorldOptions } from './world.ts';

/** So small that a checkpoint follows every few commands. */
const CHECKPOINTS = { geometry: { bytes: 2048, records: 6 }, shortLogs: true } as const;

/** The kinds of state for a scenario. */
export const STATES = {
  store: { ...CHECKPOINTS },
  streamed: { ...CHECKPOINTS, machine: () => new StreamingCommandLog() },
} as const satisfies Record<string, Partial<WorldOptions>>;

/**
 * Returns the key of each write that a node has applied, as often as it was applied, or null while it loads its state.
 * The store gives them in the order of their revisions.
 */
export function commandsOf({ member: { state } }: Node): readonly string[] | null {
  const { machine } = state;
  if (state.isLoading) return null;
  if (machine instanceof KeyValue) return machine.entries().map(({ key }) => key);
  if (!(machine instanceof Store)) return ((machine as Application).own as CommandLog).commands;
  if (!machine.isUsable) return null;
  const entries = machine.state.keyspace.scan({ from: '', to: null }).toArray();
  entries.sort(([, a], [, b]) => a.modRevision - b.modRevision);
  return entries.flatMap(([key, { version }]) => Array.from({ length: version }, () => key));
}
