/** @file Connects a node to both ends of the transfer that precedes a new member's first epoch. */
import { encode } from '@hypersync/base/shape';
import type { NodeId } from '@hypersync/interface';
import { hasFeature } from '@hypersync/kv-model';
import { Store } from '@hypersync/state';
import { CheckpointSnapshots } from '../epoch/checkpoint-snapshots.ts';
import type { Epoch } from '../epoch/epoch.ts';
import { decodePrefetchRequest, PREFETCH_TOPIC, type PrefetchStatus } from '../epoch/messages/prefetch.ts';
import type { NodeDeps } from '../lifecycle/deps.ts';
import type { EpochManager } from '../lifecycle/epoch-manager.ts';
import type { JoinerDeps } from '../migration/joiners.ts';
import { CommandOp, type ProposeOptions } from '../requests/calls.ts';
import type { PeerCalls } from '../requests/peer-calls.ts';

/** A checkpoint is worth taking once the open segment is this full, which is at 64 KiB or 128 records. */
const MIN_FILL = 1 / 64;
const CHECKPOINT_TIMEOUT_MS = 60_000;
const NOTHING_TO_FETCH: PrefetchStatus = { phase: 'done', bytes: 0, totalBytes: 0 };

export interface JoiningParts {
  readonly epochs: EpochManager;
  readonly calls: PeerCalls;
  readonly propose: (command: CommandOp, options: ProposeOptions) => Promise<unknown>;
}

/** Fetches what coordinators ask for, unless the node takes part in an epoch. */
export function servePrefetch({ epochs, calls }: JoiningParts): void {
  const answer = async (request: Uint8Array, from: NodeId): Promise<Uint8Array> => {
    const { state, participation } = epochs;
    const isWaiting = epochs.isMember ? participation.refusal !== null : state.isUnused;
    if (!isWaiting) return encode(NOTHING_TO_FETCH);
    return encode(state.prefetcher.request(from, decodePrefetchRequest(request), participation.noEpoch));
  };
  calls.serve(PREFETCH_TOPIC, answer, { prospective: true });
}

export function joinerDeps({ plugin }: NodeDeps, { epochs, calls, propose }: JoiningParts): JoinerDeps {
  return {
    calls,
    checkpoints: () => epochs.state.checkpoints,
    joinersOf(next: Epoch) {
      const { genesis, snapshots } = epochs.member;
      const { guarantee } = plugin(next.mechanism).descriptor;
      if (!(snapshots instanceof CheckpointSnapshots) || guarantee !== 'total-order') return [];
      const isNew = (id: NodeId): boolean => !genesis.epoch.members.some((member) => member.id === id);
      const canPrefetch = (id: NodeId): boolean =>
        hasFeature(epochs.health.builds.declarationOf(id)?.runtime ?? next.featureVersion, 'prefetch');
      return next.members.map(({ id }) => id).filter((id) => isNew(id) && canPrefetch(id));
    },
    async refreshCheckpoint() {
      const { genesis, state } = epochs.member;
      const { machine } = state;
      const isDue = machine instanceof Store && machine.isUsable && machine.state.keyspace.log.fill >= MIN_FILL;
      if (isDue && hasFeature(genesis.epoch.featureVersion, 'prefetch')) {
        await propose(new CommandOp({ type: 'checkpoint' }), { timeoutMs: CHECKPOINT_TIMEOUT_MS });
        await machine.untilIdle();
      }
      await epochs.state.checkpointed?.log.idle();
    },
  };
}
