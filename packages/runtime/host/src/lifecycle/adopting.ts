/**
 * @file Brings founders with different code to one first epoch. Each founder derives the epoch's record from its
 * configuration, but takes the newest feature version and the newest rules that its own code has. Founders with
 * different records ignore each other, so one that has not voted yet adopts the record of its peers if only those
 * versions differ. It follows a cluster that has been founded, and otherwise older code.
 */
import type { NodeId } from '@hypersync/interface';
import { encodeEpoch, FEATURE_VERSION, type Epoch, type Genesis } from '../epoch/epoch.ts';
import { featureVersionOf, isOldEpoch } from '../epoch/old-rules.ts';
import { commitsLocally } from '../epoch-kinds/kind-of.ts';
import { acceptedId, foundingVoteOf } from './founding-vote.ts';
import { connectedOf, isCredible, isMisconfigured, isUnfounded } from './knowledge.ts';
import { peerOf } from './peer.ts';
import { updateFounding, type Draft, type Lifecycle } from './state.ts';

/** Returns the digest of the first epoch's genesis that a founder should look at, or null. */
export function genesisToAdopt(node: Lifecycle): string | null {
  if (node.phase.kind !== 'founding') return null;
  const founded = foundedPeersOf(node);
  // The ID that this founder has accepted may have been chosen, by founders that count on it.
  if (founded.length === 0 && acceptedId(foundingVoteOf(node)) !== null) return null;
  const others = (founded.length > 0 ? founded : firstEpochPeersOf(node)).filter((id) => isMisconfigured(node, id));
  const groups = [...Map.groupBy(others, (id) => peerOf(node, id).announcement!.digest)];
  // One peer of a founded cluster keeps this node from founding its own, so a Byzantine peer gains nothing by
  // being followed.
  const fallback = others.length === founded.length ? groups[0] : undefined;
  return (groups.find(([, ids]) => isCredible(node, ids)) ?? fallback)?.[0] ?? null;
}

/** Starts to adopt the genesis that a founder has downloaded. Returns false if the founder keeps its own. */
export function adopt(node: Draft, genesis: Genesis): boolean {
  const [own, theirs, digest] = [node.epoch!.record, genesis.epoch, genesisToAdopt(node)];
  if (digest === null || digest !== node.download?.digest || isOldEpoch(theirs)) return false;
  if (Buffer.compare(configuredPartOf(own), configuredPartOf(theirs)) !== 0) return false;
  if (foundedPeersOf(node).length === 0 && !isOlder(theirs, own)) return false;
  updateFounding(node, { isAdopting: true });
  node.effects.push({ kind: 'correct', genesis });
  return true;
}

/** Whether an honest peer has founded a cluster with this genesis, and is still in its first epoch. */
export function isFoundedWith(node: Lifecycle, digest: string): boolean {
  const founders = foundedPeersOf(node).filter((id) => peerOf(node, id).announcement!.digest === digest);
  return isCredible(node, founders);
}

/** Whether nobody can count on this node's record of an epoch, because it has neither voted nor accepted an ID. */
export function isUncommitted(node: Lifecycle, epoch: Epoch): boolean {
  const needsId = isUnfounded(node, epoch) && !commitsLocally(node.setup.descriptorOf(epoch.mechanism));
  return needsId && node.memory.identity.lostIn === 0 && acceptedId(foundingVoteOf(node)) === null;
}

function firstEpochPeersOf(node: Lifecycle): readonly NodeId[] {
  return connectedOf(node).filter((id) => peerOf(node, id).announcement?.epoch === 1);
}

function foundedPeersOf(node: Lifecycle): readonly NodeId[] {
  return firstEpochPeersOf(node).filter((id) => peerOf(node, id).report?.status === 'member');
}

function configuredPartOf(epoch: Epoch): Uint8Array {
  const { featureVersion: _version, application: _application, ...configured } = epoch;
  return encodeEpoch({ ...configured, featureVersion: FEATURE_VERSION });
}

function isOlder(one: Epoch, other: Epoch): boolean {
  const ageOf = (epoch: Epoch): readonly number[] => [
    featureVersionOf(epoch),
    epoch.application?.version ?? 1,
    Number(epoch.application?.streams === true),
  ];
  const differences = ageOf(one).map((value, i) => value - ageOf(other)[i]!);
  return (differences.find((difference) => difference !== 0) ?? 0) < 0;
}
