/**
 * @file Decides whether the data keys survive a change of members. Every completed change of a key is on a majority of
 * the current members. Keys are created and erased until the epoch ends, so any such majority must also be enough for
 * the next members. Changes from earlier epochs may be on fewer members, so they are copied to the members that stay.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { majorityOf, type KeyReplica, type Members } from './key-replica.ts';
import type { KeyTable } from './key-table.ts';

/**
 * How long a check waits for members that are copying the keys. The whole check, including its last round, must answer
 * within 10 s.
 */
const WAIT_MS = 4000;
/** How long one member may take for one step, so that a frozen member does not use up the whole wait. */
const STEP_MS = 2000;
const RETRY_MS = 100;

/** A planned change of members, as one current member sees it. */
export interface MemberChange {
  /** The IDs of the members of the next epoch. */
  readonly next: readonly string[];
  /** The current members that this member cannot reach. */
  readonly unreachable: readonly string[];
  /** How long to wait for members that are still copying the keys, in ms. */
  readonly waitMs?: number;
}

interface Deps {
  readonly table: KeyTable;
  readonly replica: KeyReplica;
  readonly members: Members;
}

/** The current members, split by whether they stay, and the number of members that join. */
interface Split {
  readonly current: readonly string[];
  readonly staying: readonly string[];
  readonly leaving: readonly string[];
  readonly joining: number;
}

/**
 * Brings the members that stay up to date.
 *
 * @throws HS-2667 if the change would leave the data keys without a majority.
 */
export async function prepareMemberChange(deps: Deps, change: MemberChange): Promise<void> {
  const { next, unreachable, waitMs = WAIT_MS } = change;
  const current = deps.members.ids();
  const staying = current.filter((id) => next.includes(id));
  const leaving = current.filter((id) => !next.includes(id));
  const split = { current, staying, leaving, joining: next.length - staying.length };
  if (leaving.length === 0 && split.joining === 0) return;
  if (!haveOverlappingMajorities(split))
    throw refusal('So many members cannot change at once. Add or remove one member at a time.');
  // Removing a dead member loses no reachable copy. The coordinator asks for consent if that member may have held the
  // only copy.
  const removesOnlyDead = split.joining === 0 && leaving.every((id) => unreachable.includes(id));
  const deadline = performance.now() + waitMs;
  for (;;) {
    const problems = await reconcile(deps, split);
    if (removesOnlyDead || haveEnoughHolders(split, problems)) return;
    if (!(await anyMemberHasKeys(deps))) return;
    if (performance.now() >= deadline) throw tooFewHolders(problems);
    await sleep(RETRY_MS);
  }
}

/** Whether a change on any majority of the current members is seen by every majority of the next ones. */
function haveOverlappingMajorities({ current, staying, leaving, joining }: Split): boolean {
  const size = staying.length + joining;
  const holders = majorityOf(current.length) - leaving.length;
  // A new member is complete once it has copied from half of the cluster. That half must include a member with the
  // change.
  const informsNewMembers = joining === 0 || holders >= Math.floor(size / 2);
  return holders >= 1 && staying.length - holders < majorityOf(size) && informsNewMembers;
}

/** Whether the members without a problem know every key, and give the next members a majority. */
function haveEnoughHolders({ current, staying, joining }: Split, problems: ReadonlyMap<string, string>): boolean {
  const size = staying.length + joining;
  const holders = staying.filter((id) => !problems.has(id)).length;
  const knowEverything = current.length - problems.size >= Math.ceil(current.length / 2);
  const fillNewMembers = holders >= Math.floor(size / 2) && holders + joining > Math.ceil(size / 2);
  return knowEverything && holders + joining >= majorityOf(size) && (joining === 0 || fillNewMembers);
}

/**
 * Copies the keys from all members, and then to the members that stay. Returns the problem of each member for which
 * that failed.
 */
async function reconcile({ replica, members }: Deps, { current, staying }: Split): Promise<Map<string, string>> {
  const { self } = members;
  const problems = new Map<string, string>();
  const forEach = async (ids: readonly string[], step: (member: string) => Promise<void>): Promise<void> => {
    const attempt = async (member: string): Promise<void> => {
      const done = step(member).then(() => null, errorFrom);
      const problem = await Promise.race([done, sleep(STEP_MS, TOO_SLOW, UNREF)]);
      // The errors of other members arrive as failed calls, so this code means that this member's disk has failed.
      if (problem !== null) problems.set(problem.code === codes.keyFileUnusable ? self : member, problem.message);
    };
    await Promise.all(ids.map(attempt));
  };
  await forEach(current, async (member) => {
    await replica.probe(member);
    if (member !== self) await replica.copyFrom(member);
  });
  const receivers = staying.filter((id) => id !== self && !problems.has(id));
  await forEach(receivers, (member) => replica.copyTo(member));
  return problems;
}

/** Whether this member, or another one that answers, has any key or tombstone. */
async function anyMemberHasKeys({ table, replica, members }: Deps): Promise<boolean> {
  if (table.size > 0) return true;
  const others = members.ids().filter((id) => id !== members.self);
  // A member that fails to answer is treated like a member that is too slow: only the members that answer are
  // considered.
  const ask = (id: string) => Promise.race([replica.hasEntries(id).catch(() => false), sleep(STEP_MS, false, UNREF)]);
  return (await Promise.all(others.map(ask))).includes(true);
}

const UNREF = { ref: false };
const TOO_SLOW = { code: codes.requestTimeout, message: 'It has not finished comparing its keys.' };

function tooFewHolders(problems: ReadonlyMap<string, string>): HyperSyncError {
  const reasons = [...problems].map(([member, problem]) => `Node "${member}": ${problem}`).sort();
  const advice = 'Wait until hypersync personal-data status on these nodes shows that they have all keys, or fix them.';
  return refusal([advice, ...reasons].join(' '));
}

function refusal(reason: string): HyperSyncError {
  const message = `The change of members would leave the data keys of personal data without a majority. ${reason}`;
  return new HyperSyncError(codes.dataKeysAtRisk, message);
}
