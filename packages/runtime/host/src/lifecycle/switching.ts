/** @file How a node gets into an epoch: at its start, and whenever it is offered a later one. */
import type { StoredExclusion } from '../datadir/exclusion-file.ts';
import type { Epoch, EpochEntry, Genesis } from '../epoch/epoch.ts';
import { foundingEpochOf, replacedBetween } from '../epoch/identity.ts';
import { hasIdentity } from '../epoch/old-rules.ts';
import { logEpochOf } from '../epoch/lineage.ts';
import { commitsLocally } from '../epoch-kinds/kind-of.ts';
import { adopt } from './adopting.ts';
import { hasSuccessorIn, isOldCopy, judgeEntry, remember } from './admission.ts';
import { announceToAll, restartCatchingUp, retryDownloadLater, startAsking } from './catching-up.ts';
import { exclusionError } from './errors.ts';
import { exclude, leave } from './exclusion.ts';
import { announcedEpochOf, isMemberOf, isUnfounded } from './knowledge.ts';
import { checkEarlyHandshakes } from './meeting.ts';
import { updatePeer } from './peer.ts';
import { waitAfterLoss, withdraw } from './rejoining.ts';
import {
  moveTo,
  updateFounding,
  updateIdentity,
  updateMemory,
  votes,
  type Draft,
  type Lifecycle,
  type LoadedEpoch,
} from './state.ts';

/** Takes note of the latest epoch and the exclusion in the data directory. Call it before the node loads that epoch. */
export function onOpened(node: Draft, stored: Genesis | null, exclusion: StoredExclusion | null): void {
  updateMemory(node, { exclusion });
  node.saved = node.memory;
  if (stored === null) return;
  const { identity } = node.memory;
  const isOutdated =
    identity.lostIn >= logEpochOf(stored, node.setup.self) && identity.replacedIdIn !== identity.lostIn;
  // The operator has deleted the exclusion in order to save the node's own writes. The peers still refuse the node.
  if (isOutdated && exclusion === null && hasIdentity(stored.epoch)) updateIdentity(node, { lostIn: 0 });
}

/** Whether a node without a stored epoch starts the first epoch of its configuration. */
export function mayBootstrap({ setup, memory }: Lifecycle): boolean {
  return !setup.joins && (setup.identity === null || (memory.cluster === null && memory.identity.lostIn === 0));
}

/** Decides whether the node follows the cluster into an epoch, or out of the cluster if that epoch lacks it. */
export function onOffered(node: Draft, entry: EpochEntry): void {
  const { phase, setup } = node;
  const { epoch } = entry.genesis;
  const isUnfinished = phase.kind === 'switching' && phase.step === 'failed';
  const stored = isUnfinished ? phase.to : 0;
  if (epoch.number < stored || epoch.number <= (node.epoch?.record.number ?? 0)) return;
  if (!mayChangeEpoch(node)) return retryDownloadLater(node);
  if (!isMemberOf(epoch, setup.self)) return leave(node, entry.genesis);

  const verdict = epoch.number === stored ? 'allowed' : judgeEntry(node, epoch);
  node.replacedIn = verdict !== 'allowed' && hasSuccessorIn(node, epoch) ? epoch.number : null;
  if (verdict === 'replaced') withdraw(node);
  if (verdict !== 'allowed') return retryDownloadLater(node);
  moveTo(node, { kind: 'switching', to: epoch.number, step: 'storing', from: phase });
  node.effects.push({ kind: 'enter', entry, keepsFiles: mayDropWrites(node, entry.genesis) });
}

/** Whether the cluster has begun an epoch without asking for this node's writes, some of which only it may have. */
function mayDropWrites(node: Lifecycle, genesis: Genesis): boolean {
  if (!votes(node)) return false;
  const { record, descriptor, logEpoch } = node.epoch!;
  if (!commitsLocally(descriptor)) return foundingEpochOf(genesis.epoch) > record.number;
  return !node.facts.isEnding && logEpochOf(genesis, node.setup.self) !== logEpoch;
}

/** Whether the node is free to download a genesis and to enter its epoch. */
export function mayChangeEpoch({ phase }: Lifecycle): boolean {
  if (phase.kind === 'switching') return phase.step === 'failed';
  if (phase.kind === 'excluded') return phase.cause !== 'superseded';
  return ['founding', 'registering', 'voting', 'awaiting-admission', 'outdated'].includes(phase.kind);
}

