/** Returns the source text of the smallest descriptor that can be built. */
export function toyDescriptor(id: string): string {
  return JSON.stringify({
    id,
    version: 'unset',
    interfaceVersion: '1.0.0',
    guarantee: 'total-order',
    operations: ['append'],
    reads: ['sequential'],
    faults: { minNodes: 1 },
    timing: 'asynchronous',
    finality: 'immediate',
    authentication: 'channel',
    capabilities: { snapshot: 'none' },
  });
}
