import { codes, HyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { PeerState } from '@hypersync/network';
import { Continuation } from '../continuation/continuation.ts';
import { SealAgreement } from '../continuation/seal-agreement.ts';
import { hasMatchingKey } from '../driver/key-ring.ts';
import type { Epoch } from '../epoch/epoch.ts';
import { hasIdentity } from '../epoch/old-rules.ts';
import { isContinuable } from '../epoch/lineage.ts';
import { identifyEpoch } from '../lifecycle/admission.ts';
import { isWithoutData, statusOf } from '../lifecycle/knowledge.ts';
import { peerOf as knownPeer } from '../lifecycle/peer.ts';
import { FOUNDING_MS } from '../lifecycle/timeouts.ts';
import type { NodeDeps } from '../runner/deps.ts';
import { Migration, type MigrationDeps, type Presence } from '../migration/coordinator.ts';
import { plainConfig } from '../plugins/config.ts';
import { Readmitter } from '../runner/readmitter.ts';
import { serveRestores } from '../runner/restore-epoch.ts';
import { offerState, servePrefetch, type JoiningParts } from './joining.ts';

type NodeParts = JoiningParts & Pick<MigrationDeps, 'notifier' | 'assess' | 'preflight'>;

/** The parts of a node that end epochs. */
export interface EpochChanges {
  readonly migration: Migration;
  readonly continuation: Continuation;
  readonly seals: SealAgreement;
  readonly readmitter: Readmitter;
}

/** Connects the parts that end epochs to a node. */
export function createEpochChanges(deps: NodeDeps, parts: NodeParts): EpochChanges {
  const { epochs } = parts;
  const peerOf = (member: NodeId): PeerState | undefined => epochs.peers.find(({ id }) => id === member);
  const isBehind = (member: NodeId): boolean => epochs.behind.includes(member);
  const common = {
    ...parts,
    self: deps.self,
    isInactive: (peer: NodeId) => epochs.health.absenceOf(peer) !== null,
    isOut: () => epochs.ended !== null,
  };
  const continuation = new Continuation({
    ...common,
    storage: deps.storage,
    random: deps.random,
    member: () => (epochs.isMember && epochs.ended === null ? epochs.member : null),
    marks: () => epochs.health.progress.marks,
    enter: (genesis) => epochs.enter(genesis),
  });
  const seals = new SealAgreement({
    ...common,
    storage: deps.storage,
    current: () => (epochs.isMember ? epochs.member : null),
    isConnected: (peer) => peerOf(peer)?.connected === true,
    report: (thrown) => epochs.failures.report(thrown),
  });
  const isReadyIn = async (peer: NodeId, epoch: number): Promise<boolean> => {
    // A peer's last report is kept after it disconnects, so the connection is checked first.
    if (presenceOf(peerOf(peer)) !== 'connected') return false;
    const { report } = knownPeer(epochs.lifecycle, peer);
    if (report?.isReady !== undefined) return report.isReady && report.epoch >= epoch;
    // Embedded nodes announce no readiness, so they count once they run the epoch with its state.
    if (isContinuable(epochs.member)) return continuation.haveState([peer], epoch);
    return !isBehind(peer) && !common.isInactive(peer);
  };
  servePrefetch(parts);
  serveRestores(parts.calls, epochs);
  const migration = new Migration({
    ...common,
    ...offerState(deps, parts),
    continuation,
    continuedWith: () => continuation.chosen,
    isReadyIn,
    preflight: async (epoch, coordinator) => {
      // The next epoch must name the ID of a cluster that is being founded.
      await parts.notifier.until(() => statusOf(epochs.lifecycle) !== 'founding', FOUNDING_MS);
      await checkKeyOfNewcomer(epoch, deps, epochs);
      await parts.preflight(epoch, coordinator);
    },
    isWithoutData: (member) => isWithoutData(knownPeer(epochs.lifecycle, member).report?.status),
    maySwitch: (member) => (knownPeer(epochs.lifecycle, member).report?.phase ?? 'switching') === 'switching',
    identify: (current, next) => identifyEpoch(epochs.lifecycle, current, next),
    member: () => epochs.member,
    addressOf: (member) => (member === deps.self ? deps.reporting?.address : peerOf(member)?.address),
    configuredKeys: deps.configuredKeys,
    machine: deps.machine,
    ended: () => epochs.ended,
    behind: () => epochs.behind,
    agreement: () => epochs.agreement,
    send: (to, message) => epochs.send(to, message),
    descriptorOf: (mechanism) => deps.plugin(mechanism).descriptor,
    defaultsOf: (mechanism) => plainConfig(deps.plugin(mechanism).entry.config),
    presence: (member) => presenceOf(peerOf(member)),
    declaredFeatureVersion: (member) => epochs.health.supportOf(member)?.runtime ?? null,
    connectionProblem: (member) => peerOf(member)?.problem ?? null,
    invite: (members) => epochs.invite(members),
  });
  const readmitter = new Readmitter({
    continuation,
    isCoordinating: () => migration.isCoordinating,
    preload: (member, next) => epochs.preload(member, next),
  });
  return { migration, continuation, seals, readmitter };
}

/**
 * Checks the key with which an epoch admits this node. Under every mechanism, a member needs its key to certify epochs
 * and to rejoin. A member that stays is not checked, so that a wrong key on record does not block other changes.
 *
 * @throws HS-2056 if the key is not this node's.
 */
async function checkKeyOfNewcomer(next: Epoch, { self, keys }: NodeDeps, epochs: NodeParts['epochs']): Promise<void> {
  const keyIn = ({ members }: Epoch): string => members.find(({ id }) => id === self)?.publicKey ?? '';
  if (keyIn(next) === '') return;
  const last = epochs.isMember && epochs.ended === null ? epochs.member.genesis.epoch : null;
  const mayBeReplacement = last !== null && hasIdentity(last) && statusOf(epochs.lifecycle) !== 'member';
  // A node that has missed epochs may have missed its removal too.
  const stays = last !== null && !mayBeReplacement && (next.number <= last.number + 1 || keyIn(last) === keyIn(next));
  if (stays || (await hasMatchingKey(keys(next.members), self))) return;
  throw new HyperSyncError(
    codes.memberCannotSign,
    `The public key of node "${self}" does not match its signing key. Give the key that hypersync certs printed for this node.`,
  );
}

/** A disconnected peer counts as unreachable only once the failure detector suspects it. */
function presenceOf(peer: PeerState | undefined): Presence {
  if (peer === undefined) return 'pending';
  if (peer.connected) return 'connected';
  return peer.suspected ? 'unreachable' : 'pending';
}
