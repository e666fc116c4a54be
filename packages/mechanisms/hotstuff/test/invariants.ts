import type { Invariant } from '@hypersync/testkit/consensus';
import { hashKey } from '@hypersync/consensus-kit';
import { Replica } from '../src/replica.ts';

/**
 * The safety lemmas of Jolteon and HotStuff, checked across all honest members. At most one block is certified per
 * round. A committed block starts a chain of `chainLength` certified blocks in consecutive rounds, and it is an
 * ancestor of every QC of a later round.
 */
export function certifiedHistory(): Invariant {
  return {
    name: 'one certified history',
    start() {
      const certified = new Map<number, string>();
      const parents = new Map<string, Link>();
      const tips = new Map<string, string>();
      let top: Link & { readonly key: string } = { round: 0, parent: '', key: '' };
      return (_nodes, { id, mechanism, status }) => {
        if (!(mechanism instanceof Replica)) return null;
        const seen = mechanism.observe();
        const { round, key } = seen.highQc;
        const known = certified.get(round);
        if (known !== undefined && known !== key) return `${id} has a second QC for round ${round}`;
        certified.set(round, key);
        for (const { block } of seen.blocks) parents.set(block.key, { round: block.round, parent: block.qc.key });
        const { committedRound, committedId, chainLength } = status?.detail ?? {};
        const tip = { round: Number(committedRound), key: String(committedId), parent: '' };
        if (tip.round > top.round) top = tip;
        if (round > top.round && leadsAside(key, top, parents)) {
          return `${id} has a QC of round ${round} beside the committed block of round ${top.round}`;
        }
        if (tips.get(id) === tip.key || seen.commitment === null) return null;
        tips.set(id, tip.key);
        const chain = Array.from({ length: Number(chainLength) }, (_, i) => tip.round + i);
        if (chain.every((wanted, i) => seen.commitment![i] === wanted)) return null;
        return `${id} committed round ${tip.round} by certified blocks of rounds ${seen.commitment.join(', ')}`;
      };
    },
  };
}

interface Link {
  readonly round: number;
  readonly parent: string;
}

/** Does the way down from this block miss `top`? False while blocks on it are unknown. */
function leadsAside(
  key: string,
  top: { readonly round: number; readonly key: string },
  parents: ReadonlyMap<string, Link>,
): boolean {
  let at = key;
  for (let block = parents.get(at); block !== undefined && block.round > top.round; block = parents.get(at)) {
    at = block.parent;
  }
  return at !== top.key && parents.has(at);
}

/**
 * Across restarts, no honest member votes for two blocks in one round, each vote is in a higher round than all its
 * earlier votes and timeouts, and it forgets none that it may have sent.
 */
export function votesStrictlyIncrease(): Invariant {
  return {
    name: 'votes strictly increase',
    start() {
      const cast = new Map<string, string>();
      const looked = new WeakSet<object>();
      const highest = new Map<string, number>();
      const records = new Map<string, { incarnation: number; voted: number; passed: number; timedOutRound: number }>();
      /** The last round for which peers have received each member's timeout. */
      const told = new Map<string, number>();
      return (_nodes, { id, incarnation, mechanism }) => {
        if (!(mechanism instanceof Replica) || !mechanism.isStarted) return null;
        const { votes, safety, timedOutRound, timeouts } = mechanism.observe();
        for (const { signer, round } of timeouts) told.set(signer, Math.max(round, told.get(signer) ?? 0));
        for (const signed of votes) {
          if (looked.has(signed)) continue;
          looked.add(signed);
          const { round } = signed.vote;
          const key = hashKey(signed.vote.id);
          const known = cast.get(`${id}/${round}`);
          if (known !== undefined && known !== key) return `${id} voted for two blocks in round ${round}`;
          cast.set(`${id}/${round}`, key);
          highest.set(id, Math.max(round, highest.get(id) ?? 0));
        }
        const now = { incarnation, voted: safety.lastVote?.round ?? 0, passed: safety.lastVotedRound, timedOutRound };
        const before = records.get(id);
        records.set(id, now);
        if (now.passed < (highest.get(id) ?? 0)) return `${id} forgot that it had voted in round ${highest.get(id)}`;
        if (before?.incarnation !== incarnation || now.voted === before.voted) return null;
        const passed = Math.max(before.passed, before.timedOutRound, told.get(id) ?? 0);
        return now.voted > passed ? null : `${id} voted in round ${now.voted}, past ${passed}`;
      };
    },
  };
}

/**
 * Three-chain: a member's lock equals the one in its votes. With a higher lock it would reject correct leaders. With a
 * lower one it would follow faulty leaders and be convicted by its own votes.
 */
export function lockedAsSigned(): Invariant {
  return {
    name: 'locked as signed',
    start() {
      /** Since the last start: a crash takes votes along that had not left. */
      const signed = new WeakMap<Replica, number>();
      return (_nodes, { id, mechanism, status }) => {
        if (!(mechanism instanceof Replica) || !mechanism.isStarted || status?.detail['chainLength'] !== 3) return null;
        const { lastVote, preferredRound } = mechanism.observe().safety;
        const locked = Math.max(signed.get(mechanism) ?? preferredRound, lastVote?.lockRound ?? 0);
        signed.set(mechanism, locked);
        return preferredRound === locked ? null : `${id} is locked on round ${preferredRound}, its votes say ${locked}`;
      };
    },
  };
}
