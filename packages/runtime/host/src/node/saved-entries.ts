import { codes, HyperSyncError } from '@hypersync/base';
import type { SavedState } from '@hypersync/state';
import { requireExportable } from '../runner/state-export.ts';
import { exportsState } from '../plugins/requests.ts';
import type { CallOptions } from '../requests/calls.ts';
import type { StoreHost } from './store-host.ts';

/** Implements `Node.entries`. */
export async function savedEntriesOf(node: StoreHost, options: CallOptions): Promise<SavedState> {
  if (exportsState(node.member.deps.plugin)) return node.mechanism.save(options);
  const mechanism = node.member.descriptor.id;
  requireExportable(node.member);
  if (node.member.kind.waitsFor === 'nobody') return { mechanism, ...(await node.member.exportState()) };
  await node.readBarrier(options);
  return appliedEntriesOf(node);
}

/** Returns the entries of the state machine as this node has applied them. */
export function appliedEntriesOf(node: StoreHost): SavedState {
  const { descriptor, kind, genesis, state } = node.member;
  const entries = kind.hasLog ? state.machine.entries?.() : undefined;
  if (entries === undefined)
    throw new HyperSyncError(
      codes.unsupportedOperation,
      `A key-value snapshot is not available with mechanism "${descriptor.id}" and this state machine.`,
      {
        hint: kind.hasLog
          ? "Query the application's state machine with read(), or give it a method entries()."
          : 'Migrate to a total-order mechanism first.',
      },
    );
  const position = { class: 'total-order', epoch: genesis.epoch.number, index: state.applied } as const;
  return { mechanism: descriptor.id, position, entries };
}
