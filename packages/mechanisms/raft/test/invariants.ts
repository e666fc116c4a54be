import { bytesEqual } from '@hypersync/base';
import { neverDecreases, oneLeaderPerTerm, ordered, type Invariant, type NodeView } from '@hypersync/testkit/consensus';
import { Raft } from '../src/raft.ts';

function raftOf(node: NodeView): Raft | null {
  return node.mechanism instanceof Raft ? node.mechanism : null;
}

function detail(node: NodeView, key: string): number {
  const value = node.status?.detail[key];
  return typeof value === 'number' ? value : 0;
}

/** Figure 3: two logs that have the same term at an index are equal up to it. */
function logMatching(depth = 12): Invariant {
  return {
    name: 'log matching',
    start() {
      const last = new Map<string, string>();
      return (nodes, changed) => {
        const mine = raftOf(changed);
        if (mine === null) return null;
        const shape = `${changed.incarnation}/${detail(changed, 'lastIndex')}/${detail(changed, 'lastTerm')}`;
        if (last.get(changed.id) === shape) return null;
        last.set(changed.id, shape);
        for (const other of nodes) {
          const theirs = raftOf(other);
          if (theirs === null || other.id === changed.id) continue;
          const common = Math.min(detail(changed, 'lastIndex'), detail(other, 'lastIndex'));
          const problem = compareLogs(mine, theirs, common, depth);
          if (problem !== null) return `${changed.id} and ${other.id}: ${problem}`;
        }
        return null;
      };
    },
  };
}

function compareLogs(a: Raft, b: Raft, from: number, depth: number): string | null {
  let index = from;
  while (index > 0 && a.termAt(index) !== b.termAt(index)) index--;
  for (let i = index; i > Math.max(0, index - depth); i--) {
    const [x, y] = [a.termAt(i), b.termAt(i)];
    if (x === undefined || y === undefined) return null;
    if (x !== y) return `the same term at ${index}, but terms ${x} and ${y} at ${i}`;
    const [v, w] = [a.valueAt(i), b.valueAt(i)];
    if (v !== undefined && w !== undefined && !bytesEqual(v, w)) return `different values at ${i} in term ${x}`;
  }
  return null;
}

/**
 * Figure 3: what was committed is in the log of every later leader; and no index is ever committed twice differently.
 */
function leaderCompleteness(): Invariant {
  return {
    name: 'leader completeness',
    start() {
      /**
       * Per index the term of its entry, and the term in which it was committed: only later leaders than that must have
       * it.
       */
      const committed = new Map<number, { readonly term: number; readonly within: number }>();
      const reached = new Map<string, number>();
      const leaders = new Set<string>();
      return (_nodes, changed) => {
        const raft = raftOf(changed);
        if (raft === null || changed.status === null) return null;
        const [base, commit] = [detail(changed, 'baseIndex'), detail(changed, 'commit')];
        const place = `${changed.id}/${changed.incarnation}`;
        for (let i = Math.max(base, reached.get(place) ?? 0) + 1; i <= commit; i++) {
          const term = raft.termAt(i);
          const known = committed.get(i);
          if (known !== undefined && known.term !== term)
            return `${changed.id} committed term ${term} at ${i}, others ${known.term}`;
          if (term !== undefined && known === undefined) committed.set(i, { term, within: changed.status.term });
        }
        reached.set(place, commit);
        const reign = `${place}/${changed.status.term}`;
        if (changed.status.role !== 'leader' || leaders.has(reign)) return null;
        leaders.add(reign);
        for (const [i, { term, within }] of committed)
          if (i > base && within < changed.status.term && raft.termAt(i) !== term)
            return `${changed.id} leads term ${changed.status.term} without the entry committed at ${i} in term ${term}`;
        return null;
      };
    },
  };
}

/** A node votes for one candidate in a term. */
function oneVotePerTerm(): Invariant {
  return {
    name: 'one vote per term',
    start() {
      const votes = new Map<string, string>();
      return (_nodes, { id, incarnation, status }) => {
        const vote = String(status?.detail['votedFor'] ?? '');
        if (status === null || vote === '') return null;
        const ballot = `${id}/${incarnation}/${status.term}`;
        const before = votes.get(ballot) ?? vote;
        votes.set(ballot, vote);
        return before === vote ? null : `${id} voted for ${before} and for ${vote} in term ${status.term}`;
      };
    },
  };
}

/** A leader commits what a majority holds; while the members change, a majority of both sides. */
function committedOnQuorum(): Invariant {
  return {
    name: 'committed on a quorum',
    start() {
      /** As last seen: who is down keeps what it has acknowledged. */
      const logs = new Map<string, Raft>();
      /** The members by which a leader counts in its next step: it changes them only after it has committed. */
      const counting = new Map<string, readonly (readonly string[])[]>();
      const reached = new Map<string, number>();
      return (_nodes, changed) => {
        const raft = raftOf(changed);
        if (raft === null || changed.status === null) return null;
        const { role, term } = changed.status;
        const [commit, known, sides] = [detail(changed, 'commit'), reached.get(changed.id), counting.get(changed.id)];
        logs.set(changed.id, raft);
        reached.set(changed.id, commit);
        counting.set(changed.id, sidesOf(changed));
        if (role !== 'leader' || known === undefined || commit <= known || raft.termAt(commit) !== term) return null;
        const few = sides?.find(
          (side) => 2 * side.filter((id) => holds(logs.get(id), commit, term)).length <= side.length,
        );
        return few === undefined ? null : `${changed.id} committed ${commit}, which too few of ${few.join(', ')} hold`;
      };
    },
  };
}

function sidesOf({ status }: NodeView): readonly (readonly string[])[] {
  const sides = [status?.detail['voters'], status?.detail['outgoing']].map((names) => String(names).split(' '));
  return sides.filter(([first]) => first !== '');
}

function holds(raft: Raft | undefined, index: number, term: number): boolean {
  if (raft === undefined) return false;
  return raft.termAt(index) === term || Number(raft.status().detail['baseIndex']) > index;
}

/** Leases are disjoint: a node that may serve a lease read knows every committed entry. */
export function leasesAreDisjoint(): Invariant {
  return {
    name: 'leases are disjoint',
    start() {
      let highest = 0;
      return (_nodes, changed) => {
        const commit = detail(changed, 'commit');
        highest = Math.max(highest, commit);
        if (commit === highest || raftOf(changed)?.holdsLease() !== true) return null;
        return `${changed.id} would read as of ${commit} under its lease, and ${highest} is committed`;
      };
    },
  };
}

/** Several rules as one: what breaks one of them breaks the next sooner or later. */
function together(name: string, rules: readonly Invariant[]): Invariant {
  return {
    name,
    start(config) {
      const checks = rules.map((rule) => ({ name: rule.name, check: rule.start(config) }));
      return (nodes, changed) => {
        for (const { name, check } of checks) {
          const problem = check(nodes, changed);
          if (problem !== null) return `${name}: ${problem}`;
        }
        return null;
      };
    },
  };
}

/** Figure 2: what a server keeps, and when a leader commits. */
export function figureTwo(): Invariant {
  const grow = ['term', 'commit', 'delivered'].map((what) => neverDecreases(what));
  const order = ordered('baseIndex', 'snapshotIndex', 'delivered', 'commit', 'lastIndex');
  return together('figure 2', [...grow, order, oneVotePerTerm(), committedOnQuorum()]);
}

/** Figure 3: election safety, log matching, leader completeness. */
export function figureThree(): Invariant {
  return together('figure 3', [oneLeaderPerTerm('leader'), logMatching(), leaderCompleteness()]);
}
