import { facts, quiet, section, table } from '@hypersync/web/components';
import { ago, clock, day, figure, quoted } from '@hypersync/web/format';
import type { LeaderTerm } from '@hypersync/web/health';
import { leaderTimeline } from '@hypersync/web/timeline';
import { h, type ComponentChild } from 'preact';
import type { EnvironmentStatus, FederationStatus, HistoryEntry, NodeStatus } from '../protocol/messages.ts';
import { containerTable, deployTable } from './workload.ts';

const MAX_NODE_ROWS = 100;
/** The health of a node that is not in contact with the forge. */
const SILENCES: Readonly<Record<NodeStatus['health'], string>> = {
  active: 'not polling',
  unheard: 'not heard since the forge started',
  stale: 'stale',
};

/** Draws the leader, the nodes, the containers, the deploys and the leader history of one environment. */
export function environmentPage(status: EnvironmentStatus, { now, ledger }: FederationStatus): ComponentChild {
  const { method, term, since, address, nodes, history, deploys = [] } = status;
  return [
    facts([
      ['Election method', method],
      ['Fencing token', figure(term)],
      ['Leader for', since === null ? '–' : ago(Date.parse(now) - Date.parse(since))],
      ['Leader address', address ?? '–'],
      ...(ledger === null ? [] : [['Waiting for the ledger', figure(ledger.pending)] as const]),
    ]),
    section('Nodes', nodeTable(nodes)),
    section('Containers', containerTable(nodes)),
    section('Deploys', deployTable(deploys)),
    section(
      'Leader history',
      history.length === 0
        ? quiet(term === 0 ? 'No leader has been elected yet.' : 'The forge has no recent event of this environment.')
        : [
            leaderTimeline(termsOf(status, Date.parse(now)), Date.parse(now)),
            table('The latest events, newest first.', ['Time', 'Event', 'Reason', '>Token'], history.map(historyRow)),
          ],
    ),
  ];
}

/** Lists the nodes in their rank order. If there are too many, the leaders and the silent nodes come first. */
function nodeTable(nodes: readonly NodeStatus[]): ComponentChild {
  const urgency = ({ role, claimsLeadership, health }: NodeStatus): number =>
    role === 'leader' || claimsLeadership ? 2 : Number(health !== 'active');
  const isCut = nodes.length > MAX_NODE_ROWS;
  const shown = isCut ? nodes.toSorted((a, b) => urgency(b) - urgency(a)).slice(0, MAX_NODE_ROWS) : nodes;
  const caption = isCut
    ? `${MAX_NODE_ROWS} of ${figure(nodes.length)} nodes. The command hypersync federation status lists all of them.`
    : 'The nodes, in the order in which an election ranks them.';
  const heads = ['Node', 'Health', 'Engine', '>Last heartbeat', '>Priority', '>Epoch', 'Address'];
  return table(caption, heads, shown.map(nodeRow));
}

function nodeRow(node: NodeStatus): readonly ComponentChild[] {
  const { nodeId, role, claimsLeadership, preferred, health, engine = '–', silentMs, priority, epoch, address } = node;
  const tags = [
    role === 'leader' && 'leader',
    role !== 'leader' && claimsLeadership && 'claims to lead',
    preferred && 'preferred',
  ];
  return [
    [nodeId, tags.map((tag) => (tag === false ? null : h('em', { class: 'tag' }, tag)))],
    node.isResponsive === false ? h('strong', { class: 'bad' }, SILENCES[health]) : health,
    engine === 'unavailable' ? h('strong', { class: 'bad' }, engine) : engine,
    `${ago(silentMs)} ago`,
    priority,
    epoch,
    address ?? '–',
  ];
}

function historyRow(entry: HistoryEntry): readonly ComponentChild[] {
  return [`${day(entry.at)}, ${clock(entry.at)}`, describe(entry), entry.reason.replaceAll('-', ' '), entry.term];
}

function describe({ kind, leader, previous, nodes }: HistoryEntry): ComponentChild {
  switch (kind) {
    case 'leader-elected':
      return `Node "${leader}" became the leader.`;
    case 'leader-lost':
      return `Node "${previous}" stopped leading.`;
    case 'split-brain-detected':
      return h('strong', { class: 'bad' }, `The nodes ${quoted(nodes)} led at the same time.`);
    case 'split-brain-healed':
      return 'The split brain ended.';
  }
}

/** Returns the periods in which each leader held office. That of a silent node ends with its last heartbeat. */
function termsOf({ history, nodes }: EnvironmentStatus, now: number): readonly LeaderTerm[] {
  const changes = history.filter(({ kind }) => kind.startsWith('leader-')).toReversed();
  return changes.flatMap(({ leader, term, at }, i) => {
    const [from, next] = [Date.parse(at), changes[i + 1]];
    const silent = nodes.find(({ nodeId, isResponsive }) => nodeId === leader && isResponsive === false);
    const to = Math.min(next ? Date.parse(next.at) : now, silent ? Date.parse(silent.lastSeen) : now);
    return leader === null ? [] : [{ leader, term, from, to: Math.max(from, to) }];
  });
}