/**
 * Handles a downloaded genesis. If it belongs to the present epoch, it is the majority's genesis, from which this node
 * has diverged, or that of other founders.
 */
export function onDownloaded(node: Draft, genesis: Genesis): void {
  const isPresent = genesis.epoch.number === announcedEpochOf(node) && node.phase.kind !== 'switching';
  if (!isPresent) onOffered(node, { genesis, offer: null });
  else if (genesis.epoch.number > 1) node.effects.push({ kind: 'correct', genesis });
  else if (!adopt(node, genesis)) retryDownloadLater(node);
}

/** Handles the event that the node has started its present epoch again from another genesis. */
export function onCorrected(node: Draft, epoch: LoadedEpoch): void {
  node.epoch = epoch;
  node.download = null;
  if (!node.founding.isAdopting) return;
  updateFounding(node, { isAdopting: false });
  checkEarlyHandshakes(node);
  announceToAll(node);
}

/** Handles the event that the next epoch is durable, so that the node can start to load it. */
export function onStored(node: Draft): void {
  const { phase } = node;
  if (phase.kind !== 'switching') return;
  // An earlier switch that has failed is over now.
  const from = phase.from.kind === 'switching' ? phase.from.from : phase.from;
  moveTo(node, { ...phase, step: 'loading', from });
}

/**
 * Handles a failed switch. Once the epoch is stored, the application's state belongs to it, so the node cannot return
 * to its former phase.
 */
export function onSwitchFailed(node: Draft): void {
  const { phase } = node;
  if (phase.kind !== 'switching') return;
  moveTo(node, phase.step === 'storing' ? phase.from : { ...phase, step: 'failed' });
  if (phase.step === 'loading') announceToAll(node);
}

/**
 * Records the epoch in the cluster file. Call it when the node has opened the epoch's log, before it sends any message
 * in that epoch.
 */
export function onLoaded(node: Draft, epoch: Epoch): void {
  const isKnown = node.setup.identity !== null && !isUnfounded(node, epoch);
  const isCopy = node.phase.kind === 'starting' && isOldCopy(node, epoch);
  if (isKnown && !isCopy && node.memory.identity.lostIn < epoch.number) remember(node, epoch);
}

/** Makes an epoch the node's present one, and chooses the phase in which the node starts there. */
export function onEntered(node: Draft, epoch: LoadedEpoch): void {
  const before = node.epoch?.record ?? null;
  const isResumed = node.phase.kind === 'starting';
  node.epoch = epoch;
  if (!isResumed) logRejoined(node, before, epoch.record);
  choosePhase(node, epoch, isResumed);
  if (isResumed) startAsking(node);
  for (const id of node.peers.keys()) updatePeer(node, id, { callerAddress: null });
  restartCatchingUp(node);
  checkEarlyHandshakes(node);
  node.effects.push({ kind: 'connect' });
}

function choosePhase(node: Draft, { record, logEpoch }: LoadedEpoch, isResumed: boolean): void {
  const { identity, exclusion: stored } = node.memory;
  // A node that has entered a later epoch is a member again.
  const exclusion = isResumed && stored !== null && record.number <= stored.epoch ? stored : null;
  updateMemory(node, { exclusion });
  if (identity.lostIn >= logEpoch || exclusion?.kind === 'outdated') waitAfterLoss(node);
  else if (isResumed && exclusion === null && isOldCopy(node, record)) moveTo(node, { kind: 'old-copy' });
  else moveTo(node, { kind: isUnfounded(node, record) ? 'founding' : 'voting' });
  if (exclusion !== null && exclusion.kind !== 'outdated')
    exclude(node, exclusion.kind, exclusionError(node, exclusion));
}

function logRejoined(node: Draft, before: Epoch | null, epoch: Epoch): void {
  const { self, identity } = node.setup;
  const hasReturned = before === null && epoch.number > 1 && identity?.clusterFile.found != null;
  // A node that has skipped epochs cannot tell in which epoch its peers came back. A node that is added again after its
  // removal gets a new entry in the record, although it has lost no data.
  const isNext = before?.number === epoch.number - 1;
  const replaced = replacedBetween(before ?? epoch, epoch).filter((id) => (id === self ? !votes(node) : isNext));
  for (const member of hasReturned ? [self] : replaced)
    node.effects.push({ kind: 'log', change: { kind: 'rejoined', member, epoch: epoch.number } });
}
