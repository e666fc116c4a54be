import { toUtf8 } from '@hypersync/base';
import { snapshotLines } from '@hypersync/host';
import { expect, it } from 'vitest';
import { FOUR_NODES, inServedCluster } from '../../../../test/world/served-cluster.ts';

it('a restore stays below the value limit of the mechanism', () =>
  inServedCluster({ mechanisms: ['pbft'], nodes: FOUR_NODES, config: { maxValueBytes: 4096 } }, async (cluster) => {
    const [member] = cluster.members;
    const entries = Array.from({ length: 50 }, (_, i) => ({ key: `k${i}`, values: [toUtf8('x'.repeat(1000))] }));
    const position = { class: 'total-order', epoch: 1, index: 1 } as const;
    const lines = snapshotLines({ mechanism: 'raft', position, entries }, '2025-01-01T00:00:00Z');
    cluster.write('backup', [...lines].join(''));
    expect(await member.run('snapshot restore backup')).toMatchObject({ code: 0, stderr: '' });
    expect(await member.keys()).toHaveLength(50);
  }));
