/** Returns the source text of the smallest descriptor that can be built. */
export function toyDescriptor(id: string): string {
  const half = { numerator: 1, denominator: 2 };
  const flags = { leader: false, leases: false, learners: false, weights: false, evidence: false };
  return JSON.stringify({
    id,
    version: 'unset',
    interfaceVersion: '1.0.0',
    guarantee: 'total-order',
    operations: ['append'],
    reads: ['sequential'],
    faults: { model: 'crash', safety: half, liveness: half, minNodes: 1 },
    timing: 'asynchronous',
    finality: 'immediate',
    authentication: 'channel',
    cost: { normal: 'O(n)', worst: 'O(n)' },
    capabilities: { ...flags, membership: 'none', snapshot: 'none', stop: 'none' },
  });
}
