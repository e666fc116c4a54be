import assert from 'node:assert/strict';
import { ConsensusLeaseElection, Role } from '@hypersync/federation';
import type { Feature, Life } from '../life.ts';
import { forAll, until } from '../wait.ts';

const AGENTS = ['web-1', 'web-2'];

/** A federation never has two leaders, has one again after every event, and gives each a greater fencing token. */
export function federation(life: Life): Feature {
  let roles: readonly Role[] = [];
  let elections: readonly ConsensusLeaseElection[] = [];
  let highestToken = 0;
  const violations: string[] = [];
  const leaders = (): Role[] => roles.filter((role) => role.amLeader());

  function createRole(nodeId: string): Role {
    const role = new Role({ nodeId });
    role.onPromote(({ fencingToken }) => {
      if (leaders().length > 1) violations.push(`"${nodeId}" was promoted beside another leader.`);
      if (fencingToken <= highestToken) violations.push(`"${nodeId}" got ${fencingToken} after ${highestToken}.`);
      highestToken = fencingToken;
    });
    return role;
  }

  return {
    name: 'federation',
    rules: [{ name: 'federation', effect: 'allow', roles: ['agent'], actions: ['keys:*'], prefixes: ['federation/'] }],
    async start() {
      const client = life.cluster.client('deployer');
      roles = AGENTS.map(createRole);
      elections = roles.map((role) => new ConsensusLeaseElection({ role, client, environment: 'production' }));
      await forAll(elections, (election) => election.start());
    },
    async stop() {
      await forAll(elections, (election) => election.stop());
      elections = [];
    },
    async use() {
      assert.ok(leaders().length <= 1, 'The federation has two leaders.');
    },
    async check() {
      await until('the agents agree on one leader', () => {
        const [leader] = leaders();
        return leader !== undefined && roles.every((role) => role.leaderId() === leader.leaderId());
      });
      assert.deepEqual(violations, []);
    },
  };
}
