import { Counter, Gauge, Registry } from '@prometheus-io/client';
import type { AgentHost } from './agent-host.ts';
import type { Network } from './network.ts';

const PREFIX = 'hypersync_gateway_';

/** Renders a gateway's metrics in the Prometheus text format. No label names an agent, as there may be a million. */
export function renderMetrics({ agents, mailboxes, requests, closing }: AgentHost, network: Network): Promise<string> {
  const registry = new Registry();
  const named = (name: string, help: string) => ({ name: PREFIX + name, help, registers: [registry] });
  const { messages, bytes, longestHandlerMs } = mailboxes.measure();
  for (const [name, help, value] of [
    ['serving', 'Whether the gateway accepts messages.', Number(network.isServing && !closing.aborted)],
    ['agents', 'Agents that are registered on the gateway.', agents.size],
    ['mailbox_messages', 'Messages that were accepted and are not yet handled.', messages],
    ['mailbox_bytes', 'What those messages count toward the limit of all mailboxes.', bytes],
    ['longest_handler_seconds', 'How long the oldest unfinished handler has run.', longestHandlerMs / 1000],
    ['open_requests', 'Requests from the gateway that wait for a reply.', requests.size],
  ] as const)
    new Gauge(named(name, help)).set(value);
  const offered = new Counter({
    ...named('messages_total', "Messages for the gateway's agents, by what became of them."),
    labelNames: ['outcome'],
  });
  for (const [outcome, count] of Object.entries(mailboxes.outcomes)) offered.inc({ outcome }, count);
  new Counter(named('request_timeouts_total', 'Requests from the gateway that got no reply in time.')).inc(
    requests.timeouts,
  );
  return registry.metrics();
}
