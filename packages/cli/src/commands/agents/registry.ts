/** @file The commands that read and clean the agent registry. */
import { checkName, checkQuery, type AgentInfo } from '@hypersync/agents';
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { integerFlag, type Context } from '../../context.ts';
import { quotedList, table } from '../../report.ts';
import { EXIT_TRY_AGAIN, withGateway, type GatewayFlags } from './gateway.ts';

export type ListFlags = GatewayFlags & {
  readonly capability?: string;
  readonly limit: string;
  readonly after?: string;
};

/** Runs `agents list`, which prints one page of the online agents. Exits with 75 if a gateway has not answered. */
export async function list(context: Context, flags: ListFlags): Promise<number> {
  const { report } = context;
  const limit = integerFlag(flags.limit, '--limit', { most: LIMITS.agentPageSize });
  const query = checkQuery({ capability: flags.capability, after: flags.after, limit });
  const page = await withGateway(context, flags, (gateway) => gateway.find(query));
  const text = page.agents.length === 0 ? 'No online agent matches.' : tableOf(page.agents);
  report.result({ schemaVersion: 1, kind: 'agent-list', ...page }, text);
  if (page.next !== null) report.note(`More agents follow. Continue with --after ${page.next}`);
  if (page.unreachable.length === 0) return 0;
  report.note(`The list is incomplete. These gateways did not answer: ${quotedList(page.unreachable)}.`);
  return EXIT_TRY_AGAIN;
}

/** Runs `agents show`, which prints a messaging agent and its presence. */
export async function lookup(context: Context, flags: GatewayFlags, id: string): Promise<number> {
  checkName(id, 'agent ID');
  const agent = await withGateway(context, flags, (gateway) => gateway.lookup(id));
  if (agent === null) throw notRegistered(id);
  context.report.result({ schemaVersion: 1, kind: 'agent', ...agent }, tableOf([agent]));
  return 0;
}

/** Runs `agents remove`, which unregisters a messaging agent that is offline. */
export async function remove(context: Context, flags: GatewayFlags, id: string): Promise<number> {
  checkName(id, 'agent ID');
  if (!(await withGateway(context, flags, (gateway) => gateway.unregister(id)))) throw notRegistered(id);
  context.report.result({ schemaVersion: 1, kind: 'agent-removal', id }, `Removed agent "${id}".`);
  return 0;
}

const notRegistered = (id: string): HyperSyncError =>
  new HyperSyncError(codes.agentUnknown, `Agent "${id}" is not registered.`);

function tableOf(agents: readonly AgentInfo[]): string {
  return table([
    ['AGENT', 'PRESENCE', 'CAPABILITIES', 'GROUPS', 'GATEWAY'],
    ...agents.map((one) => [
      one.id,
      one.presence,
      one.capabilities.join() || '-',
      one.groups.join() || '-',
      one.gateway,
    ]),
  ]);
}
