/** @file Tells the peers and the operator what has changed about a node. */
import { toHex } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { encodeVote, type Vote } from './ballots.ts';
import { MAX_UNREACHED, type IdentityReport } from '../epoch/identity.ts';
import { intervalFor } from '../primitives/repeat-interval.ts';
import { alarmsOf, explainWaiting } from './explain.ts';
import { foundingVoteOf } from './founding-vote.ts';
import {
  areEnoughToReadmit,
  awaitsAdmission,
  clusterIdOf,
  connectedOf,
  expectedOf,
  hasData,
  intactPeersOf,
  isMemberOf,
  isWithoutData,
  lastEpochOf,
  statusOf,
} from './knowledge.ts';
import { peerOf, updatePeer } from './peer.ts';
import { refusalFor, supportedBy } from './readmitting.ts';
import { votes, type Draft, type Lifecycle } from './state.ts';
import { REALARM_MS, REPEAT_MS, STEADY_MS } from './timeouts.ts';

/** The fields of a report that depend on its receiver. */
type ReceiverPart = Pick<IdentityReport, 'expected' | 'refusal' | 'hasQuorum'>;
type CommonPart = Omit<IdentityReport, keyof ReceiverPart>;

/** Sends this node's report to a peer, even if the report has not changed. */
export function sendReport(node: Draft, to: NodeId): void {
  if (node.setup.identity === null) return;
  const common = commonPartOf(node);
  send(node, to, { ...common, ...partFor(node, to, common) }, JSON.stringify(common));
}

/** Sends each connected peer the node's report if it has changed or is due again, and logs new problems. */
export function announceChanges(node: Draft): void {
  if (node.setup.identity === null) return;
  const [peers, common] = [connectedOf(node), commonPartOf(node)];
  const commonText = JSON.stringify(common);
  for (const id of peers) {
    const { sentReport: sent, report } = peerOf(node, id);
    const own = partFor(node, id, common);
    const isSame = sent?.commonText === commonText && isSamePart(sent.report, own);
    // Two voters repeat their reports less often, because neither is waiting for the other.
    const repeatMs =
      common.phase === 'voting' && report?.phase === 'voting' ? intervalFor(peers.length, REPEAT_MS) : REPEAT_MS;
    if (!isSame || node.facts.now - sent.at >= repeatMs) send(node, id, { ...common, ...own }, commonText);
  }
  logAlarms(node);
  logWaiting(node);
}

function send(node: Draft, to: NodeId, report: IdentityReport, commonText: string): void {
  updatePeer(node, to, { sentReport: { report, commonText, at: node.facts.now } });
  node.effects.push({ kind: 'send', to, message: report });
}

function isSamePart(a: ReceiverPart, b: ReceiverPart): boolean {
  return a.expected === b.expected && a.refusal === b.refusal && a.hasQuorum === b.hasQuorum;
}

function commonPartOf(node: Lifecycle): CommonPart {
  const { setup, facts, memory, proof, founding } = node;
  const { storageId } = memory.identity;
  const [status, epoch] = [statusOf(node), lastEpochOf(node)];
  const mayAsk = awaitsAdmission(node) && setup.identity?.rejoins === true && proof?.storageId === storageId;
  const signature = mayAsk ? proof.signature : null;
  return {
    t: 'identity',
    status,
    phase: node.phase.kind,
    clusterId: clusterIdOf(node),
    storageId,
    process: setup.process,
    epoch,
    vote: epoch === 1 && !isWithoutData(status) ? voteTextOf(node) : null,
    isWitness: founding.isWitness,
    asksToRejoin: signature !== null,
    signature: signature ?? '',
    supported: supportedBy(node),
    // The facts were gathered before the event, and the event may have ended the node's right to vote.
    isReady: facts.isReady && votes(node),
    ...(facts.lacksWrites && { lacksWrites: true }),
    ...(facts.unreached.length > 0 && { unreached: facts.unreached.slice(0, MAX_UNREACHED) }),
  };
}

/** Every step of the first epoch needs the text of the same vote. */
const voteTexts = new WeakMap<Vote, string>();

function voteTextOf(node: Lifecycle): string {
  return voteTexts.getOrInsertComputed(foundingVoteOf(node), (vote) => toHex(encodeVote(vote)));
}

function partFor(node: Lifecycle, peer: NodeId, { status }: CommonPart): ReceiverPart {
  const part = { expected: expectedOf(node, peer), refusal: refusalFor(node, peer) };
  return status === 'member' && !hasData(node, peer) ? { ...part, hasQuorum: isInQuorum(node) } : part;
}

function isInQuorum(node: Lifecycle): boolean {
  const members = intactPeersOf(node).filter((id) => isMemberOf(node.epoch!.record, id));
  return areEnoughToReadmit(node, [node.setup.self, ...members]);
}

function logAlarms(node: Draft): void {
  const { now } = node.facts;
  for (const alarm of alarmsOf(node)) {
    const key = `${alarm.kind} ${alarm.peer}`;
    const recent = new Map([...node.alarmsSeenAt].filter(([, at]) => now - at < REALARM_MS));
    if (!recent.has(key)) node.effects.push({ kind: 'log', change: alarm });
    node.alarmsSeenAt = recent.set(key, now);
  }
}

function logWaiting(node: Draft): void {
  const { now } = node.facts;
  const message = explainWaiting(node);
  if (message !== node.waiting.message) node.waiting = { message, dueAt: now + STEADY_MS };
  if (message === null || now < node.waiting.dueAt) return;
  node.waiting = { message, dueAt: Number.POSITIVE_INFINITY };
  node.effects.push({ kind: 'log', change: { kind: 'waiting', message } });
}
