import type { NodeId } from '@hypersync/interface';
import { hashKey, type SignedBatch } from '@hypersync/consensus-kit';
import { payloadBytes, type FullBlock } from './chain/block.ts';
import type { QuorumCertificate } from './chain/certificate.ts';
import { snapshots } from './checkpointing.ts';
import { commitBy } from './committing.ts';
import { encodeMessage, MAX_BLOCKS, type Message } from './messages.ts';
import { heldBundles } from './payload.ts';
import { onFork } from './faults/forensics.ts';
import { learnQc } from './rounds.ts';
import type { State } from './state.ts';
import { voteOnProposal } from './voting.ts';

type Of<T extends Message['t']> = Extract<Message, { t: T }>;

const MIB = 1024 * 1024;
/** Size limit for the blocks in a reply. It fits a block of maximum size and stays below the maximum message size. */
const ANSWER_BYTES = 2.5 * MIB;
/** Limit on the QC signatures in a reply, each of which the receiver verifies. */
const ANSWER_VOTES = 2048;
/** Size of a block's or a bundle's ID. */
const ID_BYTES = 32;
/** Estimated size of one encoded vote in a QC. */
const VOTE_BYTES = 96;

function reply(s: State, peer: NodeId, message: Message): void {
  s.served.answer(s.fx, peer, s.now, () => encodeMessage(message, s.setup.table));
}

/** Returns the highest missing ancestor of our highest QC or of this round's proposal, or null. */
function missingBlock(s: State): { readonly key: string; readonly qc: QuorumCertificate } | null {
  const proposal = s.proposals.get(s.round);
  for (const qc of [s.highQc, ...(proposal === undefined ? [] : [proposal.block.qc])]) {
    if (s.broken || qc.round <= s.tree.tip.round) continue;
    const way = s.tree.pathTo(qc);
    if (way !== 'conflict' && 'missing' in way) return { key: way.missing, qc };
  }
  return null;
}

/** Returns the peers other than this node, with suspected ones last. */
function trustedFirst(s: State, peers: readonly NodeId[]): NodeId[] {
  const isTrusted = (id: NodeId): boolean => s.guard.standingOf(s.now, id) === 'trusted';
  const others = peers.filter((id) => id !== s.setup.self);
  return [...others.filter(isTrusted), ...others.filter((id) => !isTrusted(id))];
}

/** Fetches missing ancestors from one peer at a time, preferring the voters of the QC that depends on them. */
export function fetchMissing(s: State): void {
  const wanted = missingBlock(s);
  if (wanted === null) {
    s.fetch = null;
    return;
  }
  const { key, qc } = wanted;
  if (s.fetch?.key === key && s.now < s.fetch.until) return;
  const attempt = s.fetch?.key === key ? s.fetch.attempt + 1 : 0;
  s.fetch = { key, attempt, until: s.now + Math.ceil(s.setup.base / 2) };
  const { ids } = s.setup.table;
  const voters = qc.signatures.map(({ signer }) => signer);
  const peers = trustedFirst(s, [...voters, ...ids]);
  const peer = peers[(attempt + ids.indexOf(s.setup.self)) % peers.length];
  if (peer === undefined) return;
  const id = Uint8Array.from({ length: ID_BYTES }, (_, i) => Number.parseInt(key.slice(2 * i, 2 * i + 2), 16));
  s.fx.send(peer, encodeMessage({ t: 'fetch', height: s.tree.tip.height, id }, s.setup.table));
}

/**
 * Replies with as much of our chain above `height` as fits, oldest first. It sends only the requested block if that is
 * off our chain, or is no higher than the peer's tip, which means that the peer is on a fork.
 */
export function onFetch(s: State, from: NodeId, { height, id }: Of<'fetch'>): void {
  if (s.served.isSpent(from, s.now) || snapshots.serve(s, from, height)) return;
  const [key, uncommitted] = [hashKey(id), uncommittedChain(s)];
  const upToPeerTip = [
    ...s.tree.log.slice(0, s.tree.firstAbove(height)),
    ...uncommitted.filter(({ block }) => block.height <= height),
  ];
  const offChain = uncommitted.some(({ block }) => block.key === key) ? undefined : s.tree.get(key);
  const single = offChain ?? upToPeerTip.find(({ block }) => block.key === key);
  if (single !== undefined) return reply(s, from, { t: 'blocks', blocks: [single], qc: null });
  const abovePeerTip = uncommitted.filter(({ block }) => block.height > height);
  sendChain(s, from, [...committedAbove(s, height), ...abovePeerTip], s.highQc);
}

