import { hashKey, type SignedBatch } from '@hypersync/consensus-kit';
import { MAX_BUNDLES, payloadBytes, type Block, type FullBlock } from './chain/block.ts';
import { encodeMessage } from './messages.ts';
import type { State } from './state.ts';

/**
 * Attaches a block's bundles, or returns null if one is missing. Payload is disseminated separately from ordering: a
 * node broadcasts its clients' operations as signed bundles, and blocks list only their IDs. A member votes only once
 * it has all of them on disk, so a QC also proves that an honest member can serve the payload.
 */
export function fill(s: State, block: Block): FullBlock | null {
  const bundles: SignedBatch[] = [];
  for (const key of block.bundleKeys) {
    const bundle = s.pool.get(key) ?? s.fetched.get(key);
    if (bundle === undefined) return null;
    bundles.push(bundle);
  }
  return { block, bundles };
}

/** Returns whether any bundle is still uncommitted. */
export function hasWork(s: State): boolean {
  return !s.isHalted && (s.pool.size > 0 || s.tree.hasPayload);
}

/** Selects a block's payload from the pending bundles that are not in its ancestors. */
export function selectPayload(s: State, parentKey: string): SignedBatch[] {
  const most = { bytes: s.setup.config.maxBlockBytes, count: MAX_BUNDLES };
  return s.pool.select(most, s.tree.bundlesBelow(parentKey), s.round);
}

/** Returns whether these bundles fit in a block. */
export function isWithinSize(s: State, bundles: readonly SignedBatch[]): boolean {
  return payloadBytes(bundles) <= s.setup.config.maxBlockBytes;
}

/**
 * Stores a bundle with a verified signature. One that a proposal lists is kept even if its origin's pool quota is full.
 */
export function takeBundle(s: State, bundle: SignedBatch): void {
  if (!s.pool.add(bundle, s.ledger) && isReferenced(s, bundle.key)) s.fetched.set(bundle.key, bundle);
}

/** Returns whether we lack a bundle, and it is undecided or listed in a recent proposal. */
export function isBundleWanted(s: State, bundle: SignedBatch): boolean {
  if (s.pool.has(bundle.key) || s.fetched.has(bundle.key)) return false;
  return !s.ledger.isDecided(bundle) || isReferenced(s, bundle.key);
}

function isReferenced(s: State, key: string): boolean {
  for (const { block } of s.proposals.values()) if (block.bundleKeys.includes(key)) return true;
  return false;
}

/** Requests the current proposal's missing bundles, first from its author and then from the other members in turn. */
export function wantMissing(s: State): void {
  const block = s.proposals.get(s.round)?.block;
  const isOpen = block !== undefined && !s.isHalted && s.safety.record.lastVotedRound < s.round;
  const missing = isOpen ? block.bundleIds.filter((_, i) => !isHeld(s, block.bundleKeys[i]!)) : [];
  if (block === undefined || missing.length === 0) {
    s.want = null;
    return;
  }
  // Wait first, because the origin's broadcast is usually still in transit.
  if (s.want?.key !== block.key) s.want = { key: block.key, attempt: 0, until: s.now + fetchDelay(s) };
  if (s.now < s.want.until) return;
  const peers = [block.author, ...s.setup.table.ids].filter((id) => id !== s.setup.self);
  const peer = peers[s.want.attempt % peers.length];
  s.want = { key: block.key, attempt: s.want.attempt + 1, until: s.now + 2 * fetchDelay(s) };
  if (peer !== undefined) s.fx.send(peer, encodeMessage({ t: 'want', ids: missing }, s.setup.table));
}

function isHeld(s: State, key: string): boolean {
  return s.pool.has(key) || s.fetched.has(key);
}

function fetchDelay(s: State): number {
  return Math.ceil(s.setup.base / 16);
}

/**
 * Returns the requested bundles whose signatures we verified. Bundles in certified blocks are excluded, because IDs do
 * not cover signatures.
 */
export function heldBundles(s: State, ids: readonly Uint8Array[]): SignedBatch[] {
  return ids.flatMap((id) => s.pool.get(hashKey(id)) ?? s.fetched.get(hashKey(id)) ?? []);
}

/** Discards fetched bundles that no recent proposal lists. */
export function pruneFetched(s: State): void {
  for (const key of s.fetched.keys()) if (!isReferenced(s, key)) s.fetched.delete(key);
}
