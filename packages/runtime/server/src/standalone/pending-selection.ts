import { addAbortListener } from 'node:events';
import type { Selection } from '@hypersync/api';
import { codes, HyperSyncError } from '@hypersync/base';
import type { Host } from '@hypersync/host';
import type { NodeConfiguration } from '@hypersync/settings';
import { checkMechanism } from '../configuration/check-mechanism.ts';
import { writeSelection } from '../configuration/selection.ts';

/** The mechanism that an operator has yet to select through the REST API. */
export interface PendingSelection {
  /** Checks and stores a selection. Only the first valid one is accepted. */
  readonly select: (selection: Selection) => Promise<void>;
  /** Waits for the selection. Returns null if `signal` aborts first. */
  wait(signal: AbortSignal): Promise<Selection | null>;
}

/** Creates the pending selection of a node whose configuration names no mechanism. */
export function pendingSelection(host: Host, configuration: NodeConfiguration, dataDir: string): PendingSelection {
  const { promise, resolve } = Promise.withResolvers<Selection | null>();
  let isMade = false;
  return {
    async select(selection) {
      await checkMechanism(host, configuration, dataDir, selection);
      if (isMade)
        throw new HyperSyncError(codes.nodeNotReady, 'The node is already starting with an earlier selection.');
      writeSelection(dataDir, selection);
      isMade = true;
      resolve(selection);
    },
    async wait(signal) {
      using _ = addAbortListener(signal, () => resolve(null));
      return await promise;
    },
  };
}
