/** @file The resets of counters, and the edits with which a member corrects its own earlier writes after a merge. */
import { rangeOfDot } from '../delta.ts';
import type { DotRange } from '../dots.ts';
import { removalOf, type Edit } from '../edit.ts';
import type { Entry, NewEntry } from '../entry.ts';
import { isEntry } from '../object-tree.ts';
import type { StoredReceipt } from '../receipts.ts';
import type { ReplicaState } from '../replica-state.ts';
import {
  encodeShare,
  isResetOf,
  isWritableShare,
  readShare,
  resetOf,
  shareAfterResets,
  withVoid,
  type Share,
} from './counter.ts';

/** Returns a reset for each counter share of another writer among the dots that `self` removes. See `counter.ts`. */
export function planResets(state: ReplicaState, remove: readonly DotRange[], self: number): NewEntry[] {
  const ofOthers = remove.filter(({ author }) => author !== self);
  return state.entriesWithin(ofOthers).filter(isWritableShare).map(resetOf);
}

/** Returns the live share to which a reset applies, if there is one. */
export function findResetShare(state: ReplicaState, reset: Entry): Entry | undefined {
  return counterEntries(state, reset).find((entry) => isResetOf(reset, entry));
}

/** Folds resets into the shares that they apply to, and removes them. Only the owner of the shares may do that. */
export function planAbsorption(state: ReplicaState, resets: readonly Entry[]): Edit {
  const shares = new Map<Entry, Share>();
  for (const entry of resets.flatMap((reset) => findResetShare(state, reset) ?? [])) {
    shares.set(entry, shareAfterResets(entry, counterEntries(state, entry)));
  }
  return withShares(removalOf(resets.map(rangeOfDot)), shares);
}

/**
 * Takes back this member's writes that another member has also applied. An increment is voided within its share, unless
 * a removal has observed the increment and so voided it already. Any other write is taken back by removing its dots.
 */
export function planCancellation(state: ReplicaState, self: number, duplicates: readonly StoredReceipt[]): Edit {
  const byOrigin = new Map<number, Entry>();
  for (const key of new Set(duplicates.flatMap(({ increment }) => increment?.key ?? []))) {
    for (const part of state.node(key)?.everything() ?? []) {
      if (isEntry(part) && isWritableShare(part) && part.author === self) byOrigin.set(readShare(part).origin, part);
    }
  }
  const shares = new Map<Entry, Share>();
  for (const { counter, increment } of duplicates) {
    const entry = increment === null ? undefined : byOrigin.get(increment.origin);
    if (increment === null || entry === undefined) continue;
    const share = shares.get(entry) ?? shareAfterResets(entry, counterEntries(state, entry));
    const { amount } = increment;
    if (counter > share.resetAt) shares.set(entry, withVoid(share, Math.max(amount, 0), Math.max(-amount, 0)));
  }
  return withShares(removalOf(state.aliveWithin(duplicates.filter(({ increment }) => increment === null))), shares);
}

function counterEntries(state: ReplicaState, { name, path, type }: Entry): readonly Entry[] {
  return state.node(name, path)!.entries(type);
}

/** Adds the replacement of shares to a removal. A share of which nothing counts any more is only removed. */
function withShares({ remove }: Edit, shares: ReadonlyMap<Entry, Share>): Edit {
  const left = [...shares].filter(([, share]) => share.plus > share.voidPlus || share.minus > share.voidMinus);
  const entries = left.map(([entry, share]) => ({ ...entry, payload: encodeShare(share) }));
  return { entries, insertions: [], remove: [...remove, ...shares.keys().map(rangeOfDot)] };
}
