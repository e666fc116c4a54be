/** @file What an epoch record says about the application, and whether a node's code fits that. */
import { codes, HyperSyncError } from '@hypersync/base';
import { list, optional, record } from '@hypersync/base/shape';
import { KeyValue } from './key-value.ts';
import { isStreaming, type StateMachine } from './state-machine.ts';

const MAX_NAME_LENGTH = 128;
const MAX_VERSIONS = 64;

/** The application whose state machine a cluster replicates. */
export interface ApplicationRecord {
  /** Its `applicationName`, or else the name of its base class. It is absent if it has neither. */
  readonly name?: string;
  /** The version of its rules. */
  readonly version: number;
  /** Present if its checkpoints come from `snapshotChunks`. */
  readonly streams?: true;
  /** @internal The last backup that the cluster has restored. */
  readonly restored?: RestoredBackup;
}

/** Names a backup that the members hold in the form of a checkpoint, by the hash and the size of its head. */
export interface RestoredBackup {
  readonly hash: string;
  readonly size: number;
  /** The number of the restore. The epoch in which it rises starts from the backup. */
  readonly count: number;
  /** The form of its snapshot. It is absent if the backup has keys for `load` instead. */
  readonly form?: SnapshotForm;
}

type SnapshotForm = Pick<ApplicationRecord, 'version' | 'streams'>;

/** What one member's code offers. */
export interface ApplicationBuild {
  /** Its `applicationName`. */
  readonly name?: string;
  readonly versions: readonly number[];
  readonly streams?: true;
}

const isName = (value: unknown): value is string =>
  typeof value === 'string' && value.length > 0 && value.length <= MAX_NAME_LENGTH && value.isWellFormed();
const isVersion = (value: unknown): value is number => Number.isSafeInteger(value) && Number(value) > 0;
const COMMON = { name: optional(isName), streams: optional((value): value is true => value === true) };

export const isApplicationRecord: (value: unknown) => value is ApplicationRecord = record<ApplicationRecord>({
  ...COMMON,
  version: isVersion,
  restored: optional(
    record<RestoredBackup>({
      hash: (value): value is string => typeof value === 'string' && /^[0-9a-f]{64}$/.test(value),
      size: isVersion,
      count: isVersion,
      form: optional(record<SnapshotForm>({ version: isVersion, streams: COMMON.streams })),
    }),
  ),
});

const hasBuildFields = record<ApplicationBuild>({ ...COMMON, versions: list(isVersion) });

export function isApplicationBuild(value: unknown): value is ApplicationBuild {
  return hasBuildFields(value) && value.versions.length > 0 && value.versions.length <= MAX_VERSIONS;
}

export function applicationBuildOf(machine: StateMachine): ApplicationBuild {
  const { applicationName: name, ruleVersions: versions = [1] } = machine;
  return { ...(name !== undefined && { name }), versions, ...(isStreaming(machine) && { streams: true }) };
}

/** Returns the record with which a machine founds a cluster, or null for the built-in state. */
export function firstApplicationRecord(machine: StateMachine): ApplicationRecord | null {
  if (machine instanceof KeyValue) return null;
  const { versions, name = classNamesOf(machine).at(-1), ...rest } = applicationBuildOf(machine);
  return { ...(name !== undefined && { name }), version: Math.max(...versions), ...rest };
}

/** Returns the record to which members with these builds move. It never goes back to an older version. */
export function sharedApplicationRecord(
  current: ApplicationRecord,
  [first, ...others]: readonly [ApplicationBuild, ...ApplicationBuild[]],
): ApplicationRecord {
  const shared = first.versions.filter((version) => others.every(({ versions }) => versions.includes(version)));
  return {
    ...current,
    ...(first.name !== undefined && others.every(({ name }) => name === first.name) && { name: first.name }),
    version: Math.max(current.version, ...shared),
    ...(first.streams === true && others.every(({ streams }) => streams === true) && { streams: true }),
  };
}

