import { checkOutput } from '@hypersync/manifest/output-schemas';
import { ATTACKERS } from '@hypersync/testkit/consensus';
import { expect, it } from 'vitest';
import { FOUR_NODES, inServedCluster } from '../../../test/world/served-cluster.ts';

const OPTIONS = { mechanisms: ['pbft'], nodes: FOUR_NODES, faulty: { n1: ATTACKERS['double-voting'].wrap } };

it('status names a member that has provably violated the protocol, until it is out of the cluster', () =>
  inServedCluster(OPTIONS, async ({ world, members: [faulty, honest, other] }) => {
    const write = () => honest.node.propose({ key: 'color', value: 'blue' }, { timeoutMs: 60_000 });
    while (honest.node.record.contradictions.open === 0) await write();
    await write();
    expect((await honest.run('status')).stdout).toMatch(/"n1" has provably violated .* may stall.* members replace/);
    const report = JSON.parse((await honest.run('status --output json')).stdout);
    checkOutput(report);
    expect(report.running.violators).toEqual(['n1']);

    await expect(faulty.node.propose({ key: 'color', value: 'red' }, { timeoutMs: 20_000 })).rejects.toThrow(
      'timed out',
    );
    expect((await faulty.run('status')).stderr).toMatch(/status on another member.*provably violated/);

    await Promise.all([honest, other].map(({ node }) => node.migration.start({ mechanism: 'pbft' })));
    await world.waitFor(() => honest.node.epoch.number === 2, 60_000, 'the epoch does not end');
    expect((await honest.run('status')).stdout).not.toContain('violated');
  }));
