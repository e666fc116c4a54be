/** @file Prepares a genesis for the lifecycle: the one that the node has loaded, and one that a peer has sent. */
import { codes, errorFrom, HyperSyncError, sha512Hex } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { describeApplication } from '@hypersync/state';
import type { EpochToCertify } from '../epoch/certifier.ts';
import {
  decodeGenesis,
  encodeEpoch,
  encodeGenesis,
  type ClusterMember,
  type Epoch,
  type Genesis,
} from '../epoch/epoch.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { faultModelOf, votingMembers } from '../epoch/fault-model.ts';
import { logEpochOf } from '../epoch/lineage.ts';
import type { NodeEvent } from '../epoch/node-event.ts';
import { isOldEpoch } from '../epoch/old-rules.ts';
import { threatOf } from '../epoch/threat.ts';
import type { LoadedEpoch } from '../lifecycle/state.ts';
import { membersEver } from './addresses.ts';
import type { NodeDeps } from './deps.ts';
import type { Preloader } from './preload.ts';

/** Returns a member's epoch, and the encoded genesis that it serves to lagging peers. */
export function describeEpoch({ self, genesis, descriptor, recordsAtStart }: EpochMember): {
  readonly epoch: LoadedEpoch;
  readonly bytes: Uint8Array;
} {
  // The history can be long, and is rarely needed.
  let allMembers: ReadonlySet<NodeId> | undefined;
  const bytes = encodeGenesis(genesis);
  const { kind } = genesis.transferred;
  const epoch = {
    record: genesis.epoch,
    descriptor,
    recordDigest: sha512Hex(encodeEpoch(genesis.epoch)),
    digest: sha512Hex(bytes),
    hasCheckpoint: kind === 'checkpoint' || (kind === 'application' && !isOldEpoch(genesis.epoch)),
    logEpoch: logEpochOf(genesis, self),
    hasRecords: recordsAtStart > 0,
    hasBeenMember: (id: NodeId) => (allMembers ??= membersEver(genesis)).has(id),
  };
  return { epoch, bytes };
}

/** Returns what a member signs about the start of its epoch. */
export function subjectToCertify(
  { genesis, descriptor, deps }: EpochMember,
  { recordDigest, digest }: LoadedEpoch,
): EpochToCertify {
  const { number: epoch, mechanism } = genesis.epoch;
  return {
    epoch,
    mechanism,
    record: recordDigest,
    beginning: digest,
    threatLevel: threatOf(genesis).level,
    members: votingMembers<ClusterMember>(faultModelOf(descriptor, genesis.epoch)),
    plugin: deps.plugin.module,
    keys: deps.keys,
  };
}

/**
 * Decodes a downloaded genesis and checks that this node can run it. The check precedes storing it, because a stored
 * epoch is resumed at every restart. On failure, emits an event and returns null.
 */
export async function validateGenesis(
  from: NodeId,
  bytes: Uint8Array,
  { self, plugin, admit }: Pick<NodeDeps, 'self' | 'plugin' | 'admit'>,
  preloader: Pick<Preloader, 'check'>,
  emit: (event: NodeEvent) => void,
): Promise<Genesis | null> {
  let genesis: Genesis;
  try {
    genesis = decodeGenesis(bytes, `The data from node "${from}"`);
  } catch {
    // `decodeGenesis` does no I/O, so every failure is due to the bytes that the peer has sent.
    const report = { culprit: from, kind: 'no-beginning', provable: false, proof: new Uint8Array() };
    emit({ type: 'evidence', node: self, report });
    return null;
  }
  const { epoch } = genesis;
  // This node will not run an epoch of which it is not a member, so there is nothing to check.
  if (!epoch.members.some(({ id }) => id === self)) return genesis;
  try {
    admit(epoch, null);
    await preloader.check(plugin(epoch.mechanism), epoch);
    return genesis;
  } catch (thrown) {
    emit({ type: 'node-failed', node: self, error: errorFrom(thrown) });
    return null;
  }
}

/** Explains why this node cannot run a peer's first epoch. That peer has founded nothing, so either may be wrong. */
export function otherFounderError(peer: NodeId, { application }: Epoch, thrown: unknown): HyperSyncError {
  const cause = errorFrom(thrown);
  if (cause.code !== codes.applicationMismatch) return cause;
  const state =
    application === undefined
      ? 'the built-in store'
      : `version ${application.version} of ${describeApplication(application)}${application.streams === true ? ' and streamed snapshots' : ''}`;
  const message = `Node "${peer}" would found the cluster with ${state}, which this node cannot run, so they ignore each other.`;
  const hint =
    'Restart the one that has the wrong code with the right code. A quorum of the others does not wait for it.';
  return new HyperSyncError(cause.code, message, { hint, cause });
}
