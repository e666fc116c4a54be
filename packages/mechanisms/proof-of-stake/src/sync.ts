import { hashKey } from '@hypersync/consensus-kit';
import type { NodeId } from '@hypersync/interface';
import type { SignedBlock } from './chain/block.ts';
import { placeOf, snapshots } from './compacting.ts';
import { importBlock, wantHead } from './importing.ts';
import { encodeMessage, MAX_BLOCKS, type Message } from './messages.ts';
import { conflictsWithFinalized, sendTestimony } from './slashing/accountability.ts';
import type { LogEntry, State } from './state.ts';

type Of<T extends Message['t']> = Extract<Message, { t: T }>;

const ANSWER_BYTES = 2_500_000;
/** Limit on the signatures in a reply, which keeps it within the requester's per-peer verification queue. */
const ANSWER_SIGNATURES = 2000;
const MAX_ATTEMPTS = 8;

/** Tells one peer, or all of them, our head and finalized block. A broadcast postpones the next heartbeat. */
export function sendStatus(s: State, to: NodeId = 'all'): void {
  const head = s.fork.head(s.tree, s.slot);
  const { slot: finalizedSlot, state: final } = s.tree.root;
  const finalizedRoot = final.root;
  const status = { t: 'status', finalizedSlot, finalizedRoot, headSlot: head.slot, head: head.state.root } as const;
  const epoch = s.pacemaker === null ? {} : { epoch: s.epochAt(s.slot) };
  s.fx.send(to, encodeMessage({ ...status, ...epoch }, s.setup.shape));
  if (to === 'all') s.heartbeatAt = s.now + s.setup.config.heartbeatMs * 1000;
}

/** Handles a peer's status: requests the blocks we lack, and replies with our own status if it is behind. */
export function onStatus(s: State, from: NodeId, status: Of<'status'>): void {
  if (status.epoch !== undefined) s.pacemaker?.noteEntered(from, status.epoch);
  if (status.headSlot > s.tree.root.slot) wantHead(s, status.head, from);
  if (conflictsWithFinalized(s, status.finalizedSlot, hashKey(status.finalizedRoot)))
    sendTestimony(s, from, status.finalizedSlot);
  snapshots.offer(s, from, placeOf(status.finalizedSlot));
  const isBehind = status.finalizedSlot < s.tree.root.slot;
  if (!isBehind || s.now - (s.statusRepliedAt.get(from) ?? -Infinity) < s.setup.slotMicros) return;
  s.statusRepliedAt.set(from, s.now);
  sendStatus(s, from);
}

/** Requests the missing chains, first from the peer that referred to them and then from the others in turn. */
export function fetchWanted(s: State): void {
  const { table, self } = s.setup;
  const others = table.ids.filter((id) => id !== self);
  for (const [key, wanted] of s.wanted) {
    if (s.tree.get(key) !== undefined || wanted.attempts >= MAX_ATTEMPTS) s.wanted.delete(key);
    else if (s.now >= wanted.until) {
      const turn = others[(wanted.attempts + table.ids.indexOf(self)) % others.length];
      const peer = wanted.attempts === 0 ? wanted.from : turn;
      if (peer === undefined) continue;
      const after = Math.max(wanted.after, s.tree.root.slot);
      s.fx.send(peer, encodeMessage({ t: 'fetch', after, root: wanted.root }, s.setup.shape));
      s.wanted.set(key, { ...wanted, attempts: wanted.attempts + 1, until: s.now + s.setup.slotMicros });
    }
  }
}

/** Replies with as many of the requested chain's blocks as fit, oldest first. */
export function onFetch(s: State, from: NodeId, { after, root }: Of<'fetch'>): void {
  if (s.served.isSpent(from, s.now) || snapshots.serve(s, from, placeOf(after))) return;
  const key = hashKey(root);
  const above = s.tree.pathTo(key).flatMap(({ signed }) => (signed === null ? [] : [signed]));
  const isKnown = s.tree.get(key) !== undefined || s.logKeys.has(key);
  if (!isKnown) return;
  const blocks: SignedBlock[] = [];
  let [bytes, signatures] = [0, 0];
  for (let i = firstAbove(s.log, after); i < s.log.length + above.length && blocks.length < MAX_BLOCKS; i++) {
    const signed = i < s.log.length ? s.log[i]!.signed : above[i - s.log.length]!;
    const { block } = signed;
    if (block.slot <= after) continue;
    bytes += block.size + 64;
    signatures +=
      1 + block.bundles.length + block.attestations.length + block.requests.length + 2 * block.evidence.length;
    if (blocks.length > 0 && (bytes > ANSWER_BYTES || signatures > ANSWER_SIGNATURES)) break;
    blocks.push(signed);
  }
  if (blocks.length === 0) return;
  s.served.answer(s.fx, from, s.now, () => encodeMessage({ t: 'blocks', blocks }, s.setup.shape));
}

/** Returns the position in `log` of the first block after `slot`, by binary search. */
function firstAbove(log: readonly LogEntry[], slot: number): number {
  let [low, high] = [0, log.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (log[middle]!.signed.block.slot > slot) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** Imports a requested chain segment and requests the rest. */
export function onBlocks(s: State, from: NodeId, { blocks }: Of<'blocks'>): void {
  let last = -1;
  for (const signed of blocks) {
    const outcome = importBlock(s, signed, from, 'sync');
    if (outcome !== 'imported' && outcome !== 'redundant') break;
    last = signed.block.slot;
  }
  if (last < 0) return;
  for (const [key, wanted] of s.wanted) {
    if (s.tree.get(key) === undefined && wanted.after < last) {
      s.wanted.set(key, { ...wanted, from, after: last, attempts: 0, until: s.now });
    }
  }
}

/**
 * Requests what follows a reply that held only known blocks, because the same request would always get that reply.
 * The reply is not verified, so it changes only what its own sender is asked.
 */
export function onKnownBlocks(s: State, from: NodeId, { blocks }: Of<'blocks'>): void {
  const after = blocks.at(-1)?.block.slot ?? -1;
  for (const [key, wanted] of s.wanted) {
    if (after <= Math.max(wanted.after, wanted.skipped.get(from) ?? -1)) continue;
    s.wanted.set(key, { ...wanted, skipped: new Map(wanted.skipped).set(from, after) });
    s.fx.send(from, encodeMessage({ t: 'fetch', after, root: wanted.root }, s.setup.shape));
  }
}
