import type { NodeStore } from '@hypersync/host';
import type { KeyRange } from '@hypersync/kv-model';
import { pollWithin } from '@hypersync/network/server';
import type { CallMemory } from '../memory/call-memory.ts';

/**
 * Checks that a watch can report the values that its first revision replaced. A compaction to that revision may have
 * reclaimed them. The stream would then open and fail, and an EventSource would repeat that for ever.
 * @throws HS-2401 if one of them is gone.
 */
export async function requirePrevious(
  store: NodeStore,
  start: KeyRange & { readonly revision: number },
  memory: CallMemory,
): Promise<void> {
  if (start.revision > (store.status?.compactRevision ?? 0)) return;
  const trial = store.watch({ ...start, previous: true });
  try {
    while (!trial.isSynced && (await trial.ready())) {
      const batch = await pollWithin(memory.room, trial);
      memory.sending(0);
      if (batch !== null && batch.revision >= start.revision) return;
    }
  } finally {
    await trial.return?.();
  }
}
