import { expect, it } from 'vitest';
import { renderTable, type BenchmarkRow } from '../src/result.ts';

function row(group: string, peer: string | null): BenchmarkRow {
  const beside = peer === null ? null : { name: peer, value: 1, ratio: 1 };
  return { group, what: 'rate', unit: 'op/s', ours: 1, peer: beside, budget: null };
}

it.each([
  ['raft', "etcd's library", 'golang-etcd-server-dev'],
  ['cluster', 'etcd with TLS', 'etcd-server'],
  ['pbft', 'BFT-SMaRt', 'BFT_SMART_HOME'],
])('the table of %s says when %s was not run, and how to get it', (group, peer, how) => {
  const without = [row(group, null), row(group, 'another variant')];
  expect(renderTable(without).match(/^Not run: .*/gm)).toEqual([expect.stringMatching(`: ${peer}, .*${how}`)]);
  expect(renderTable([...without, row(group, peer)])).not.toContain('Not run');
});
