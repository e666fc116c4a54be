/**
 * @file What `fleet advance` remembers between runs. If the file is lost or damaged, accepted failures halt a rollout
 * again, a notification is repeated, and the successes of earlier steps count for one more step.
 */
import { join } from 'node:path';
import { canonicalJsonBytes, isHyperSyncError, parseJson } from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import { readBounded, writeDurably } from '../durable-files.ts';
import { readState } from '../tree/catalog-state.ts';
import type { Workspace } from '../workspace.ts';
import { hasHadNumber, openRollouts, type OpenRollout } from './release-contents.ts';

/** The failures for which a rollout was halted. Release 0.3.0 wrote only the first three fields. */
export type Halt = {
  readonly channel: string;
  readonly release: number;
  /** The file names of the reports whose failures were counted. */
  readonly reports: readonly string[];
  /** The rollout's salt. It tells a rollout that was resumed from one that was aborted and started again. */
  readonly salt?: string;
  readonly customers?: readonly string[];
  /** Whether the vendor has resumed the rollout, so that these failures do not halt it again. */
  readonly accepted?: boolean;
  /** The kinds of notification that have been delivered. */
  readonly notified?: readonly string[];
};

/** The successes that were first seen while a rollout was at `percent`. They do not count for a wider step. */
export type Step = {
  readonly channel: string;
  readonly release: number;
  readonly percent: number;
  readonly customers: readonly string[];
};

/** The contents of `fleet-halts.json`. */
export interface RolloutLog {
  readonly halts: readonly Halt[];
  readonly steps: readonly Step[];
}

const FILE = 'fleet-halts.json';
const MAX_BYTES = 64 * 1024 * 1024;
/**
 * How many halts and steps are kept. An entry outlives its rollout, because the same contents may be rolled out again.
 */
const MAX_ENTRIES = 200;

/** Reads the log. A missing or malformed file counts as empty, and malformed entries are dropped. */
export function readLog({ directory }: Workspace): RolloutLog {
  const source = join(directory, FILE);
  const bytes = readBounded(source, MAX_BYTES);
  let value: unknown;
  try {
    value = bytes && parseJson(bytes, { maxBytes: MAX_BYTES, maxDepth: 5, source });
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
  }
  const entries = (name: string): readonly unknown[] =>
    isObject(value) && Array.isArray(value[name]) ? value[name] : [];
  return { halts: entries('halts').filter(isHalt), steps: entries('steps').filter(isStep) };
}

/** Applies a change to the file as it is now. It writes nothing if nothing changes. */
export function updateLog(workspace: Workspace, change: (log: RolloutLog) => RolloutLog): void {
  const log = readLog(workspace);
  const bytes = serialize(change(log));
  if (Buffer.compare(bytes, serialize(log)) !== 0) writeDurably(join(workspace.directory, FILE), bytes, 0o600);
}

/** Checks whether a halt belongs to this rollout and has not been accepted. */
export function isOpenHalt({ channel, release, salt, accepted }: Halt, rollout: OpenRollout): boolean {
  if (accepted === true || channel !== rollout.channel) return false;
  return salt === undefined ? hasHadNumber(rollout, release) : salt === rollout.salt;
}

/** Accepts the halts of the rollouts that are running again. */
export function withResumptions(log: RolloutLog, rollouts: readonly OpenRollout[]): RolloutLog {
  const isResumed = (halt: Halt): boolean => rollouts.some((rollout) => !rollout.paused && isOpenHalt(halt, rollout));
  return { ...log, halts: log.halts.map((halt) => (isResumed(halt) ? { ...halt, accepted: true } : halt)) };
}

/**
 * Saves which halts the vendor has accepted by resuming a rollout. The publisher's state no longer shows that once the
 * rollout has been aborted.
 */
export function recordResumptions(workspace: Workspace): void {
  updateLog(workspace, (log) => withResumptions(log, openRollouts(readState(workspace.paths.tree, workspace.vendor))));
}

/** Adds customers to the successes of a rollout's current step. */
export function withSuccesses(log: RolloutLog, rollout: OpenRollout, added: readonly string[]): RolloutLog {
  const { channel, release, percent } = rollout;
  const old = log.steps.find(
    (step) => step.channel === channel && step.release === release && step.percent === percent,
  );
  const known = old?.customers ?? [];
  const customers = [...new Set([...known, ...added])];
  if (customers.length === known.length) return log;
  return { ...log, steps: [...log.steps.filter((step) => step !== old), { channel, release, percent, customers }] };
}

function serialize({ halts, steps }: RolloutLog): Uint8Array {
  const kept = { halts: halts.slice(-MAX_ENTRIES), steps: steps.slice(-MAX_ENTRIES) };
  return canonicalJsonBytes({ schemaVersion: 1, kind: 'fleet-halts', ...kept });
}

function isHalt(value: unknown): value is Halt {
  return isEntry(value) && [value['reports'], value['customers'] ?? [], value['notified'] ?? []].every(isTextList);
}

function isStep(value: unknown): value is Step {
  return isEntry(value) && typeof value['percent'] === 'number' && isTextList(value['customers']);
}

function isEntry(value: unknown): value is Readonly<Record<string, unknown>> {
  return isObject(value) && typeof value['channel'] === 'string' && typeof value['release'] === 'number';
}

function isTextList(value: unknown): boolean {
  return Array.isArray(value) && value.every((item) => typeof item === 'string');
}
