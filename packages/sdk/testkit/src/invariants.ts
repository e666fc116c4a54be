import { assertOptions, type OptionRules } from '@hypersync/base/options';
import { decodeProvenFaults } from '@hypersync/governance';
import type { Invariant, NodeView } from './simulator/options.ts';

/** Returns an invariant that at most one node has `role` in any term, like Raft's election safety. */
export function oneLeaderPerTerm(role: string): Invariant {
  return {
    name: `one ${role} per term`,
    start() {
      const holders = new Map<number, string>();
      return (_nodes, changed) => {
        if (changed.status?.role !== role) return null;
        const { term } = changed.status;
        const holder = holders.get(term);
        if (holder !== undefined && holder !== changed.id)
          return `Nodes "${holder}" and "${changed.id}" are both ${role} in term ${term}.`;
        holders.set(term, changed.id);
        return null;
      };
    },
  };
}

/**
 * Returns an invariant that a number in a node's status never decreases while the node runs. With `acrossRestarts`, it
 * must not decrease across a crash either.
 * @param what `term`, or a key of `status.detail`.
 */
export function neverDecreases(what: string, options: { acrossRestarts?: boolean } = {}): Invariant {
  assertOptions('neverDecreases', options, { acrossRestarts: 'boolean?' } satisfies OptionRules<typeof options>);
  return {
    name: `${what} never decreases`,
    start() {
      const last = new Map<string, { value: number; incarnation: number }>();
      return (_nodes, changed) => {
        const value = numberOf(changed, what);
        if (value === null) return null;
        const before = last.get(changed.id);
        last.set(changed.id, { value, incarnation: changed.incarnation });
        const comparable =
          before !== undefined && (options.acrossRestarts === true || before.incarnation === changed.incarnation);
        return comparable && value < before.value
          ? `On node "${changed.id}", ${what} decreased from ${before.value} to ${value}.`
          : null;
      };
    },
  };
}

/** Returns an invariant that the named status numbers are in non-decreasing order on every node. */
export function ordered(...names: readonly string[]): Invariant {
  return {
    name: names.join(' <= '),
    start: () => (_nodes, changed) => {
      for (let i = 1; i < names.length; i++) {
        const [low, high] = [numberOf(changed, names[i - 1]!), numberOf(changed, names[i]!)];
        if (low !== null && high !== null && low > high)
          return `On node "${changed.id}", ${names[i - 1]} is ${low} but ${names[i]} is ${high}.`;
      }
      return null;
    },
  };
}

/**
 * Returns an invariant that all honest nodes seal the epoch with the same list of members proven faulty, and that the
 * list contains no honest node.
 */
export function convictionsAgree(): Invariant {
  return {
    name: 'convictions are equal, and of nobody honest',
    start() {
      let first: { readonly id: string; readonly names: string } | null = null;
      return (nodes, { id, sealed }) => {
        if (sealed === null) return null;
        const convicted = decodeProvenFaults(sealed.state)?.map(({ member }) => member);
        if (convicted === undefined)
          return `Node "${id}" sealed the epoch with a list of faulty members that cannot be decoded.`;
        const victim = nodes.find((node) => convicted.includes(node.id));
        if (victim !== undefined) return `Node "${id}" lists the honest node "${victim.id}" as proven faulty.`;
        const names = convicted.join(' ');
        first ??= { id, names };
        return first.names === names
          ? null
          : `Node "${id}" lists [${names}] as proven faulty, but node "${first.id}" lists [${first.names}].`;
      };
    },
  };
}

function numberOf(node: NodeView, what: string): number | null {
  if (node.status === null) return null;
  const value = what === 'term' ? node.status.term : node.status.detail[what];
  return typeof value === 'number' ? value : null;
}
