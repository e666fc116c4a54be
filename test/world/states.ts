import { KeyValue, Store } from '@hypersync/state';
import type { MigrationTarget } from '../../packages/runtime/host/src/migration/coordinator.ts';
import type { Node } from '../../packages/runtime/host/src/node/node.ts';
import { CommandLog, StreamingCommandLog } from './command-log.ts';
import type { Conditions } from './simulation.ts';
import type { WorldOptions } from './world.ts';

/** So small that a checkpoint follows every few commands. */
const CHECKPOINTS = { geometry: { bytes: 2048, records: 6 }, shortLogs: true } as const;

/** The kinds of state for a scenario. The first migration raises the feature version of a `raised` one. */
export const STATES = {
  inline: { machine: () => new CommandLog() },
  store: { ...CHECKPOINTS, featureVersion: 2 },
  streamed: { ...CHECKPOINTS, featureVersion: 2, machine: () => new StreamingCommandLog() },
  'raised-store': CHECKPOINTS,
  'raised-streamed': { ...CHECKPOINTS, machine: () => new StreamingCommandLog() },
} as const satisfies Record<string, Partial<WorldOptions>>;

export type StateKind = keyof typeof STATES;

export interface StateConditions extends Conditions {
  /** The default is `inline`. */
  readonly state?: StateKind;
}

export const stateOptions = ({ state = 'inline' }: StateConditions): Partial<WorldOptions> => STATES[state];

/** Returns the fields that each migration of a scenario adds to its target. */
export function featuresFor({ state = 'inline' }: StateConditions): Pick<MigrationTarget, 'featureVersion'> {
  return state === 'inline' ? {} : { featureVersion: 2 };
}

/** Whether a migration raises the feature version, for which every member must answer. */
export const isRaise = ({ epoch }: Node, target: MigrationTarget): boolean =>
  (target.featureVersion ?? 1) > (epoch.featureVersion ?? 1);

/**
 * Returns the key of each write that a node has applied, as often as it was applied, or null while it loads its state.
 * The store gives them in the order of their revisions.
 */
export function commandsOf({ member: { state } }: Node): readonly string[] | null {
  const { machine } = state;
  if (state.isLoading) return null;
  if (machine instanceof KeyValue) return machine.entries().map(({ key }) => key);
  if (!(machine instanceof Store)) return (machine as CommandLog).commands;
  if (!machine.isUsable) return null;
  const entries = machine.state.keyspace.scan({ from: '', to: null }).toArray();
  entries.sort(([, a], [, b]) => a.modRevision - b.modRevision);
  return entries.flatMap(([key, { version }]) => Array.from({ length: version }, () => key));
}
