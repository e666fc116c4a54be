import type { NodeId } from '@hypersync/interface';

/** Each member's view of the cluster. Members are numbered, and a name is an index into `names`. */
export interface MemberViews {
  /** The member list that every member is configured with. */
  readonly names: readonly NodeId[];
  nameOf(member: number): number;
  /** The member that `name` refers to in this member's view. */
  memberOf(member: number, name: number): number;
}

function namesOf(count: number): NodeId[] {
  return Array.from({ length: count }, (_, i) => `n${String(i).padStart(5, '0')}`);
}

/** A full view: every member knows every other. */
export function fullViews(size: number): MemberViews {
  return { names: namesOf(size), nameOf: (member) => member, memberOf: (_member, name) => name };
}

/**
 * A random, symmetric partial view in which each member knows `names` - 1 others. Full views for 10,000 members would
 * take 40 GB. Each name is shared by `size / names` members. For each pair of names, a random one-to-one matching
 * decides who is connected, so that replies reach the sender.
 */
export function partialViews(size: number, names: number, draw: (low: number, high: number) => number): MemberViews {
  const namesakes = size / names;
  const memberOf = new Int32Array(size * names);
  for (let one = 0; one < names; one++)
    for (let other = one + 1; other < names; other++) {
      const others = Array.from({ length: namesakes }, (_, i) => i);
      for (let i = namesakes - 1; i > 0; i--) {
        const k = draw(0, i);
        [others[i], others[k]] = [others[k]!, others[i]!];
      }
      for (const [i, k] of others.entries()) {
        const [a, b] = [i * names + one, k * names + other];
        memberOf[a * names + other] = b;
        memberOf[b * names + one] = a;
      }
    }
  return {
    names: namesOf(names),
    nameOf: (member) => member % names,
    memberOf: (member, name) => memberOf[member * names + name]!,
  };
}
