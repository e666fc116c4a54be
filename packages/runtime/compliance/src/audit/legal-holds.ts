/**
 * @file Legal holds, which keep retention from deleting audit entries. They are stored as an append-only file of
 * changes beside the audit log. Commands append to that file whether or not the node runs. The node copies each change
 * to the audit log, because only the node may write the log.
 */
import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { cannotWrite, codes, HyperSyncError } from '@hypersync/base';
import { createOwnedFile } from '@hypersync/base/owned-file';
import { anyText, oneOf, record } from '@hypersync/base/shape';
import { hasSystemCode, systemCodeOf } from '@hypersync/base/system-error';

/** One line of the file: a hold was placed or released. */
export interface HoldChange {
  readonly change: 'placed' | 'released';
  readonly name: string;
  readonly reason: string;
  /** The operating system user who ran the command. */
  readonly user: string;
  readonly at: string;
}

const NAME = /^[A-Za-z0-9][\w.-]{0,63}$/;
const MAX_REASON_LENGTH = 1000;

const isHoldChange = record<HoldChange>({
  change: oneOf('placed', 'released'),
  name: anyText,
  reason: anyText,
  user: anyText,
  at: anyText,
});

const fileIn = (directory: string): string => join(directory, 'holds.jsonl');

/**
 * Reads all changes, oldest first.
 * @throws HS-2623 if the file is unreadable or damaged, in which case any hold may be in force.
 */
export function readHoldChanges(directory: string): readonly HoldChange[] {
  const path = fileIn(directory);
  try {
    const lines = readFileSync(path, 'utf8').split('\n');
    const changes = lines.filter((line) => line !== '').map((line): unknown => JSON.parse(line));
    if (changes.every(isHoldChange)) return changes;
  } catch (cause) {
    const code = systemCodeOf(cause);
    if (code === 'ENOENT') return [];
    if (code !== undefined) throw new HyperSyncError(codes.holdsUnreadable, `${path} cannot be read: ${code}.`);
    if (!(cause instanceof SyntaxError)) throw cause;
  }
  throw new HyperSyncError(codes.holdsUnreadable, `${path} has a line that is not a change of a legal hold.`);
}

/** Returns the holds in force, each as the change that placed it. */
export function activeHolds(changes: readonly HoldChange[]): readonly HoldChange[] {
  const latest = new Map(changes.map((change) => [change.name, change]));
  return [...latest.values()].filter(({ change }) => change === 'placed');
}

/**
 * Places or releases a hold.
 * @throws HS-2622 for an invalid name or reason, or if the hold is already in the wanted state.
 */
export function changeHold(directory: string, wanted: HoldChange): void {
  const { change, name, reason } = wanted;
  if (!NAME.test(name))
    throw invalid('The name of a hold must be 1 to 64 letters, digits, dots, dashes or underscores.');
  if (reason.trim() === '' || reason.length > MAX_REASON_LENGTH || !reason.isWellFormed())
    throw invalid(`The reason must be a text of 1 to ${MAX_REASON_LENGTH} characters.`);
  const isActive = activeHolds(readHoldChanges(directory)).some((hold) => hold.name === name);
  if (isActive === (change === 'placed'))
    throw invalid(`The hold "${name}" is ${isActive ? 'already' : 'not'} in force.`);
  try {
    createHoldsFile(fileIn(directory));
    appendFileSync(fileIn(directory), `${JSON.stringify(wanted)}\n`, { flush: true });
  } catch (thrown) {
    throw cannotWrite(fileIn(directory), thrown);
  }
}

/**
 * Creates the file with a fixed mode, so that the node can read it even if root creates it under a strict umask. The
 * directory keeps other users out.
 */
function createHoldsFile(path: string): void {
  try {
    createOwnedFile(path, [], 0o644);
  } catch (thrown) {
    if (!hasSystemCode(thrown, 'EEXIST')) throw thrown;
  }
}

const invalid = (message: string): HyperSyncError => new HyperSyncError(codes.invalidHold, message);
