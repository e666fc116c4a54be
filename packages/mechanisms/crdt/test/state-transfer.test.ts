// @module-tag slow
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Writers } from '@hypersync/consensus-kit';
import type { MechanismInit } from '@hypersync/interface';
import { readImage } from '../src/storage/image.ts';
import plugin, { CrdtDocument, type TypeName } from '../src/index.ts';
import { deltaOf, hasTypeConflict, valuesOf } from '../src/objects.ts';
import { ReplicaState } from '../src/replica-state.ts';
import { encodeSealedState } from '../src/state-transfer.ts';
import { DRAFTS, history, NAME, settled, World } from './world.ts';

const TYPES = Object.keys(DRAFTS) as TypeName[];
const AFTER = ['a', 'b', 'c', 'd'];

function initOf(config: MechanismInit['config'] = {}): MechanismInit {
  const members = AFTER.map((id) => ({ id, weight: 1 }));
  return { self: 'b', members, epoch: 2, seed: 1, now: 0, config, applied: 0 };
}

/** The state with which a member of the next epoch begins. */
function inherited(state: Uint8Array): ReplicaState {
  const image = plugin.heritage!.image({ kind: 'own', state }, initOf())!;
  const { vector, entries, parts } = readImage(image, 2, new Writers(initOf()))!;
  const replica = new ReplicaState(AFTER.length);
  expect(replica.restore(vector, entries, parts)).toBe(true);
  return replica;
}

describe('the next epoch', () => {
  it.each(TYPES)('preserves a %s and accepts further mutations', async (type) => {
    await fc.assert(
      fc.property(history(type, 40), fc.array(DRAFTS[type], { maxLength: 12 }), (events, drafts) => {
        const world = new World(100);
        for (const event of events) world.play(event);
        world.settle();
        const states = world.replicas.map(({ state }) => encodeSealedState(state));
        expect(states[1]).toEqual(states[0]);
        expect(states[2]).toEqual(states[0]);
        const replica = inherited(states[0]!);
        expect(encodeSealedState(replica)).toEqual(states[0]);
        for (const draft of drafts) {
          const value = valuesOf(replica.node(NAME));
          expect(value).toEqual(world.value(0));
          const mutation = settled(draft, value);
          if (mutation === null || hasTypeConflict(replica, NAME, mutation)) continue;
          replica.join(deltaOf(replica, NAME, mutation, 1, 0)!);
          world.mutate(0, draft);
        }
        expect(valuesOf(replica.node(NAME))).toEqual(world.value(0));
      }),
      { numRuns: 40 },
    );
  });

  it('imports a text and a register that exceed the proposal size limit', () => {
    const document = new CrdtDocument(0, 1);
    const half = 'long text '.repeat(70_000);
    document.mutate('text', { type: 'text', action: 'insert', index: 0, text: half });
    document.mutate('text', { type: 'text', action: 'insert', index: half.length, text: half });
    const loaded = CrdtDocument.load(document.save(), 0, 1)!;
    expect(loaded.read('text')).toEqual([{ type: 'text', text: half + half }]);
    const value = new Uint8Array(1_048_576).fill(7);
    const image = plugin.heritage!.image({ kind: 'keyed', entries: [{ key: 'k', values: [value] }] }, initOf())!;
    expect(plugin.create(initOf(), image).status().detail['entries']).toBe(1);
  });

  it('rejects imported state that exceeds the configured limits', () => {
    const entries = ['j', 'k'].map((key) => ({ key, values: [new Uint8Array(600_000)] }));
    const image = (maxStateBytes: number) =>
      plugin.heritage!.image({ kind: 'keyed', entries }, initOf({ maxStateBytes }));
    expect(image(1_048_576)).toBeNull();
    expect(image(2_097_152)).not.toBeNull();
  });
});