/**
 * Checks that a node's state machine can run an epoch.
 *
 * @param wanted Null if the epoch uses the built-in store.
 * @throws HS-2065 if it cannot.
 */
export function requireApplication(wanted: ApplicationRecord | null, machine: StateMachine): void {
  const refusal = (message: string, hint: string): HyperSyncError =>
    new HyperSyncError(codes.applicationMismatch, message, { hint });
  if (machine instanceof KeyValue) {
    if (wanted === null) return;
    throw refusal(
      `The cluster replicates the state machine of ${describeApplication(wanted)}, but this node has none.`,
      'Run the application on this node. It must call registerStateMachine() before start().',
    );
  }
  if (wanted === null)
    throw refusal(
      'The cluster uses the built-in store, but this node has a state machine of its own.',
      'Check that the peers are those of your application, and that all of them call registerStateMachine().',
    );
  const { versions, streams } = applicationBuildOf(machine);
  if (wanted.name !== undefined && !isNameOf(wanted.name, machine))
    throw refusal(
      `The cluster belongs to ${describeApplication(wanted)}, but this node runs ${describeApplication(firstApplicationRecord(machine)!)}.`,
      `Check dataDir and peers. If the application is the same and only its class was renamed, set applicationName to ${JSON.stringify(wanted.name)}.`,
    );
  if (!versions.includes(wanted.version)) {
    const isTooOld = Math.max(...versions) < wanted.version;
    throw refusal(
      `The cluster uses version ${wanted.version} of the application's rules, but this node's code ${isTooOld ? 'is too old and ' : ''}has only ${versions.join(', ')}.`,
      isTooOld
        ? 'Deploy the newer code to this node. The version of the rules cannot be lowered.'
        : `Keep ${wanted.version} in ruleVersions until node.epoch.application shows a later version.`,
    );
  }
  if (wanted.streams === true && streams !== true)
    throw refusal(
      "The cluster streams its snapshots, but this node's state machine lacks snapshotChunks() and restoreChunks().",
      'Register the same state machine on every member.',
    );
}

/**
 * Checks that a state machine can read a backup.
 *
 * @param saved Null for a backup that has the result of `entries`.
 * @throws HS-2065 if it cannot.
 */
export function requireRestorable(saved: SnapshotForm | null, machine: StateMachine): void {
  const refusal = (problem: string, remedy: string): HyperSyncError =>
    new HyperSyncError(codes.applicationMismatch, `${problem} Nothing was restored.`, {
      hint: `Deploy code that has ${remedy} to every member, and restore again.`,
    });
  const { versions, streams } = applicationBuildOf(machine);
  if (saved === null && machine.load === undefined)
    throw refusal(
      'The backup has keys and values, as entries() returns them, but the state machine lacks load().',
      'a method load(entries), which replaces the state with them,',
    );
  if (saved !== null && !versions.includes(saved.version))
    throw refusal(
      `The backup has version ${saved.version} of the application's rules, but this node's code has only ${versions.join(', ')}.`,
      `${saved.version} in ruleVersions`,
    );
  if (saved?.streams === true && streams !== true)
    throw refusal('The backup is a streamed snapshot.', 'snapshotChunks() and restoreChunks()');
}

/** Whether a state machine is that of the application with this name. */
export function isNameOf(name: string, machine: StateMachine): boolean {
  return machine.applicationName === name || classNamesOf(machine).includes(name);
}

export function describeApplication({ name }: Pick<ApplicationRecord, 'name'>): string {
  return name === undefined ? 'an application without a name' : `the application ${JSON.stringify(name)}`;
}

/** Returns the names of an object's classes, with the base class last. A subclass is thus the same application. */
function classNamesOf(object: object): readonly string[] {
  const prototype = Reflect.getPrototypeOf(object);
  if (prototype === null || Reflect.getPrototypeOf(prototype) === null) return [];
  return [prototype.constructor.name, ...classNamesOf(prototype)].filter(isName);
}
