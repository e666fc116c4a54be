import { setImmediate } from 'node:timers/promises';
import type { HyperSyncError } from '@hypersync/base';
import { AbiWriter, type MechanismPlugin } from '@hypersync/interface';
import type { Realm } from '@hypersync/sandbox';
import type { AdmittedPlugin } from '../src/plugins/admission.ts';
import { OPERATIONS } from '../../sandbox/src/abi.ts';
import { Dispatcher } from '../../sandbox/src/prelude/dispatcher.ts';

/**
 * Runs a plugin on this thread, without a warm-up. A worker would take longer to start than the rest of the node, and
 * would compile the plugin again.
 */
export async function openUnsandboxedRealm({ module }: AdmittedPlugin): Promise<Realm> {
  const loaded: unknown = await import(`data:text/javascript;base64,${Buffer.from(module).toString('base64')}`);
  const dispatcher = new Dispatcher((loaded as { default: MechanismPlugin }).default);
  const writer = new AbiWriter(64 * 1024 * 1024);
  let ended: HyperSyncError | null = null;
  const throwIfEnded = (): void => {
    if (ended !== null) throw ended;
  };
  return {
    async call(operation, request) {
      throwIfEnded();
      writer.reset();
      if (operation !== 'rehearse') dispatcher.dispatch(OPERATIONS[operation], request)(writer);
      const reply = writer.written().slice();
      await setImmediate();
      throwIfEnded();
      return reply;
    },
    release: async (reason) => void (ended ??= reason),
  };
}
