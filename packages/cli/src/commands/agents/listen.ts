import { checkSpec, type AgentGateway, type AgentMessage } from '@hypersync/agents';
import { bytesToJson, codes, type HyperSyncError } from '@hypersync/base';
import { aborted, type Context } from '../../context.ts';
import { oneLine } from '../../escape.ts';
import { withGateway, type GatewayFlags } from './gateway.ts';

export type ListenFlags = GatewayFlags & {
  readonly capability?: readonly string[];
  readonly group?: readonly string[];
  readonly reply?: string;
};

/** Hosts agents and prints their messages. It ends when interrupted, or with an error when it has lost all agents. */
export async function listen(context: Context, flags: ListenFlags, ids: readonly string[]): Promise<number> {
  const { report, environment } = context;
  const agents = [...new Set(ids)].map((id) => ({ id, capabilities: flags.capability, groups: flags.group }));
  for (const agent of agents) checkSpec(agent);
  const handler = ({ kind, to, from, group, payload }: AgentMessage): Uint8Array | string => {
    const route = `${to}: ${kind === 'group' ? `group ${group}` : kind}${from === null ? '' : ` from ${from}`}`;
    report.item(
      { schemaVersion: 1, kind: 'agent-message', type: kind, to, from, group, payload: bytesToJson(payload) },
      `${route}: ${oneLine(Buffer.from(payload).toString())}`,
    );
    return flags.reply ?? payload;
  };
  const allLost = Promise.withResolvers<HyperSyncError>();
  let remaining = agents.length;
  const onError = (error: HyperSyncError): void => {
    if (error.code === codes.agentRegistrationLost && --remaining === 0) allLost.resolve(error);
    else report.note(`warning ${error.code} ${oneLine(error.message)}`);
  };
  const serve = async (gateway: AgentGateway): Promise<number> => {
    const registered: string[] = [];
    try {
      for (const agent of agents) {
        await gateway.register(agent, handler);
        registered.push(agent.id);
      }
    } catch (thrown) {
      await Promise.allSettled(registered.map((id) => gateway.unregister(id)));
      throw thrown;
    }
    report.item(
      { schemaVersion: 1, kind: 'agent-gateway', gateway: gateway.id, agents: registered },
      `Gateway ${gateway.id} is listening for ${registered.join(', ')}.`,
    );
    const error = await Promise.race([aborted(environment.interrupted), allLost.promise]);
    if (error !== undefined) throw error;
    return 0;
  };
  return withGateway(context, flags, serve, onError);
}
