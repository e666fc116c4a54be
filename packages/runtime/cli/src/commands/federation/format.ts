/** @file The text output of the federation commands. Callers pass what a server sent through `plain`. */
import type { AgentStatus, EnvironmentStatus, FederationStatus, HistoryEntry } from '@hypersync/federation';
import { quotedList, table } from '../../report.ts';

export function agentSummary({ nodeId, environment, method, mode, url, role, leader }: AgentStatus): string {
  const agent = `Agent "${nodeId}" of environment "${environment}" at ${url}`;
  if (mode === 'alone' && role === 'leader') return `${agent} leads alone, because it has neither forge nor cluster.`;
  if (role === 'leader') return `${agent} is the leader (${method}).`;
  const known = leader === null ? 'No leader is known yet.' : `The leader is "${leader}".`;
  return `${agent} is a witness (${mode === 'observer' ? 'not standing for election' : method}). ${known}`;
}

export function agentText(status: AgentStatus): string {
  const { forge, handover, peers, fencingToken, leaderAddress } = status;
  const containers = handover.containers.length === 0 ? 'no containers' : handover.containers.join(', ');
  const rows = [
    fencingToken === null ? ['Leader at', leaderAddress ?? '-'] : ['Fencing token', String(fencingToken)],
    ['Candidates', peers.map(({ nodeId }) => nodeId).join(', ') || '-'],
    ['Forge', forge === null ? 'none' : `${forge.url} (${forge.reachable ? 'reachable' : 'unreachable'})`],
    ['Handover', handover.enabled ? `on, owning ${containers}` : `off: ${handover.reason}`],
  ];
  return `${agentSummary(status)}\n${table(rows)}`;
}

export function federationText({ environments, ledger }: FederationStatus, wanted: string | undefined): string {
  const none = `The forge knows no agents${wanted === undefined ? '' : ` of environment "${wanted}"`}.`;
  const parts = environments.length === 0 ? [none] : environments.map(environmentText);
  if (ledger !== null)
    parts.push(`Entries waiting for the ledger: ${ledger.pending}. ${ledger.lastError ?? ''}`.trim());
  return parts.join('\n\n');
}

function environmentText({ environment, method, leader, term, since, nodes, splitBrain }: EnvironmentStatus): string {
  const state = leader === null ? 'has no leader' : `is led by "${leader}" in term ${term}, since ${since}`;
  const rows = nodes.map(({ nodeId, role, health, preferred, priority, epoch, silentMs, address }) => [
    nodeId,
    role,
    health,
    `${priority}${preferred ? ' (preferred)' : ''}`,
    String(epoch),
    `${Math.round(silentMs / 1000)} s ago`,
    address ?? '-',
  ]);
  return [
    `Environment "${environment}" (${method}) ${state}.`,
    ...(splitBrain === null ? [] : [`Split brain since ${splitBrain.since}: ${quotedList(splitBrain.nodes)}.`]),
    ...(rows.length === 0
      ? []
      : [table([['NODE', 'ROLE', 'HEALTH', 'PRIORITY', 'EPOCH', 'HEARD', 'ADDRESS'], ...rows])]),
  ].join('\n');
}

export function historyText(entries: readonly HistoryEntry[]): string {
  if (entries.length === 0) return 'The history has no such entries.';
  const rows = entries.map(({ sequence, at, environment, kind, reason, leader, term, previous, nodes }) => [
    String(sequence),
    at,
    environment,
    kind,
    leader ?? '-',
    String(term),
    previous ?? '-',
    nodes.length === 0 ? reason : `${reason} (${nodes.join(', ')})`,
  ]);
  return table([['SEQ', 'TIME', 'ENVIRONMENT', 'EVENT', 'LEADER', 'TERM', 'PREVIOUS', 'REASON'], ...rows]);
}
