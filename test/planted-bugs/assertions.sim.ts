import { describe, expect, it } from 'vitest';
import { mechanismsWithBugs, plantedBugs } from './catalogue.ts';
import { work } from './evaluate.ts';

/** For each mechanism, a planted bug and the asserted rule that it breaks. */
const CASES: Readonly<Record<string, readonly [bug: string, rule: string]>> = {
  crdt: ['delta-without-its-interval', 'a delta is joined after its causes'],
  'geometric-consensus': ['reports-before-a-quorum', 'most reported values are from correct members'],
  gossip: ['prunes-unstable-rumour', 'a rumour is kept until it is stable or evicted'],
  hotstuff: ['old-qc-lowers-round', 'the round never falls'],
  'merkle-tree': ['gap-in-an-authors-rows', 'writes are applied once and without gaps'],
  paxos: ['promises-lower-ballot', 'a promise never falls'],
  pbft: ['older-checkpoint-becomes-stable', 'the low watermark never falls'],
  'proof-of-stake': ['two-proposals-for-a-slot', 'a validator proposes in increasing slots'],
  quorum: ['older-overwrites-newer', 'the tag of a register never falls'],
  raft: ['losing-candidate-reverts-term', 'the term never falls'],
  'riemannian-barycenter': ['decides-unsupported-parity-bit', 'a decided bit was estimated by a quorum'],
  'simple-bft': ['finalize-after-skip', 'a replica votes once to finalize or skip a height'],
  tendermint: ['decide-on-prevotes', 'only precommits decide a block'],
  'vector-clock': ['causes-of-others-not-checked', 'an event is delivered after its causes'],
};

/** Returns the first violation that the mechanism's bug causes. */
async function violationOf(mechanism: string, keepsAssertions: boolean): Promise<string | undefined> {
  const bug = plantedBugs(mechanism).find(({ id }) => id === CASES[mechanism]?.[0]);
  if (bug === undefined) throw new Error(`No planted bug is chosen for mechanism "${mechanism}".`);
  const limits = { seeds: 50, cpuSeconds: Number.MAX_SAFE_INTEGER };
  const [finding] = await work({ mechanism, bug, searches: [{ run: bug.run, limits }], keepsAssertions });
  return finding?.caught?.message;
}

describe('the production assertions', () => {
  it.each(mechanismsWithBugs())('catch a bug that is planted in %s', async (mechanism) => {
    expect(await violationOf(mechanism, true)).toContain(`The invariant "${CASES[mechanism]![1]}" does not hold`);
  });

  it("leave a bug to the simulator's checks when they are disabled", async () => {
    const violation = await violationOf('vector-clock', false);
    expect(violation).toBeDefined();
    expect(violation).not.toContain('The invariant');
  });
});
