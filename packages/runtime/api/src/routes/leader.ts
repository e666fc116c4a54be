import { moveLeaderFor } from '@hypersync/host';
import type { Handler } from '../call.ts';

export const getLeader: Handler = async (_call, { node }) => node().leadership.status;

export const moveLeader: Handler = async ({ body, caller }, { node, audit }) =>
  moveLeaderFor({ by: caller.name, audit }, node(), (body as { readonly to?: string }).to);
