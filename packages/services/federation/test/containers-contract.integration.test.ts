import { it } from 'vitest';
import { REAL_ENGINE_TEST } from '../../../../test/strict.ts';
import { Rig } from './handover-rig.ts';
import { startRealEngine } from './real-engine.ts';
import { CONTRACT } from './engine-contract.ts';

it(REAL_ENGINE_TEST, { timeout: 300_000 }, async ({ skip }) => {
  await using cleanup = new AsyncDisposableStack();
  const real = await startRealEngine(cleanup);
  if (typeof real === 'string') return skip(real);
  for (const [name, check] of Object.entries(CONTRACT)) {
    const rig = await Rig.open(real.host, `${real.registry}/app:1`);
    cleanup.defer(() => rig.close());
    await check(rig, real.registry).catch((cause: unknown) => {
      throw new Error(`The real engine fails the case "${name}".`, { cause });
    });
  }
});
