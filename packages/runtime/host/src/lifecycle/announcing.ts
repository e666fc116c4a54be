/** @file Tells the peers and the operator what has changed about a node. */
import { toHex } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { encodeVote } from './ballots.ts';
import { MAX_UNREACHED, type IdentityReport } from '../epoch/identity.ts';
import { alarmsOf, explainWaiting } from './explain.ts';
import { foundingVoteOf } from './founding.ts';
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
  standingOf,
} from './knowledge.ts';
import { peerOf, updatePeer } from './peer.ts';
import { refusalFor, supportedBy } from './readmitting.ts';
import { votes, type Draft, type Lifecycle } from './state.ts';
import { REALARM_MS, REPEAT_MS, STEADY_MS } from './timeouts.ts';

export function sendReport(node: Draft, to: NodeId, report = reportFor(node, to)): void {
  if (node.setup.identity === null) return;
  updatePeer(node, to, { sentReport: { text: JSON.stringify(report), at: node.facts.now } });
  node.effects.push({ kind: 'send', to, message: report });
}

export function announceChanges(node: Draft): void {
  if (node.setup.identity === null) return;
  for (const id of connectedOf(node)) {
    const [report, { sentReport: sent }] = [reportFor(node, id), peerOf(node, id)];
    if (sent?.text !== JSON.stringify(report) || node.facts.now - sent.at >= REPEAT_MS) sendReport(node, id, report);
  }
  logAlarms(node);
  logWaiting(node);
}

function reportFor(node: Lifecycle, peer: NodeId): IdentityReport {
  const { setup, facts, memory, proof, founding } = node;
  const { incarnation } = memory.identity;
  const [standing, epoch] = [standingOf(node), lastEpochOf(node)];
  const mayAsk = awaitsAdmission(node) && setup.identity?.rejoins === true && proof?.incarnation === incarnation;
  const signature = mayAsk ? proof.signature : null;
  return {
    t: 'identity',
    standing,
    phase: node.phase.kind,
    ...(facts.lacksWrites && { lacksWrites: true }),
    ...(facts.unreached.length > 0 && { unreached: facts.unreached.slice(0, MAX_UNREACHED) }),
    clusterId: clusterIdOf(node),
    incarnation,
    process: setup.process,
    epoch,
    vote: epoch === 1 && !isWithoutData(standing) ? toHex(encodeVote(foundingVoteOf(node))) : null,
    isWitness: founding.isWitness,
    asksToRejoin: signature !== null,
    signature: signature ?? '',
    supported: supportedBy(node),
    expected: expectedOf(node, peer),
    refusal: refusalFor(node, peer),
    // The facts precede the event, which may have ended the node's vote.
    isReady: facts.isReady && votes(node),
    ...(standing === 'member' && !hasData(node, peer) && { hasQuorum: hasQuorum(node) }),
  };
}

function hasQuorum(node: Lifecycle): boolean {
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
