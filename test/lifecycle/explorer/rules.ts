/** @file The safety rules of the lifecycle, each with the edit that removes it and the check that then fails. */
import type { DirectedTest } from '../../planted-bugs/overrides.ts';
import type { Edit } from '../../planted-bugs/plant.ts';
import type { SCENARIOS } from './scenarios.ts';

interface Rule {
  /** The file in packages/runtime/host/src, the text of the rule, and its replacement. */
  readonly edit: readonly [file: string, correct: string, wrong: string];
  /** A scenario of the explorer or a life of the simulator. A rule that neither reaches needs a directed test. */
  readonly check: keyof typeof SCENARIOS | `${string}.life` | DirectedTest;
  readonly failure: RegExp;
}

const FORMER_SELF = /as its former self/;

const directed = (file: string, name: string): Pick<Rule, 'check' | 'failure'> => ({
  check: { file: `packages/runtime/host/test/${file}`, name },
  failure: /Error/,
});

export const RULES: Readonly<Record<string, Rule>> = {
  'a founder asks its peers before it votes': {
    edit: ['lifecycle/switching.ts', "isUnfounded(node, record) ? 'founding' : 'voting'", "'voting'"],
    check: 'lost-host',
    failure: FORMER_SELF,
  },
  'a founder gives way to an objection': {
    edit: ['lifecycle/founding.ts', "if (isCredible(node, objectingPeers)) return 'too-late';", ''],
    check: 'lost-host',
    failure: /never recovers/,
  },
  'a quorum chooses the ID of a cluster': {
    edit: ['lifecycle/founding-vote.ts', 'isQuorum(agreeing.map(([id]) => id))', 'true'],
    check: 'founding',
    failure: /different cluster IDs/,
  },
  'a majority chooses the ID of a cluster whose mechanism needs no quorum': {
    edit: ['lifecycle/knowledge.ts', '2 * ids.length > cluster.members.length', 'true'],
    check: 'crdt-founding',
    failure: /different cluster IDs/,
  },
  'a founder reports only a durable vote': {
    edit: [
      'lifecycle/founding-vote.ts',
      'foundingVoteOf({ saved: { identity } }',
      'foundingVoteOf({ memory: { identity } }',
    ],
    check: 'founding-with-crash',
    failure: /different cluster IDs/,
  },
  'a blank node enters only an epoch that has a place for it': {
    edit: [
      'lifecycle/admission.ts',
      "return acceptsAnyStorageId(node, epoch) ? 'allowed' : 'refused';",
      "return 'allowed';",
    ],
    check: 'lost-disk-and-change',
    failure: FORMER_SELF,
  },
  'a node enters only an epoch that names its present storage ID': {
    edit: ['lifecycle/admission.ts', "return named === storageId ? 'allowed' : 'refused';", "return 'allowed';"],
    check: 'two-losses',
    failure: FORMER_SELF,
  },
  'a cluster file that is ahead of the data directory proves an old copy': {
    edit: ['lifecycle/switching.ts', 'isResumed && exclusion === null && isOldCopy(node, record)', 'false'],
    check: 'old-disk',
    failure: FORMER_SELF,
  },
  'a node accepts a call from a later epoch': {
    edit: ['lifecycle/meeting.ts', 'listedIn > Math.max(1, announcedEpochOf(node))', 'false'],
    ...directed('identity/catching-up.test.ts', 'follows a caller that it has never known'),
  },
  'a founder gives way to a later epoch': {
    edit: ['lifecycle/founding.ts', 'isCredible(node, movedOn)', 'false'],
    check: 'addition-and-lost-host',
    failure: FORMER_SELF,
  },
  'a founder proposes the ID that another may have accepted': {
    edit: ['lifecycle/founding-vote.ts', 'latest?.ending ?? ', ''],
    check: 'founding',
    failure: /different cluster IDs/,
  },
  'a founder proposes only after a quorum has promised': {
    edit: ['lifecycle/founding-vote.ts', '!isQuorum(promisers)', 'false'],
    check: 'founding',
    failure: /different cluster IDs/,
  },
  'a founder writes its cluster file before it votes': {
    edit: ['lifecycle/step.ts', 'if (isSaved(node)) startVoting', 'startVoting'],
    check: 'founding',
    failure: /ahead of its cluster file/,
  },
  'a member writes each epoch to its cluster file before it votes there': {
    edit: ['lifecycle/switching.ts', 'isKnown && !isCopy', 'false'],
    check: 'old-disk',
    failure: /ahead of its cluster file/,
  },
  'a member that has lost votes stops voting': {
    edit: ['lifecycle/rejoining.ts', "kind === 'voting' || ", ''],
    check: 'addition-and-lost-votes',
    failure: FORMER_SELF,
  },
  'a member that has lost votes takes a new storage ID': {
    edit: ['lifecycle/rejoining.ts', ', storageId: toHex(node.randomId())', ''],
    check: 'addition-and-lost-votes',
    failure: /never recovers/,
  },
  'a node does not follow a caller from another cluster': {
    edit: ['lifecycle/knowledge.ts', 'introduction.clusterId !== clusterId', 'false'],
    check: 'other-cluster',
    failure: /different cluster IDs/,
  },
  'the refusal of another cluster removes no member': {
    edit: ['lifecycle/refusals.ts', ' && !isForeignRefusal(node, link)', ''],
    check: 'other-cluster',
    failure: /has stored that it is refused/,
  },
  'only a refusal from a later epoch proves a removal': {
    edit: ['lifecycle/refusals.ts', '> lastEpochOf(node)', '> 0'],
    check: 'laggard-refuses-member-that-is-added-again.life',
    failure: /has stopped as if it had been removed/,
  },
  'a node does not enter an epoch that lacks it': {
    edit: ['lifecycle/switching.ts', '!isMemberOf(epoch, setup.self)', 'false'],
    check: 'removal',
    failure: /never recovers/,
  },
  'a node that missed its removal learns of it from refusals': {
    edit: ['lifecycle/step.ts', 'judgeRefusals(node);', ';'],
    ...directed('identity/rejoining.sim.ts', 'removed while it was down acknowledges no write at its start'),
  },
  'a removal outlasts a restart': {
    edit: ['lifecycle/switching.ts', 'isResumed && stored !== null', 'false'],
    check: 'removal',
    failure: /serves after its removal/,
  },
  'a cluster stops when it meets an older one under its names': {
    edit: ['lifecycle/step.ts', 'else checkForOlderCluster(node);', ''],
    ...directed(
      'identity/founding.sim.ts',
      'a second cluster stops serving for good when a member of the first returns',
    ),
  },
  'a node stops voting when its peers know another data directory of it': {
    edit: ['lifecycle/meeting.ts', '.reportsOurLoss)) withdraw(node)', '.reportsOurLoss)) return'],
    check: 'founder-without-an-id-is-rebuilt.life',
    failure: /did not recover/,
  },
  'the votes of a peer with another record or data directory do not count': {
    edit: ['lifecycle/meeting.ts', 'return mismatch === null && ', 'return '],
    ...directed(
      'identity/catching-up.test.ts',
      'a member ignores a peer with a different epoch record until that is reconfigured',
    ),
  },
  'a late founder without a cluster file needs a witness': {
    edit: ['lifecycle/founding.ts', 'isFirstStart(node, founded)', 'true'],
    ...directed(
      'identity/founding.sim.ts',
      'without a cluster file, a blank founder does not trust a member that may have missed it',
    ),
  },
  'a later genesis needs an announcer that must be honest': {
    edit: ['lifecycle/catching-up.ts', 'isCredible(node, related)', 'related.length > 0'],
    ...directed('identity/catching-up.test.ts', 'downloads a later genesis once'),
  },
  'a removed member cannot call with a later epoch': {
    edit: ['lifecycle/meeting.ts', 'isRemoved || ', ''],
    ...directed('identity/catching-up.test.ts', 'is refused whatever it claims if it has been removed'),
  },
  'a member cannot force epochs by rejoining': {
    edit: ['lifecycle/readmitting.ts', 'charge(node, member.id, request.storageId)', 'true'],
    ...directed('identity/rejoining.sim.ts', 'a member rejoins three times in a row'),
  },
  'a rejoin needs the key of the member': {
    edit: ['lifecycle/readmitting.ts', "isValid ? 'settling' : 'wrong-key'", "'settling'"],
    ...directed('identity/rejoining.sim.ts', 'a blank member is not readmitted if it has another signing key'),
  },
  'a second process under a name is no replacement': {
    edit: ['lifecycle/readmitting.ts', 'isDuplicated(node, member.id)', 'false'],
    ...directed('identity/rejoining.sim.ts', 'a blank member is not readmitted if two processes have its name'),
  },
  'one Byzantine member cannot stop another': {
    edit: ['lifecycle/exclusion.ts', '!isCredible(node, objectingPeers)', 'objectingPeers.length === 0'],
    ...directed(
      'identity/rejoining.sim.ts',
      'one Byzantine member can neither replace the storage ID of another nor stop it',
    ),
  },
  'a node keeps a log with writes that only it has': {
    edit: ['lifecycle/step.ts', "event.result === 'dispensable'", 'true'],
    ...directed('identity/rejoining.sim.ts', 'rejoins unless it has written (true)'),
  },
  'a member does not enter an epoch that names another storage ID of it': {
    edit: ['lifecycle/admission.ts', "? 'allowed' : 'replaced'", "? 'allowed' : 'allowed'"],
    ...directed('identity/admission.test.ts', 'names another storage ID of it'),
  },
  'a node enters an epoch only with a durable storage ID': {
    edit: ['lifecycle/admission.ts', 'storageId !== node.saved.identity.storageId', 'false'],
    ...directed('identity/admission.test.ts', 'only once that storage ID is durable'),
  },
  'a founder that needs no quorum holds its mechanism back': {
    edit: ['lifecycle/founding.ts', 'return commitsLocally(epoch!.descriptor) || ', 'return '],
    ...directed('identity/founding.sim.ts', 'a founder gives silent peers three seconds'),
  },
  'a founder that is a quorum by itself holds its mechanism back': {
    edit: ['lifecycle/founding.ts', ' || isQuorum(node, [setup.self]);', ';'],
    ...directed('identity/admission.sim.ts', 'acknowledges no write before its peers have called'),
  },
  'a readmission needs the support of a quorum': {
    edit: ['lifecycle/readmitting.ts', '.isMetBy(supporters)', ' !== null'],
    ...directed('identity/admission.sim.ts', 'raft: one member cannot readmit'),
  },
  'a readmission under a mechanism without a quorum needs the support of a majority': {
    edit: ['lifecycle/readmitting.ts', 'mayDecide(record, supporters, lost)', 'true'],
    ...directed('identity/admission.sim.ts', 'crdt: one member cannot readmit'),
  },
  'a majority decides how an epoch continues': {
    edit: ['lifecycle/ballots.ts', '2 * voting.length > members.length', 'voting.length > 0'],
    ...directed('absence/agreement.sim.ts', 'ask for different ones (0)'),
  },
  'an acceptor refuses a ballot below its promise': {
    edit: ['lifecycle/ballots.ts', 'compareBallots(ballot, vote.promised) < 0', 'false'],
    ...directed('absence/agreement.sim.ts', 'ask for different ones (0)'),
  },
  'an acceptor remembers the ending that it has accepted': {
    edit: ['lifecycle/ballots.ts', "step === 'accept' && ", 'false && '],
    ...directed('absence/agreement.sim.ts', 'does not seal an epoch that may already be continued'),
  },
  'members that have sealed differently agree on one outcome': {
    edit: ['lifecycle/seal-votes.ts', 'tally.decide() ?? ', '{ ...vote, decided: vote.proposal } ?? '],
    ...directed('migration/sealing.sim.ts', 'geometric-consensus: if each half'),
  },
  'an outcome is decided only when a quorum has locked it': {
    edit: ['lifecycle/seal-votes.ts', 'isQuorum(this.#voters(({ lock })', 'isCredible(this.#voters(({ lock })'],
    ...directed('migration/seal-votes.test.ts', 'after one honest member has locked'),
  },
  'a member proposes the outcome that it has locked': {
    edit: ['lifecycle/seal-votes.ts', 'this.#boundProposal() ?? ', ''],
    ...directed('migration/seal-votes.test.ts', 'after two honest members have locked'),
  },
  'a readmitted member waits for the writes of every peer that it reaches': {
    edit: ['health/arrival.ts', 'if (awaited.length > 0) return awaited;', ''],
    check: 'rejoined-member-is-ready-without-data.life',
    failure: /is ready without/,
  },
  'a log that is shorter than it was proves an old copy': {
    edit: ['health/log-marks.ts', 'recordsAtStart < mark.records', 'false'],
    ...directed('identity/rejoining.sim.ts', 'a member that starts from an old copy of its log rejoins'),
  },
  'a log that becomes shorter within one run proves a reverted machine': {
    edit: ['health/log-marks.ts', 'isReverted || ', ''],
    ...directed('health/log-marks.test.ts', 'becomes shorter within one run'),
  },
  'a log that lacks a known start proves an old copy': {
    edit: ['health/log-marks.ts', 'hasForked(mark, history)', 'false'],
    ...directed('absence/health.sim.ts', 'a member that has never met the original refuses an old copy'),
  },
  'a member keeps the writes before the damage in its log': {
    edit: ['datadir/member-log.ts', 'await readFormerLog(genesis, owner)', 'null'],
    check: 'one-bad-bit-drops-offline-writes.life',
    failure: /every member lacks key/,
  },
  'a member repeats the writes after the damage in its log': {
    edit: ['datadir/member-log.ts', 'if (!listsLater) return records;', 'return records;'],
    ...directed('absence/damaged-log.sim.ts', 'crdt > repeats the writes after damage to its middle record'),
  },
  'the damaged log of an old copy is not salvaged': {
    edit: ['datadir/member-log.ts', 'hasForked(mark, log.history)', 'false'],
    ...directed('absence/damaged-log.sim.ts', 'vector-clock > does not merge an old copy'),
  },
};

export function editOf({ edit: [file, anchor, replacement] }: Rule): Edit {
  return { id: anchor, file: `packages/runtime/host/src/${file}`, anchor, replacement };
}
