// @module-tag slow
import { issueCertificates } from '@hypersync/network';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Host } from '../../src/plugins/host.ts';
import { Metrics } from '../../src/metrics/metrics.ts';
import { FakeUpgrades, upgradeWith } from '../fake-upgrades.ts';
import { fixtureHost } from '../fixture-host.ts';
import { realMechanism } from '../real-mechanism.ts';
import { startNodes, type RunningNodes } from '../running-nodes.ts';

/** The governance metrics, whose names have no `hypersync_` prefix. */
const GOVERNANCE = `
  weighted_voting_total_stake weighted_voting_eligible_voters weighted_voting_avg_weight
  weighted_voting_calc_duration_seconds adaptive_quorum_threshold adaptive_quorum_threat_level
  adaptive_quorum_detection_rate adaptive_quorum_stability adaptive_quorum_level_changes_total
  multisig_signatures_collected_total multisig_signatures_rejected_total multisig_aggregations_completed_total
  multisig_verification_duration_seconds multisig_aggregation_duration_seconds fork_detector_forks_detected_total
  fork_detector_forks_resolved_total fork_detector_forks_failed_total fork_detector_active_forks
  fork_detector_resolution_duration_seconds`
  .trim()
  .split(/\s+/);

/** Parses the text format into a map from name and labels to value. */
const samplesOf = (text: string): Map<string, number> =>
  new Map(
    text
      .split('\n')
      .filter((line) => line !== '' && !line.startsWith('#'))
      .map((line) => [line.slice(0, line.lastIndexOf(' ')), Number(line.slice(line.lastIndexOf(' ') + 1))]),
  );

describe('metrics of a node', () => {
  let host: Host;
  let running: RunningNodes;
  let metrics: Metrics;
  beforeAll(async () => {
    host = await fixtureHost([await realMechanism('pbft')]);
    const { nodes } = issueCertificates({ nodes: [{ id: 'n1', hosts: ['127.0.0.1'] }] });
    running = await startNodes({ host, mechanism: 'pbft', nodes: 4 });
    const [first] = running.nodes;
    await first!.until(() => first!.peers.every(({ connected }) => connected), 20_000);
    metrics = new Metrics({ host, certificates: () => ({ peers: nodes.get('n1')!.certificate }) });
  });
  afterAll(() => running[Symbol.asyncDispose]());

  it('count proposals, decisions, syncs and traffic', async () => {
    const [node] = running.nodes;
    const before = samplesOf(await metrics.text(node!));
    for (const value of ['a', 'b', 'c']) await node!.propose(value, { timeoutMs: 20_000 });
    const samples = samplesOf(await metrics.text(node!));
    const grown = (name: string): number => (samples.get(name) ?? 0) - (before.get(name) ?? 0);
    expect(grown('hypersync_proposals_total{outcome="committed"}')).toBe(3);
    expect(grown('hypersync_commit_duration_seconds_count')).toBe(3);
    expect(grown('hypersync_commit_duration_seconds_bucket{le="+Inf"}')).toBe(3);
    expect(grown('hypersync_decisions_total')).toBe(3);
    expect(grown('hypersync_storage_sync_duration_seconds_count')).toBeGreaterThan(0);
    expect(grown('hypersync_peer_sent_bytes_total{peer="n2"}')).toBeGreaterThan(0);
    expect(samples.get('multisig_signatures_collected_total')).toBe(0);
    expect(samples.get('hypersync_quorum_failure_tolerance')).toBe(1);
    expect(samples.get('hypersync_certificate_expiry_timestamp_seconds{certificate="peers"}')).toBeGreaterThan(1e9);
  });

  it('include the governance metrics under a Byzantine mechanism', async () => {
    const text = await metrics.text(running.nodes[0]!);
    expect(GOVERNANCE).toHaveLength(19);
    expect(GOVERNANCE.filter((name) => !text.includes(`# TYPE ${name} `))).toEqual([]);
  });

  it("report the node's release, its updater and the latest upgrade", async () => {
    const node = running.nodes[1]!;
    const scrape = async (): Promise<object> =>
      Object.fromEntries(
        [...samplesOf(await metrics.text(node))].filter(
          ([name, value]) => /^hypersync_(release|updater|upgrade)/.test(name) && !(name.includes('{') && value === 0),
        ),
      );
    expect(await scrape()).toEqual({});

    const upgrades = (node.upgrades = new FakeUpgrades());
    const members = [
      { id: 'n1', isReachable: true, release: 8, hasUpdater: false, step: null },
      { id: 'n2', isReachable: true, release: 7, hasUpdater: true, step: null },
    ];
    const own = { hypersync_release: 7, hypersync_updater_connected: 1, hypersync_upgrade_stuck: 0 };
    upgrades.status = { members, upgrade: null };
    expect(await scrape()).toEqual(own);
    upgrades.status = { members, upgrade: upgradeWith({ state: 'rolling-back', isStuck: true }) };
    expect(await scrape()).toEqual({
      ...own,
      'hypersync_upgrade_state{state="rolling-back"}': 1,
      hypersync_upgrade_stuck: 1,
    });
    upgrades.status = { members, upgrade: upgradeWith({ state: 'rolled-back', endedAt: '1970-01-01T00:01:00Z' }) };
    expect(await scrape()).toEqual({
      ...own,
      'hypersync_upgrade_state{state="rolled-back"}': 1,
      hypersync_upgrade_ended_timestamp_seconds: 60,
    });
  });

  it('follow the naming conventions of Prometheus', async () => {
    const text = await metrics.text(running.nodes[0]!);
    const types = [...text.matchAll(/^# TYPE (\w+) (\w+)$/gm)].map(([, name = '', type]) => ({ name, type }));
    const own = types.filter(({ name }) => !GOVERNANCE.includes(name));
    expect(own.filter(({ name }) => !name.startsWith('hypersync_'))).toEqual([]);
    expect(types.filter(({ name, type }) => (type === 'counter') !== name.endsWith('_total'))).toEqual([]);
  });

  it('are all in the reference', async () => {
    const text = await metrics.text(running.nodes[0]!);
    const rows = [...text.matchAll(/^# HELP (\w+) (.*)\n# TYPE \w+ (\w+)$/gm)].map(
      ([, name = '', help, type]) => `| \`${name}\` | ${type} | ${help} |`,
    );
    const page = [
      '<!-- Generated from a running node by packages/runtime/host/test/telemetry/metrics.test.ts (vitest -u). Do not edit. -->',
      '# Metrics',
      '',
      'A node exports these metrics at `/metrics`. The last nineteen exist only under a Byzantine fault tolerant mechanism.',
      '',
      '| Name | Type | Description |',
      '|---|---|---|',
      ...rows,
      '',
    ].join('\n');
    await expect(page).toMatchFileSnapshot('../../../../docs/reference/metrics.md');
  });

  it('cover only the installation while the node starts', async () => {
    const samples = samplesOf(await metrics.text(null));
    expect([...samples.keys()].some((name) => name.startsWith('hypersync_generation_info{generation="1"'))).toBe(true);
    expect(samples.has('hypersync_epoch')).toBe(false);
  });
});
