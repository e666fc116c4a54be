import { joinVectors } from '@hypersync/consensus-kit';
import type { Invariant, NodeView } from '@hypersync/testkit/consensus';
import { readConfig } from '../src/config.ts';
import { VectorClock } from '../src/vector-clock.ts';

const clockOf = (node: NodeView): VectorClock | null => (node.mechanism instanceof VectorClock ? node.mechanism : null);

/**
 * Causal stability: every member has really had each event that a node considers stable. Events lost in a crash do not
 * count, because they are acknowledged only once durable.
 */
export function nothingIsPrunedBeforeStable(): Invariant {
  return {
    name: 'nothing is pruned before it is stable',
    start() {
      const had = new Map<string, readonly number[]>();
      return (nodes, changed) => {
        const clock = clockOf(changed);
        if (clock === null) return null;
        const { delivered, stable } = clock.events;
        const before = had.get(changed.id);
        had.set(changed.id, before === undefined ? delivered : joinVectors(before, delivered));
        for (const [author, counter] of stable.entries()) {
          const lacking = nodes.find(({ id }) => (had.get(id)?.[author] ?? 0) < counter);
          if (lacking !== undefined)
            return `${changed.id} takes ${nodes[author]!.id}:${counter} to be everywhere, and ${lacking.id} has never had it`;
        }
        return null;
      };
    },
  };
}

/** Memory: no more events are held back for their causes than the configuration says. */
export function bufferIsBounded(): Invariant {
  return {
    name: 'the causal buffer is bounded',
    start(config) {
      const { maxPendingEvents } = readConfig(config);
      return (_nodes, changed) => {
        const pending = Number(changed.status?.detail['pending'] ?? 0);
        return pending > maxPendingEvents ? `${changed.id} holds back ${pending} events` : null;
      };
    },
  };
}
