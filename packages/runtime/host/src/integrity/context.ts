import type { MemoryPlan } from '@hypersync/base/memory-plan';
import type { NodeId } from '@hypersync/interface';
import { CheckpointSnapshots } from '../member/checkpoint-snapshots.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import type { EpochManager } from '../runner/epoch-manager.ts';
import type { Checkpointed } from '../runner/node-state.ts';
import type { PeerCalls } from '../requests/peer-calls.ts';
import type { Findings } from './findings.ts';

/** What the parts of this folder share. */
export interface IntegrityContext {
  readonly self: NodeId;
  readonly plan: MemoryPlan;
  readonly epochs: () => EpochManager;
  readonly calls: PeerCalls;
  readonly findings: Findings;
  /** Aborted when the node stops. */
  readonly signal: AbortSignal;
}

/** Returns the node's member in the current epoch; null if it has none, or no longer takes part. */
export function currentMember({ epochs }: IntegrityContext): EpochMember | null {
  const manager = epochs();
  return manager.isMember && manager.ended === null ? manager.member : null;
}

/** Returns the checkpoints in which the current epoch keeps its state; null if it uses none. */
export function currentCheckpoints(context: IntegrityContext): Checkpointed | null {
  const usesThem = currentMember(context)?.snapshots instanceof CheckpointSnapshots;
  return usesThem ? context.epochs().state.checkpointed : null;
}

/** Whether the state in memory is neither waiting for a checkpoint nor about to be loaded again. */
export function isStateLoaded(context: IntegrityContext): boolean {
  const { state } = context.epochs();
  return currentMember(context)?.state.isLoading === false && !state.needsReload && !state.isEntering;
}

/** Resolves to true after a delay, or to false as soon as the signal is aborted. It does not keep the process alive. */
export function pause(ms: number, signal: AbortSignal): Promise<boolean> {
  return new Promise((resolve) => {
    const done = (): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', done);
      resolve(!signal.aborted);
    };
    const timer = setTimeout(done, ms).unref();
    if (signal.aborted) done();
    else signal.addEventListener('abort', done);
  });
}
