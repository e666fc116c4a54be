import { describe, it } from 'vitest';
import { standInRig } from './handover-rig.ts';
import { CONTRACT } from './engine-contract.ts';

describe('on the stand-in engine', () => {
  it.for(Object.entries(CONTRACT))('%s', async ([, check]) => check((await standInRig()).rig, '127.0.0.1:1'));
});
