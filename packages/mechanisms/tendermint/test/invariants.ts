import type { Invariant, NodeView } from '@hypersync/testkit/consensus';
import { Replica } from '../src/replica.ts';
import { choiceOf, type Vote } from '../src/chain/vote.ts';

function votesOf(node: NodeView): readonly Vote[] {
  return node.mechanism instanceof Replica ? node.mechanism.ownVotes() : [];
}

/**
 * Agreement and no equivocation, across restarts: all nodes decide the same block at a height, and no correct node
 * signs two statements for one step of one round.
 */
export function oneBlockOneVote(): Invariant {
  return {
    name: 'one block per height, one vote per step',
    start() {
      const settled = new Map<string, string>();
      const differs = (place: string, choice: string): string | null => {
        const before = settled.get(place);
        settled.set(place, before ?? choice);
        return before === undefined || before === choice ? null : `${place}: ${before} and ${choice}`;
      };
      return (_nodes, changed) => {
        const { decidedHeight, decidedId } = changed.status?.detail ?? {};
        if (typeof decidedId === 'string') {
          const problem = differs(`height ${decidedHeight}`, decidedId);
          if (problem !== null) return `${changed.id} decided, ${problem}`;
        }
        for (const vote of votesOf(changed)) {
          const problem = differs(`${changed.id}, ${vote.type} ${vote.height}/${vote.round}`, choiceOf(vote));
          if (problem !== null) return problem;
        }
        return null;
      };
    },
  };
}

/** Correct nodes make the same snapshot of an index: else none is ever signed by enough, and no log forgotten. */
export function snapshotsAgree(): Invariant {
  return {
    name: 'snapshots agree',
    start() {
      const made = new Map<number, string>();
      return (_nodes, changed) => {
        if (!(changed.mechanism instanceof Replica)) return null;
        for (const { index, digest } of changed.mechanism.observe().snapshots) {
          const known = made.get(index) ?? digest;
          if (known !== digest) return `${changed.id} has made another snapshot of index ${index} than others`;
          made.set(index, digest);
        }
        return null;
      };
    },
  };
}
