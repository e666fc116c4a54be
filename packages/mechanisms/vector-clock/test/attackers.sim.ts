import { describe, expect, it } from 'vitest';
import { toHex } from '@hypersync/base';
import {
  type AttackerName,
  ATTACKERS,
  type Invariant,
  runSimulation,
  simulate,
  VIOLATION_KINDS,
} from '@hypersync/testkit/consensus';
import { IS_LONG } from '../../../../test/strict.ts';
import { statementOf, type CausalEvent } from '../src/event.ts';
import plugin from '../src/index.ts';
import { VectorClock } from '../src/vector-clock.ts';

const config = { authentication: 'signatures' };

/** These attackers write values that the test oracle does not know, and may equivocate. */
const WRITERS: readonly string[] = ['equivocating', 'double-voting', 'impersonating'];

/** Every event that a correct member holds under a correct author's dot was created by that author. */
const authorsMadeTheirEvents: Invariant = {
  name: 'events are those of their authors',
  start() {
    const made = new Map<string, string>();
    return (nodes, { id, mechanism }) => {
      if (!(mechanism instanceof VectorClock)) return null;
      const { delivered, stable, find } = bound(mechanism.events);
      for (const [author, most] of delivered.entries()) {
        const name = `n${author + 1}`;
        if (!nodes.some((node) => node.id === name)) continue;
        for (let counter = stable[author]! + 1; counter <= most; counter++) {
          const text = toHex(statementOf(find(author, counter)!));
          const dot = `${name}:${counter}`;
          if (id === name) made.set(dot, text);
          else if (made.get(dot) !== text) return `${id} has an event at ${dot} that ${name} never made`;
        }
      }
      return null;
    };
  },
};

function bound(events: VectorClock['events']) {
  const find = (author: number, counter: number): CausalEvent | null => events.find(author, counter);
  return { delivered: events.delivered, stable: events.stable, find };
}

describe('with signature authentication', () => {
  it('all guarantees hold through crashes and losses until the epoch ends', () => {
    for (const seed of IS_LONG ? [1, 2, 3, 4, 5, 6] : [1, 2]) {
      const faults = seed % 2 === 0 ? 'swarm' : { 'power-cut': 6, 'slow-disk': 4, loss: 0.1 };
      const report = simulate({ plugin, nodes: 4, seed, config, seal: true, faults, duration: 2_000_000 });
      expect(report.acknowledged).toBeGreaterThan(10);
    }
  });

  it.each(Object.keys(ATTACKERS) as AttackerName[])('a member that is %s cannot forge events of others', (name) => {
    for (const seed of IS_LONG ? [1, 2] : [1]) {
      const run = { plugin, nodes: 5, seed, config, attackers: [ATTACKERS[name]], duration: 1_000_000 };
      const ignore = WRITERS.includes(name) ? VIOLATION_KINDS.filter((kind) => kind !== 'invariant') : [];
      const report = runSimulation({ ...run, invariants: [authorsMadeTheirEvents], ignore });
      expect(report.violation).toBeNull();
      expect(report.acknowledged).toBeGreaterThan(10);
    }
  });
});
