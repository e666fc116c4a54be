import { codes, errorFrom } from '@hypersync/base';
import { isActive, type Engine } from './engine.ts';
import { checkFence } from './fence.ts';
import type { Owner } from './labels.ts';
import { recordStop } from './stop-records.ts';

/**
 * Stops a container for a leadership that has ended, and returns whether it did.
 * @param confirm Throws HS-2544 if the same agent leads again.
 * @throws HS-2544 if a newer leader has claimed the engine. The container then keeps running.
 */
export async function drainContainer(
  engine: Engine,
  owner: Owner,
  id: string,
  { stopSeconds, confirm }: { readonly stopSeconds: number; readonly confirm: () => void },
): Promise<boolean> {
  const container = await engine.inspect(id);
  if (container === null || !isActive(container)) return false;
  const fenced = engine.guardedBy({ prepare: () => checkFence(engine, owner), confirm });
  const record = await recordStop(fenced, owner, container, stopSeconds);
  try {
    await fenced.stop(id, stopSeconds);
    return true;
  } catch (thrown) {
    // The stop was not sent, so the new leader need not wait for it.
    if (errorFrom(thrown).code === codes.staleFencingToken) await engine.removeVolume(record);
    throw thrown;
  }
}
