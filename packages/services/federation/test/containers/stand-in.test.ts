// @module-tag slow
import { describe, expect, it, vi } from 'vitest';
import { IS_LONG } from '../../../../../test/strict.ts';
import { Rescuer } from '../../src/containers/lifecycle/rescuer.ts';
import { CONTRACT } from './engine-contract.ts';
import { FAULTS, PREVIOUS_CONTAINERS, strikeAt } from './fault-cases.ts';
import { standInRig } from './handover-rig.ts';
import { MemoryStore } from './memory-store.ts';
import { TWO_HOST_CASES } from './two-host-cases.ts';

/** Starts no rescue process for the agents in this process, which must then roll their deploys back themselves. */
function withoutRescuers(): Disposable {
  return vi.spyOn(Rescuer.prototype, 'watch').mockResolvedValue();
}

describe('on the stand-in engine', () => {
  it.for(Object.entries(CONTRACT))('%s', async ([, check]) => check((await standInRig()).rig, '127.0.0.1:1'));

  it.for(Object.entries(TWO_HOST_CASES))('%s', async ([, check]) => {
    const { rig } = await standInRig();
    await check(rig, (await standInRig(rig.environment)).rig, new MemoryStore());
  });

  // The runs are concurrent, because some wait five seconds for a stop that was never sent.
  it('a container runs after each fault at each change of a deploy', { tags: ['slow'], timeout: 180_000 }, async () => {
    using _ = withoutRescuers();
    const faults = Object.entries(FAULTS).filter(([name]) => IS_LONG || !name.startsWith('SIGKILL'));
    const runs = faults.flatMap(([name, fault]) =>
      PREVIOUS_CONTAINERS.map(async (previous) => {
        for (let index = 0; index < previous.changes; index++) {
          const { rig } = await standInRig();
          await expect(strikeAt(rig, fault, previous, index), `${name}, ${previous.kind}`).resolves.toBe(true);
          await rig.close();
        }
      }),
    );
    await Promise.all(runs);
  });

  it.for(PREVIOUS_CONTAINERS)('those are all the changes that replace a container with $kind', async (previous) => {
    const { rig } = await standInRig();
    expect(await strikeAt(rig, FAULTS['a refused call'], previous, previous.changes)).toBe(false);
  });

  it('a container runs after a failed read in a deploy', { tags: ['slow'], timeout: 180_000 }, async () => {
    using _ = withoutRescuers();
    // Only the long run takes every read.
    const step = 3;
    const lanes = IS_LONG ? step : 1;
    const runs = PREVIOUS_CONTAINERS.flatMap((previous) =>
      Array.from({ length: lanes }, async (_, lane) => {
        let index = lane;
        while (await strikeAt((await standInRig()).rig, FAULTS['a refused call'], previous, index, /^GET/))
          index += step;
        expect(index).toBeGreaterThan(previous.changes);
      }),
    );
    await Promise.all(runs);
  });
});
