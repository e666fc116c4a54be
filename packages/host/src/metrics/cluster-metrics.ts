import type { Node } from '../node/node.ts';
import type { NodeReport } from '../node/report.ts';
import { each, info, single, type Family } from './family.ts';

/** What a node knows of its cluster. Labels are members and outcomes only: never keys, values or clients. */
export function clusterMetrics(node: Node, report: NodeReport): readonly Family[] {
  const { record, migration } = node;
  const { id: mechanism, version, guarantee } = report.mechanism;
  const { status, fault, members, leader } = report;
  const driver = node.member.driver;
  return [
    info('hypersync_node_info', 'Who this is, and what it runs.', [{ node: node.id, mechanism, version, guarantee }]),
    single('gauge', 'hypersync_ready', 'Whether the mechanism can make progress here.', status?.ready === true),
    single('gauge', 'hypersync_epoch', 'Reign of one mechanism, counted from 1.', report.epoch),
    single('gauge', 'hypersync_term', 'Term, ballot, view or slot of the mechanism.', status?.term ?? null),
    single('gauge', 'hypersync_leader', 'Whether this node leads.', leader === node.id),
    single('gauge', 'hypersync_leader_known', 'Whether this node knows a leader.', leader !== null),
    single('counter', 'hypersync_leader_changes_total', 'Leaders and terms seen here.', record.count('leader')),
    single('gauge', 'hypersync_members', 'Members of the cluster.', members.length),
    single(
      'gauge',
      'hypersync_quorum_failure_tolerance',
      'So many members may still fail; below 0 the cluster has stopped.',
      report.mayStillFail,
    ),
    single('gauge', 'hypersync_applied_decisions', 'Decisions of this epoch that are in the state.', report.applied),
    single('counter', 'hypersync_decisions_total', 'Decisions delivered here.', record.decisions),
    single('counter', 'hypersync_decided_bytes_total', 'Bytes of the values decided.', record.decidedBytes),
    each(
      ['counter', 'hypersync_proposals_total', 'Proposals made here, by how they ended.'],
      'outcome',
      Object.entries(record.proposals),
      (entry) => entry,
    ),
    single(
      'histogram',
      'hypersync_commit_duration_seconds',
      'From a proposal to its answer, of those committed.',
      record.commitLatencies.distribution(),
    ),
    single('histogram', 'hypersync_read_duration_seconds', 'Time of reads.', record.readLatencies.distribution()),
    single(
      'histogram',
      'hypersync_storage_sync_duration_seconds',
      'Time until the log was durable.',
      record.syncLatencies.distribution(),
    ),
    single('gauge', 'hypersync_open_calls', 'Proposals and reads without an answer.', driver.openTickets),
    single('counter', 'hypersync_inbox_dropped_messages_total', 'Messages dropped: too many waited.', driver.dropped),
    single(
      'gauge',
      'hypersync_migration_active',
      'Whether the cluster changes its epoch.',
      report.migration !== 'idle',
    ),
    single('gauge', 'hypersync_migration_lag_members', 'Members not yet in the epoch.', migration.behind.length),
    single('counter', 'hypersync_misbehaviour_total', 'Reports about members.', record.count('evidence')),
    single('gauge', 'hypersync_mechanism_failed', 'Whether the plugin does not run after a fault.', fault !== null),
    single('counter', 'hypersync_mechanism_failures_total', 'Faults of the plugin.', record.count('node-failed')),
    single('counter', 'hypersync_mechanism_restarts_total', 'Restarts after a fault.', record.count('node-restarted')),
    ...peerMetrics(node),
  ];
}

function peerMetrics({ peers, record }: Node): readonly Family[] {
  const traffic = [...record.traffic];
  return [
    each(['gauge', 'hypersync_peer_connected', 'Whether the peer is connected.'], 'peer', peers, (peer) => [
      peer.id,
      peer.connected,
    ]),
    each(['gauge', 'hypersync_peer_suspicion_phi', 'Suspicion of the failure detector.'], 'peer', peers, (peer) => [
      peer.id,
      peer.phi,
    ]),
    each(['gauge', 'hypersync_peer_round_trip_seconds', 'Of the last heartbeat.'], 'peer', peers, (peer) => [
      peer.id,
      peer.roundTrip === null ? null : peer.roundTrip / 1_000_000,
    ]),
    each(['gauge', 'hypersync_peer_queued_bytes', 'Waiting to leave.'], 'peer', peers, (peer) => [
      peer.id,
      peer.queued,
    ]),
    each(
      ['counter', 'hypersync_peer_dropped_messages_total', 'Not sent: queue full, or peer away.'],
      'peer',
      peers,
      (peer) => [peer.id, peer.dropped],
    ),
    each(
      ['counter', 'hypersync_peer_sent_bytes_total', 'Messages to the peer.'],
      'peer',
      traffic,
      ([peer, { sentBytes }]) => [peer, sentBytes],
    ),
    each(
      ['counter', 'hypersync_peer_received_bytes_total', 'Messages from the peer.'],
      'peer',
      traffic,
      ([peer, { receivedBytes }]) => [peer, receivedBytes],
    ),
  ];
}
