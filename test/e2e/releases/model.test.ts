import { rememberSignatures } from '@hypersync/testkit';
import { beforeAll, test } from 'vitest';
import { seedRange } from '../../seed.ts';
import { IS_LONG } from '../../strict.ts';
import { checkSeed } from './model/check-seed.ts';

beforeAll(rememberSignatures);

test.for(seedRange(IS_LONG ? 6 : 1))(
  'seed %i: commands do what was asked and planned, and hosts follow',
  { timeout: 1_200_000 },
  (seed) => checkSeed(seed, IS_LONG ? 80 : 15),
);
