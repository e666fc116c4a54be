/** @file How the members ask for a new epoch by themselves, without an operator. */
import { backoffDelay, type Backoff } from '@hypersync/base/backoff';
import { canAuthorize, faultModelOf } from '../epoch/fault-model.ts';
import type { Node } from '../node/node.ts';

/**
 * Calls `attempt` again and again until the result is disposed of. The interval grows while it resolves to false.
 *
 * Byzantine members must ask at about the same time. Multiples of the interval on the wall clock coincide, however
 * often each member has failed.
 */
export function repeatInStep(backoff: Backoff, attempt: () => Promise<boolean>): Disposable {
  let timer: NodeJS.Timeout | null = null;
  const schedule = (failures: number): void => {
    const intervalMs = backoffDelay(backoff, failures);
    timer = setTimeout(() => void run(failures), intervalMs - (Date.now() % intervalMs)).unref();
  };
  const run = async (failures: number): Promise<void> => {
    const hasFailed = !(await attempt());
    if (timer !== null) schedule(hasFailed ? failures + 1 : 0);
  };
  schedule(0);
  return {
    [Symbol.dispose]: () => {
      clearTimeout(timer ?? undefined);
      timer = null;
    },
  };
}

/**
 * Whether this node should ask for the new epoch. Normally only the first member asks. If one member's request is not
 * enough, all members ask. An operator's change takes precedence, as far as it can be distinguished from the other
 * members' requests.
 */
export function isAsker({ id, epoch, descriptor, migration }: Node): boolean {
  const first = epoch.members[0]!.id;
  if (canAuthorize(faultModelOf(descriptor, epoch), [first])) return id === first && migration.phase === 'idle';
  return migration.phase !== 'sealing' && !migration.isCoordinating && migration.joining.length === 0;
}
