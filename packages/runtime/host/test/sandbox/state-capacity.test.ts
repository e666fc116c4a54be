import { startLineage, type Descriptor } from '@hypersync/interface';
import { expect, it } from 'vitest';
import type { ClusterMember } from '../../src/epoch/epoch.ts';
import { EpochMember } from '../../src/member/epoch-member.ts';
import type { EpochKind } from '../../src/epoch-kinds/epoch-kind.ts';
import { kindOf } from '../../src/epoch-kinds/kind-of.ts';
import { stateLimitOf } from '../../src/plugins/state-capacity.ts';

const declaring = { guarantee: 'convergent', limits: { stateBytes: { setting: 'room', default: 100 } } } as Descriptor;
const silent = { guarantee: 'convergent' } as Descriptor;
const epochOf = (size: number) => ({
  number: 1,
  mechanism: 'own',
  config: {},
  members: Array.from({ length: size }, (_, i) => ({ id: `n${i}` }) as ClusterMember),
});

const stateCapacity = (descriptor: Descriptor, init: Parameters<EpochKind['capacity']>[1], storedBytes?: number) =>
  kindOf(descriptor).capacity(descriptor, init, storedBytes);

it('the state limit comes from the declared setting, its default, or a conventional setting', () => {
  expect(stateLimitOf(declaring, { room: 700, maxBytes: 5 })).toBe(700);
  expect(stateLimitOf(declaring, {})).toBe(100);
  expect(stateLimitOf(silent, { maxStateBytes: 300 })).toBe(300);
  expect(stateLimitOf(silent, { maxBytes: 'many' })).toBeNull();
});

it('a sandbox has room for the full state of each of two to eight writers, including removed ones', () => {
  expect([1, 3, 50].map((size) => stateCapacity(declaring, epochOf(size)))).toEqual([200, 300, 800]);
  expect(stateCapacity(declaring, { ...epochOf(1), lineage: startLineage(1, ['a', 'b', 'c', 'd']) })).toBe(400);
});

it('a sandbox has room for a stored or inherited state that exceeds the limit', () => {
  const genesis = { epoch: epochOf(1), transferred: { kind: 'own', state: new Uint8Array(500) } } as const;
  const plugin = { descriptor: { ...declaring, capabilities: {} } };
  const member = new EpochMember('n0', genesis, {} as never, { plugin, snapshots: () => ({}) } as never);
  expect([member.capacityFor(0), member.capacityFor(900)]).toEqual([1000, 1800]);
});

it('a total-order mechanism gets no room for a state', () => {
  expect(stateCapacity({ ...silent, guarantee: 'total-order' }, epochOf(3), 900)).toBe(0);
});
