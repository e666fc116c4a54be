/** @file The text output of the federation commands. Callers pass what a server sent through `plain`. */
import type {
  AgentStatus,
  ClusterEnvironmentStatus,
  EnvironmentStatus,
  FederationStatus,
  HistoryEntry,
} from '@hypersync/federation';
import { quotedList, table } from '../../report.ts';

type Environment = EnvironmentStatus | ClusterEnvironmentStatus;

/** The text lists this many of the latest deploys. The JSON output has more. */
const DEPLOYS_SHOWN = 5;
const NAMES_SHOWN = 10;

/** Describes the role of a federation agent in one sentence. */
export function agentSummary({ nodeId, environment, method, mode, url, role, leader }: AgentStatus): string {
  const agent = `Agent "${nodeId}" of environment "${environment}" at ${url}`;
  if (mode === 'alone' && role === 'leader') return `${agent} leads alone, because it has neither forge nor cluster.`;
  if (role === 'leader') return `${agent} is the leader (${method}).`;
  const known = leader === null ? 'No leader is known yet.' : `The leader is "${leader}".`;
  return `${agent} is a witness (${mode === 'observer' ? 'not standing for election' : method}). ${known}`;
}

/** Formats the full status of a federation agent. */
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

/** Formats the forge's status: its environments, and the entries that wait for the ledger. */
export function federationText({ environments, ledger }: FederationStatus, wanted: string | undefined): string {
  const parts = [environmentsText('forge', environments, wanted)];
  if (ledger !== null)
    parts.push(`Entries waiting for the ledger: ${ledger.pending}. ${ledger.lastError ?? ''}`.trim());
  return parts.join('\n\n');
}

/** Formats the environments that the forge or the cluster has reported. */
export function environmentsText(
  source: 'forge' | 'cluster',
  environments: readonly Environment[],
  wanted: string | undefined,
): string {
  if (environments.length > 0) return environments.map(environmentText).join('\n\n');
  return `The ${source} knows no agents${wanted === undefined ? '' : ` of environment "${wanted}"`}.`;
}

function environmentText(status: Environment): string {
  const { environment, method, leader, term, since, splitBrain } = status;
  const start = since === null ? '' : `, since ${since}`;
  const state = leader === null ? 'has no leader' : `is led by "${leader}" in term ${term}${start}`;
  const tables = [nodeRows(status), containerRows(status), deployRows(status)].filter((rows) => rows.length > 1);
  const lines = [`Environment "${environment}" (${method}) ${state}.`];
  if (splitBrain !== null) lines.push(`Split brain since ${splitBrain.since}: ${quotedList(splitBrain.nodes)}.`);
  if (
    status.nodes.some(
      ({ role, health, isResponsive }) => role === 'leader' && health === 'active' && isResponsive === false,
    )
  )
    lines.push('The leader has stopped polling the forge, and keeps its role until it is stale or replaced.');
  const unheard = status.nodes.filter(({ health }) => health === 'unheard').map(({ nodeId }) => nodeId);
  if (unheard.length > 0)
    lines.push(
      `Not heard since the forge started: ${quotedList(unheard.slice(0, NAMES_SHOWN))}${unheard.length > NAMES_SHOWN ? ' and others' : ''}.`,
    );
  if (tables.length > 0) lines.push(tables.map((rows) => table(rows)).join('\n\n'));
  return lines.join('\n');
}

function nodeRows({ nodes }: Environment): string[][] {
  const rows = nodes.map(
    ({ nodeId, role, health, isResponsive, preferred, priority, epoch, silentMs, address, engine }) => [
      nodeId,
      role,
      health === 'active' && isResponsive === false ? 'not polling' : health,
      `${priority}${preferred ? ' (preferred)' : ''}`,
      String(epoch),
      silentMs === null ? '-' : `${Math.round(silentMs / 1000)} s ago`,
      address ?? '-',
      engine ?? '-',
    ],
  );
  return [['NODE', 'ROLE', 'HEALTH', 'PRIORITY', 'EPOCH', 'HEARD', 'ADDRESS', 'ENGINE'], ...rows];
}

function containerRows({ nodes }: Environment): string[][] {
  const rows = nodes.flatMap(({ nodeId, containers = [], omittedContainers = 0 }) => [
    ...containers.map(({ name, image, state }) => [name, nodeId, image, state]),
    ...(omittedContainers > 0 ? [[`(${omittedContainers} more)`, nodeId, '-', '-']] : []),
  ]);
  return [['CONTAINER', 'NODE', 'IMAGE', 'STATE'], ...rows];
}

function deployRows({ deploys = [] }: Environment): string[][] {
  const rows = deploys
    .slice(0, DEPLOYS_SHOWN)
    .map(({ name, node, image, at, outcome, code }) => [
      name,
      node,
      image,
      at,
      code === null ? outcome : `${outcome} (${code})`,
    ]);
  return [['DEPLOY', 'NODE', 'IMAGE', 'TIME', 'OUTCOME'], ...rows];
}

/** Formats the history of leader changes and split brains as a table. */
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
