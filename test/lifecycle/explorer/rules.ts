/** @file The safety rules of the lifecycle, each with the edit that removes it and the check that then fails. */
import type { DirectedTest } from '../../planted-bugs/overrides.ts';
import type { Edit } from '../../planted-bugs/plant.ts';
import type { SCENARIOS } from './scenarios.ts';

interface Rule {
  /** The file in packages/runtime/host/src/lifecycle, the text of the rule, and its replacement. */
  readonly edit: readonly [file: string, correct: string, wrong: string];
  /** A scenario of the explorer or a life of the simulator. Rules for Byzantine members need a directed test. */
  readonly check: keyof typeof SCENARIOS | `${string}.life` | DirectedTest;
  readonly failure: RegExp;
}

const FORMER_SELF = /as its former self/;

const directed = (file: string, name: string): Pick<Rule, 'check' | 'failure'> => ({
  check: { file: `packages/runtime/host/test/identity/${file}`, name },
  failure: /Error/,
});

export const RULES: Readonly<Record<string, Rule>> = {
  'a founder asks its peers before it votes': {
    edit: ['switching.ts', "isUnfounded(node, record) ? 'founding' : 'voting'", "'voting'"],
    check: 'lost-host',
    failure: FORMER_SELF,
  },
  'a founder gives way to an objection': {
    edit: ['founding.ts', "if (isCredible(node, objectors)) return 'too-late';", ''],
    check: 'lost-host',
    failure: /never recovers/,
  },
  'a quorum chooses the ID of a cluster': {
    edit: ['founding-vote.ts', 'isQuorum(agreeing.map(([id]) => id))', 'true'],
    check: 'founding',
    failure: /different cluster IDs/,
  },
  'a founder reports only a durable vote': {
    edit: ['founding.ts', 'foundingVoteOf({ saved: { identity } }', 'foundingVoteOf({ memory: { identity } }'],
    check: 'founding-with-crash',
    failure: /different cluster IDs/,
  },
  'a blank node enters only an epoch that has a place for it': {
    edit: ['admission.ts', "return hasUnusedPlace(node, epoch) ? 'allowed' : 'refused';", "return 'allowed';"],
    check: 'lost-disk-and-change',
    failure: FORMER_SELF,
  },
  'a node enters only an epoch that names its present incarnation': {
    edit: ['admission.ts', "return named === incarnation ? 'allowed' : 'refused';", "return 'allowed';"],
    check: 'two-losses',
    failure: FORMER_SELF,
  },
  'a cluster file that is ahead of the data directory proves an old copy': {
    edit: ['switching.ts', 'isResumed && exclusion === null && isOldCopy(node, record)', 'false'],
    check: 'old-disk',
    failure: FORMER_SELF,
  },
  'a node accepts a call from a later epoch': {
    edit: ['meeting.ts', 'listedIn > Math.max(1, announcedEpochOf(node))', 'false'],
    check: 'away-member-after-peers-replaced.life',
    failure: /did not recover/,
  },
  'a founder gives way to a later epoch': {
    edit: ['founding.ts', 'isCredible(node, movedOn)', 'false'],
    check: 'addition-and-lost-host',
    failure: FORMER_SELF,
  },
  'a founder proposes the ID that another may have accepted': {
    edit: ['founding-vote.ts', 'latest?.ending ?? ', ''],
    check: 'founding',
    failure: /different cluster IDs/,
  },
  'a founder proposes only after a quorum has promised': {
    edit: ['founding-vote.ts', '!isQuorum(promisers)', 'false'],
    check: 'founding',
    failure: /different cluster IDs/,
  },
  'a founder writes its cluster file before it votes': {
    edit: ['step.ts', 'if (isSaved(node)) startVoting', 'startVoting'],
    check: 'founding',
    failure: /ahead of its cluster file/,
  },
  'a member writes each epoch to its cluster file before it votes there': {
    edit: ['switching.ts', 'isKnown && !isCopy', 'false'],
    check: 'old-disk',
    failure: /ahead of its cluster file/,
  },
  'a member that has lost votes stops voting': {
    edit: ['rejoining.ts', "kind === 'voting' || ", ''],
    check: 'addition-and-lost-votes',
    failure: FORMER_SELF,
  },
  'a member that has lost votes takes a new incarnation': {
    edit: ['rejoining.ts', ', incarnation: toHex(node.randomId())', ''],
    check: 'addition-and-lost-votes',
    failure: /never recovers/,
  },
  'a node does not follow a caller from another cluster': {
    edit: ['knowledge.ts', 'introduction.clusterId !== clusterId', 'false'],
    check: 'other-cluster',
    failure: /different cluster IDs/,
  },
  'the refusal of another cluster removes no member': {
    edit: ['exclusion.ts', ' && !isForeignRefusal(node, link)', ''],
    check: 'other-cluster',
    failure: /has stored that it is refused/,
  },
  'only a refusal from a later epoch proves a removal': {
    edit: ['exclusion.ts', '> node.epoch!.record.number', '> 0'],
    check: 'laggard-refuses-member-that-is-added-again.life',
    failure: /has stopped as if it had been removed/,
  },
  'a node does not enter an epoch that lacks it': {
    edit: ['switching.ts', '!isMemberOf(epoch, setup.self)', 'false'],
    check: 'removal',
    failure: /never recovers/,
  },
  'a node that missed its removal learns of it from refusals': {
    edit: ['step.ts', 'judgeRefusals(node);', ';'],
    check: 'member-is-removed-while-away.life',
    failure: /serves apart from the cluster/,
  },
  'a removal outlasts a restart': {
    edit: ['switching.ts', 'isResumed && stored !== null', 'false'],
    check: 'removal',
    failure: /serves after its removal/,
  },
  'a cluster stops when it meets an older one under its names': {
    edit: ['step.ts', 'else checkForOlderCluster(node);', ''],
    ...directed('founding.sim.ts', 'a second cluster stops serving for good when a member of the first returns'),
  },
  'a node stops voting when its peers know another data directory of it': {
    edit: ['meeting.ts', '.reportsOurLoss)) withdraw(node)', '.reportsOurLoss)) return'],
    check: 'founder-without-an-id-is-rebuilt.life',
    failure: /did not recover/,
  },
  'the votes of a peer with another record or data directory do not count': {
    edit: ['meeting.ts', 'return mismatch === null && ', 'return '],
    ...directed(
      'catching-up.test.ts',
      'a member ignores a peer with a different epoch record until that is reconfigured',
    ),
  },
  'a late founder without a cluster file needs a witness': {
    edit: ['founding.ts', 'isFirstStart(node, founded)', 'true'],
    ...directed(
      'founding.sim.ts',
      'without a cluster file, a blank founder does not trust a member that may have missed it',
    ),
  },
  'a later genesis needs an announcer that must be honest': {
    edit: ['catching-up.ts', 'isCredible(node, related)', 'related.length > 0'],
    ...directed('catching-up.test.ts', 'downloads a later genesis once'),
  },
  'a removed member cannot call with a later epoch': {
    edit: ['meeting.ts', 'isRemoved || ', ''],
    ...directed('catching-up.test.ts', 'is refused whatever it claims if it has been removed'),
  },
  'a member cannot force epochs by rejoining': {
    edit: ['readmitting.ts', 'charge(node, member.id, request.incarnation)', 'true'],
    ...directed('rejoining.sim.ts', 'a member rejoins three times in a row'),
  },
  'a rejoin needs the key of the member': {
    edit: ['readmitting.ts', "isValid ? 'settling' : 'wrong-key'", "'settling'"],
    ...directed('rejoining.sim.ts', 'a blank member is not readmitted if it has another signing key'),
  },
  'a second process under a name is no replacement': {
    edit: ['readmitting.ts', 'isDuplicated(node, member.id)', 'false'],
    ...directed('rejoining.sim.ts', 'a blank member is not readmitted if two processes have its name'),
  },
  'one Byzantine member cannot stop another': {
    edit: ['exclusion.ts', '!isCredible(node, objectors)', 'objectors.length === 0'],
    ...directed('rejoining.sim.ts', 'one Byzantine member can neither replace the incarnation of another nor stop it'),
  },
  'a node keeps a log with writes that only it has': {
    edit: ['step.ts', "event.result === 'dispensable'", 'true'],
    ...directed('rejoining.sim.ts', 'rejoins unless it has written (true)'),
  },
};

export function editOf({ edit: [file, anchor, replacement] }: Rule): Edit {
  return { id: anchor, file: `packages/runtime/host/src/lifecycle/${file}`, anchor, replacement };
}
