import { expect, it } from 'vitest';
import type { PeerMessage } from '../../src/epoch/peer-messages.ts';
import { withBuild } from '../../src/health/peer-status.ts';
import { readinessOfPeer } from '../../src/migration/readiness.ts';

function report(run: number, runtime: string, plugin = '1.0.2'): PeerMessage {
  const counts = { epoch: 1, recordsAtStart: 0, records: 0, applied: 0 };
  return { t: 'progress', run, runtime, plugin, hasQuorum: false, prepared: '', ...counts };
}

const DECLARATION: PeerMessage = { t: 'supports', run: 1, runtime: 6, plugin: 5 };

it("a peer's declaration lasts as long as its process, which may be rolled back", () => {
  const declaredAfter = (...messages: PeerMessage[]) => messages.reduce(withBuild, {}).build?.declared;
  expect(declaredAfter(DECLARATION, report(1, '0.5.0'))).toEqual({ runtime: 6, plugin: 5 });
  expect(declaredAfter(DECLARATION, report(2, '0.5.0'))).toBeUndefined();
});

it("a peer's declaration decides whether its objection is to the feature version", () => {
  expect(readinessOfPeer('objects', 3, 2)).toEqual({ kind: 'unsupported', featureVersion: 3 });
  expect(readinessOfPeer('objects', 3, 3)).toEqual({ kind: 'refused', detail: 'objects' });
});

it('a peer that answers is never taken for unreachable', () => {
  expect(readinessOfPeer('is unreachable', 3, null).kind).toBe('refused');
});
