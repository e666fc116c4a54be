import { beforeAll, describe, expect, it } from 'vitest';
import { mechanismsWithBugs, plantedBugs } from './catalogue.ts';
import { work } from './evaluate.ts';
import type { Finding } from './search.ts';
import type { Job } from './worker.ts';

/** For each mechanism, a planted bug in its own package and the asserted rule that it breaks. */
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

/** Returns the search for the first violation that the mechanism's bug causes. */
function jobFor(mechanism: string, keepsAssertions: boolean): Job {
  const bug = plantedBugs(mechanism).find(({ id }) => id === CASES[mechanism]?.[0]);
  if (bug === undefined) throw new Error(`No planted bug is chosen for mechanism "${mechanism}".`);
  const limits = { seeds: 50, cpuSeconds: Number.MAX_SAFE_INTEGER };
  return { mechanism, bug, searches: [{ run: bug.run, limits }], keepsAssertions };
}

describe('the production assertions', () => {
  const mechanisms = mechanismsWithBugs();
  let findings: readonly Finding[];
  beforeAll(async () => void (findings = await work(...mechanisms.map((mechanism) => jobFor(mechanism, true)))));

  it.each(mechanisms)('catch a bug that is planted in %s', (mechanism) => {
    const { caught } = findings[mechanisms.indexOf(mechanism)]!;
    expect(caught?.message).toContain(`The invariant "${CASES[mechanism]![1]}" does not hold`);
  });

  it("leave a bug to the simulator's checks when they are disabled", async () => {
    const [finding] = await work(jobFor('vector-clock', false));
    const violation = finding?.caught?.message;
    expect(violation).toBeDefined();
    expect(violation).not.toContain('The invariant');
  });
});
