import { Counter, Gauge, Registry } from '@prometheus-io/client';
import type { Role } from '../role/role.ts';
import type { AgentStatus } from './status.ts';

/** A federation agent's metrics in the Prometheus text format. */
export interface AgentMetrics {
  readonly contentType: string;
  render(status: AgentStatus): Promise<string>;
}

const PREFIX = 'hypersync_federation_agent_';

/** The gauges, each with a function that reads its value. A gauge whose function returns null is not set. */
const GAUGES: readonly (readonly [name: string, help: string, of: (status: AgentStatus) => number | null])[] = [
  ['is_leader', 'Whether this agent leads.', ({ role }) => Number(role === 'leader')],
  ['knows_leader', 'Whether this agent knows a leader.', ({ leader }) => Number(leader !== null)],
  ['fencing_token', 'The fencing token while this agent leads, and otherwise 0.', (status) => status.fencingToken ?? 0],
  ['forge_reachable', 'Whether the last request reached the forge.', ({ forge }) => forge && Number(forge.reachable)],
  ['handover_enabled', 'Whether this agent can manage containers.', ({ handover }) => Number(handover.enabled)],
  ['containers', 'Containers that this agent owns.', ({ handover }) => handover.containers.length],
];

/** Starts to count the changes of a role. */
export function agentMetrics(role: Role, environment: string): AgentMetrics {
  const registry = new Registry();
  const labels = { environment, node: role.nodeId };
  const common = { labelNames: ['environment', 'node'], registers: [registry] };
  const changes = new Counter({
    ...common,
    name: `${PREFIX}role_changes_total`,
    help: 'Promotions and demotions of this agent.',
  });
  changes.inc(labels, 0);
  role.onPromote(() => changes.inc(labels));
  role.onDemote(() => changes.inc(labels));
  const gauges = GAUGES.map(([name, help, of]) => ({ gauge: new Gauge({ ...common, name: PREFIX + name, help }), of }));
  return {
    contentType: registry.contentType,
    render: (status) => {
      for (const { gauge, of } of gauges) {
        const value = of(status);
        if (value !== null) gauge.set(labels, value);
      }
      return registry.metrics();
    },
  };
}
