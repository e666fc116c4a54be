/** @file Names the steps of the nodes, so that an event can happen between any two effects. */
import type { World } from '../world/world.ts';

const OF_CHANGE = /epoch|log|cluster file|vote|exclusion|root/;
const CHANGE_MESSAGES = ['prepare', 'ready', 'at', 'vouch'];

/**
 * Calls `onStep` with the names of each step from now on, until it returns true. A name is a kind of step and its
 * ordinal. `change #3` and `flush #3` count the steps of all hosts. The others, such as `before a flush (epoch 2) #3`,
 * count those of `host`.
 */
export function watchSteps(world: World, host: string | undefined, onStep: (name: string) => boolean): () => void {
  const counts = new Map<string, number>();
  const stop = (): void => void (world.onBoundary = () => {});
  world.onBoundary = (actor, what, about) => {
    const [verb] = what.split(' ');
    const deed = verb === 'tells' || verb === 'sends' ? `before it ${verb}` : what;
    const kinds = [
      ...(OF_CHANGE.test(what) || CHANGE_MESSAGES.includes(about ?? '') ? ['change'] : []),
      ...(what === 'after a flush' ? ['flush'] : []),
      ...(actor === host ? [about === undefined ? deed : `${deed} (${about})`] : []),
    ];
    for (const kind of kinds) {
      counts.set(kind, (counts.get(kind) ?? 0) + 1);
      if (onStep(`${kind} #${counts.get(kind)}`)) return stop();
    }
  };
  return stop;
}