/**
 * Sends a peer our committed blocks above its height with the QC that commits them, which its highest QC may not do.
 */
export function sendCommitted(s: State, peer: NodeId, height: number): void {
  if (s.commitment === null || snapshots.serve(s, peer, height)) return;
  const { above, qc } = s.commitment;
  sendChain(s, peer, [...committedAbove(s, height), ...above], qc);
}

/** Sends the prefix of `chain` that fits, with the QC of its last block. `top` is the QC for the end of `chain`. */
function sendChain(s: State, peer: NodeId, chain: readonly FullBlock[], top: QuorumCertificate): void {
  const blocks = prefixOf(chain);
  const last = blocks.at(-1)?.block;
  if (last === undefined) return;
  const qc = chain[blocks.length]?.block.qc ?? top;
  reply(s, peer, { t: 'blocks', blocks, qc: qc.key === last.key ? qc : null });
}

function committedAbove(s: State, height: number): readonly FullBlock[] {
  const start = s.tree.firstAbove(height);
  return s.tree.log.slice(start, start + MAX_BLOCKS);
}

/** Returns the uncommitted blocks leading to our highest QC. */
function uncommittedChain(s: State): readonly FullBlock[] {
  if (s.highQc.round <= s.tree.tip.round) return [];
  const way = s.tree.pathTo(s.highQc);
  return way === 'conflict' || 'missing' in way ? [] : way.path;
}

/** Returns the longest prefix that fits in a reply, and at least one block. */
function prefixOf(chain: readonly FullBlock[]): readonly FullBlock[] {
  let [bytes, votes] = [0, 0];
  const end = chain.findIndex(({ block, bundles }, i) => {
    votes += block.qc.signatures.length;
    bytes += payloadBytes(bundles) + block.header.length;
    bytes += ID_BYTES * block.bundleIds.length + VOTE_BYTES * block.qc.signatures.length;
    return i > 0 && (i >= MAX_BLOCKS || bytes > ANSWER_BYTES || votes > ANSWER_VOTES);
  });
  return chain.slice(0, end < 0 ? chain.length : end);
}

/**
 * Stores only blocks that a QC certifies directly or through a descendant, so that a peer cannot make us store others.
 */
export function onBlocks(s: State, { blocks, qc }: Of<'blocks'>): void {
  if (qc !== null) learnQc(s, qc);
  const offered = new Map(blocks.map((full) => [full.block.key, full]));
  const keep = (from: QuorumCertificate): void => {
    for (let at = from; at.round > s.tree.tip.round;) {
      const known = s.tree.get(at.key);
      const full = known ?? offered.get(at.key);
      if (full === undefined || full.block.round !== at.round) return;
      // A block certified in a later round than our tip, but no higher than it, is on a fork.
      if (full.block.height <= s.tree.tip.height) return onFork(s, Math.min(full.block.qc.round, s.tree.tip.round));
      if (known === undefined && s.tree.add(full)) s.fx.persist([s.setup.journal.block(full)], false);
      at = full.block.qc;
    }
  };
  if (qc !== null && s.tree.isCertified(qc)) keep(qc);
  for (let wanted = missingBlock(s); wanted !== null; wanted = missingBlock(s)) {
    if (!offered.has(wanted.key)) break;
    keep(wanted.qc);
    if (s.tree.get(wanted.key) === undefined) break;
  }
  if (qc !== null) commitBy(s, qc);
  commitBy(s, s.highQc);
  voteOnProposal(s);
}

/** Replies with those of the requested bundles that this member has. */
export function onWant(s: State, from: NodeId, { ids }: Of<'want'>): void {
  const bundles: SignedBatch[] = heldBundles(s, ids);
  if (bundles.length > 0) reply(s, from, { t: 'batch', bundles });
}
