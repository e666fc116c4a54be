import type { NodeId } from '@hypersync/interface';
import { hashKey } from '@hypersync/consensus-kit';
import { HEADER_BYTES, type Block, type Tip } from './block.ts';
import { snapshots } from './checkpointing.ts';
import { finalizeChain } from './finalizing.ts';
import { encodeMessage, MAX_BLOCKS, MAX_CERTIFICATES, type Message } from './messages.ts';
import { sendStatus } from './timers.ts';
import { keepNotarized } from './proposing.ts';
import type { State } from './state.ts';
import { onCertificate } from './voting.ts';
import type { Certificate } from './vote.ts';

type Of<T extends Message['t']> = Extract<Message, { t: T }>;

const MIB = 1024 * 1024;
/** Size limit for the blocks in a reply. It leaves space for certificates within the maximum message size. */
const ANSWER_BYTES = 2.5 * MIB;
/** Leaves two places in a message, for the finalization and the highest notarization. */
const MAX_LOWEST_NOTARIZATIONS = MAX_CERTIFICATES - 2;

function reply(s: State, peer: NodeId, message: Message): void {
  s.served.answer(s.fx, peer, s.now, () => encodeMessage(message, s.setup.table));
}

/** Handles a peer's status: sends the certificates it lacks, and replies with our own status if it is ahead. */
export function onStatus(s: State, from: NodeId, status: Of<'status'>): void {
  const certificates = s.served.isSpent(from, s.now) ? [] : certificatesFor(s, status);
  if (certificates.length > 0) reply(s, from, { t: 'certificates', certificates });
  if (s.chain.log.length === 0) snapshots.offer(s, from, status.finalized);
  const behind = status.iteration > s.iteration || status.finalized > s.chain.tip.height;
  if (!behind || s.now - (s.statusRepliedAt.get(from) ?? -Infinity) < s.setup.delta) return;
  s.statusRepliedAt.set(from, s.now);
  sendStatus(s, from);
}

/**
 * Returns the certificates that a peer lacks: our highest finalization, and the notarizations after its first gap. If
 * they do not all fit, it gets the lowest ones and the highest, which takes it to our iteration.
 */
function certificatesFor(s: State, { finalized, complete }: Of<'status'>): Certificate[] {
  const found: Certificate[] = [];
  const final = s.chain.finalization ?? s.chain.log.findLast((entry) => entry.finalization !== null)?.finalization;
  if (final && final.height > finalized) found.push(final);
  if (complete < s.iteration - 1) {
    const above = s.chain.certificatesAbove(Math.max(complete, finalized));
    found.push(...above.slice(0, MAX_LOWEST_NOTARIZATIONS));
    const last = above.at(-1);
    if (above.length > MAX_LOWEST_NOTARIZATIONS && last !== undefined) found.push(last);
  }
  return found;
}

/** Fetches the blocks between the finalized tip and the highest finalization, trying one peer at a time. */
export function fetchMissing(s: State): void {
  const wanted = missingBlock(s, s.chain.finalization);
  if (wanted === null) {
    s.fetch = null;
    return;
  }
  if (s.fetch !== null && s.fetch.key === wanted.key && s.now < s.fetch.until) return;
  const attempt = s.fetch?.key === wanted.key ? s.fetch.attempt + 1 : 0;
  s.fetch = { key: wanted.key, attempt, until: s.now + 2 * s.setup.delta };
  const peers = s.setup.table.ids.filter((id) => id !== s.setup.self);
  const signers =
    s.chain.finalization?.signatures.map(({ signer }) => signer).filter((id) => id !== s.setup.self) ?? [];
  // Rotate through the signers and then all peers. Each member starts at its own index, which spreads the load.
  const peer = [...signers, ...peers][
    (attempt + s.setup.table.ids.indexOf(s.setup.self)) % (signers.length + peers.length)
  ];
  if (peer === undefined) return;
  const { height, hash } = wanted;
  s.fx.send(peer, encodeMessage({ t: 'fetch', finalized: s.chain.tip.height, height, hash }, s.setup.table));
}

function missingBlock(s: State, finalization: Certificate | null): Tip | null {
  if (finalization === null || s.broken) return null;
  const way = s.chain.pathTo(finalization);
  return way !== 'conflict' && 'missing' in way ? way.missing : null;
}

/**
 * Replies with a snapshot, a finalized chain segment that ends in a finalization, or else the requested block and its
 * ancestors.
 */
export function onFetch(s: State, from: NodeId, { finalized, hash }: Of<'fetch'>): void {
  if (s.served.isSpent(from, s.now) || snapshots.serve(s, from, finalized)) return;
  const segment = finalizedSegment(s, finalized);
  if (segment !== null) return reply(s, from, { t: 'blocks', ...segment });
  const block = s.chain.block(hashKey(hash));
  if (block !== undefined)
    reply(s, from, { t: 'blocks', blocks: withAncestors(s, block, finalized), certificates: [] });
}

/** Returns the longest run of blocks above `finalized` that fits in a reply and ends in a finalization, or null. */
function finalizedSegment(s: State, finalized: number): { blocks: Block[]; certificates: Certificate[] } | null {
  const { log } = s.chain;
  const start = s.chain.firstAbove(finalized);
  let bytes = 0;
  let proven = -1;
  for (let i = start; i < log.length && i - start < MAX_BLOCKS; i++) {
    bytes += log[i]!.block.size + HEADER_BYTES;
    if (bytes > ANSWER_BYTES) break;
    if (log[i]!.finalization !== null) proven = i;
  }
  if (proven < 0) return null;
  const blocks = log.slice(start, proven + 1).map(({ block }) => block);
  return { blocks, certificates: [log[proven]!.finalization!] };
}

function withAncestors(s: State, block: Block, finalized: number): Block[] {
  const blocks: Block[] = [];
  let bytes = 0;
  let at: Block | undefined = block;
  while (at !== undefined && at.height > finalized && blocks.length < MAX_BLOCKS) {
    bytes += at.size + HEADER_BYTES;
    if (bytes > ANSWER_BYTES && blocks.length > 0) break;
    blocks.push(at);
    at = s.chain.block(hashKey(at.parentHash));
  }
  return blocks.reverse();
}

/** Stores only blocks that a certificate or a certified block refers to, so that a peer cannot make us store others. */
export function onBlocks(s: State, { blocks, certificates }: Of<'blocks'>): void {
  for (const certificate of certificates) onCertificate(s, certificate);
  const offered = new Map(blocks.map((block) => [block.key, block]));
  const { tip } = s.chain;
  // A long chain arrives in segments, each with the finalization of its last block.
  for (const certificate of certificates) if (certificate.kind === 'finalize') finalizeWith(s, certificate, offered);
  if (s.chain.finalization !== null) finalizeWith(s, s.chain.finalization, offered);
  if (s.fetch !== null && s.chain.tip !== tip) s.fetch = { ...s.fetch, until: s.now };
}

function finalizeWith(s: State, finalization: Certificate, offered: ReadonlyMap<string, Block>): void {
  if (finalization.height <= s.chain.tip.height) return;
  for (let wanted = missingBlock(s, finalization); wanted !== null; wanted = missingBlock(s, finalization)) {
    const block = offered.get(wanted.key);
    if (block === undefined || block.height !== wanted.height) break;
    keepNotarized(s, block);
  }
  finalizeChain(s, finalization);
}
