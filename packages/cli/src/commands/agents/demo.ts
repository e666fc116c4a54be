import { openGateway, type AgentMessage } from '@hypersync/agents';
import { errorFrom, fromUtf8, LIMITS } from '@hypersync/base';
import type { Context } from '../../context.ts';

const AGENTS = 10_000;

/** Shows the registry, the three kinds of message and backpressure on an in-process gateway. */
export async function demo({ report }: Context): Promise<number> {
  const say = (step: string, message: string): void =>
    report.item({ schemaVersion: 1, kind: 'agent-demo', step, message }, message);
  const gateway = await openGateway();
  const handler = ({ to, payload }: AgentMessage): string => `${fromUtf8(payload).toUpperCase()} from ${to}`;
  for (let i = 0; i < AGENTS; i++) {
    const capabilities = [i % 100 === 0 ? 'translate' : 'resize'];
    await gateway.register({ id: `agent-${i}`, capabilities, groups: [`zone-${i % 4}`] }, handler);
  }
  say('registered', `Registered ${AGENTS} agents in this process.`);
  const conflict = await gateway.register({ id: 'agent-7' }, handler).catch(errorFrom);
  say('conflict', `Registering agent-7 again: ${conflict?.code} ${conflict?.message}`);
  const { agents } = await gateway.find({ capability: 'translate', limit: LIMITS.agentPageSize });
  say('found', `${agents.length} agents can translate.`);
  say('replied', `Reply to a request: ${fromUtf8(await gateway.request(agents[0]!.id, 'hello'))}`);
  say('published', `A message to zone-1 reached ${(await gateway.publish('zone-1', 'pause')).delivered} agents.`);
  const stuck = Promise.withResolvers<void>();
  await gateway.register({ id: 'stuck' }, () => stuck.promise);
  const sent = await Promise.allSettled(Array.from({ length: 2000 }, () => gateway.send('stuck', 'work')));
  const refused = sent.filter(({ status }) => status === 'rejected').length;
  say('backpressure', `A stuck agent's mailbox accepted ${sent.length - refused} messages and refused ${refused}.`);
  stuck.resolve();
  await gateway.close();
  return 0;
}
