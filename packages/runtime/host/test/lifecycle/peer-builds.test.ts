import { expect, it } from 'vitest';
import type { PeerMessage } from '../../src/epoch/peer-messages.ts';
import { supportOf, withBuild } from '../../src/health/peer-status.ts';
import { readinessOfPeer } from '../../src/migration/readiness.ts';

function report(run: number, runtime: string, plugin = '1.0.2'): PeerMessage {
  const counts = { epoch: 1, recordsAtStart: 0, records: 0, applied: 0 };
  return { t: 'progress', run, runtime, plugin, hasQuorum: false, prepared: '', ...counts };
}

const call = (topic: string): PeerMessage => ({ t: 'call', id: 1, topic, bytes: new Uint8Array() });
const DECLARATION: PeerMessage = { t: 'supports', run: 1, runtime: 3, plugin: 3 };

it.for([
  ['a declaration, whatever the numbers are', [DECLARATION, report(1, '0.2.0', '1.0.0')], { runtime: 3, plugin: 3 }],
  ['the report after a rollback', [DECLARATION, report(2, '0.2.0', '1.0.1')], { runtime: 2, plugin: 2 }],
  ['the number of 0.3.0, before its first call', [report(1, '0.3.0')], { runtime: 3, plugin: 3 }],
  ['the calls of a renumbered 0.3.0', [report(1, '0.2.0'), call('upgrades')], { runtime: 3, plugin: 3 }],
  ['the calls of a renumbered 0.2.0', [report(1, '7.0.0'), call('personal data')], { runtime: 2, plugin: 3 }],
  ['the last process only', [report(1, '8.0.0'), call('upgrades'), report(2, '7.0.0')], { runtime: 2, plugin: 3 }],
] as const)("a peer's support follows from %s", ([, messages, expected]) => {
  expect(supportOf(messages.reduce(withBuild, {}), 'pbft')).toEqual(expected);
});

it('a peer that has announced nothing has no known support', () => {
  expect(supportOf(withBuild({}, call('upgrades')), 'pbft')).toBeNull();
});

it("a peer's declaration decides whether its objection is to the feature version", () => {
  expect(readinessOfPeer('objects', 3, 2)).toEqual({ kind: 'unsupported', featureVersion: 3 });
  expect(readinessOfPeer('objects', 3, 3)).toEqual({ kind: 'refused', detail: 'objects' });
});

it('a peer that answers is never taken for unreachable', () => {
  expect(readinessOfPeer('is unreachable', 3, null).kind).toBe('refused');
});
