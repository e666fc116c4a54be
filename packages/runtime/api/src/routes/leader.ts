/** @file The REST handlers for reading and moving the leader. */
import { moveLeaderFor } from '@hypersync/host';
import type { Handler } from '../call.ts';
import type { LeaderTarget } from '../rest.ts';

export const getLeader: Handler = async (_call, { node }) => {
  const { id, leader, member, leadership } = node();
  return { ...leadership.status, leader, term: member.driver.lastStatus?.term ?? 0, self: leader === id };
};

export const moveLeader: Handler = async ({ body, caller }, { node, audit }) =>
  moveLeaderFor({ by: caller.name, audit }, node(), (body as LeaderTarget).to);
