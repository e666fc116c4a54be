import { errorFrom } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { decodeBeginning, type Beginning } from '../epoch/epoch.ts';
import type { NodeEvent } from '../epoch/node-event.ts';
import type { NodeParts } from './deps.ts';
import type { Rehearsal } from './preload.ts';

/**
 * The beginning of an epoch as a peer tells it, once this node could work with it: what is durable is gone into after every restart. Null
 * for anything else, which is told to `emit`.
 */
export async function offeredBeginning(
  from: NodeId,
  bytes: Uint8Array,
  { self, plugin, admit }: Pick<NodeParts, 'self' | 'plugin' | 'admit'>,
  rehearsal: Pick<Rehearsal, 'check'>,
  emit: (event: NodeEvent) => void,
): Promise<Beginning | null> {
  let beginning: Beginning;
  try {
    beginning = decodeBeginning(bytes, `What ${from} sent`);
  } catch {
    const report = { culprit: from, kind: 'no-beginning', provable: false, proof: new Uint8Array() };
    emit({ type: 'evidence', node: self, report });
    return null;
  }
  const { epoch } = beginning;
  // Nothing runs here of an epoch without this node.
  if (!epoch.members.some(({ id }) => id === self)) return beginning;
  try {
    admit(epoch, null);
    await rehearsal.check(plugin(epoch.mechanism), epoch);
    return beginning;
  } catch (thrown) {
    emit({ type: 'node-failed', node: self, error: errorFrom(thrown) });
    return null;
  }
}
