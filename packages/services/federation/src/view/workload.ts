import { quiet, table } from '@hypersync/web/components';
import { clock, day, figure } from '@hypersync/web/format';
import { h, type ComponentChild } from 'preact';
import type { NodeStatus } from '../protocol/messages.ts';
import type { DeploySummary } from '../protocol/workload.ts';

const MAX_CONTAINER_ROWS = 300;

/** Lists the containers of all nodes, with those of the leader first. */
export function containerTable(nodes: readonly NodeStatus[]): ComponentChild {
  const leaderFirst = nodes.toSorted((a, b) => Number(b.role === 'leader') - Number(a.role === 'leader'));
  const rows = leaderFirst.flatMap(containerRows);
  const total = nodes.reduce((sum, { omittedContainers = 0 }) => sum + omittedContainers, rows.length);
  if (total === 0) return quiet('No agent has reported a container.');
  const shown = rows.slice(0, MAX_CONTAINER_ROWS);
  const caption =
    shown.length < total
      ? `${figure(shown.length)} of ${figure(total)} containers.`
      : "The environment's containers on each agent's engine.";
  return table(caption, ['Container', 'Node', 'State', 'Image'], shown);
}

function containerRows({ nodeId, isResponsive, engine, containers = [] }: NodeStatus): (readonly ComponentChild[])[] {
  const isCurrent = isResponsive !== false && engine === 'available';
  return containers.map(({ name, state, image }) => [name, nodeId, isCurrent ? state : `unknown, was ${state}`, image]);
}

export function deployTable(deploys: readonly DeploySummary[]): ComponentChild {
  if (deploys.length === 0) return quiet('No agent has reported a deploy.');
  const heads = ['Time', 'Container', 'Outcome', 'Image', 'Node', '>Token'];
  return table('The latest deploys, newest first.', heads, deploys.map(deployRow));
}

function deployRow({ at, name, outcome, code, image, node, fencingToken }: DeploySummary): readonly ComponentChild[] {
  const text = code === null ? outcome : `${outcome} (${code})`;
  const result = outcome === 'failed' ? h('strong', { class: 'bad' }, text) : text;
  return [`${day(at)}, ${clock(at)}`, name, result, image, node, fencingToken];
}
