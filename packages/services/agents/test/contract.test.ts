import { describe } from 'vitest';
import { CONTRACTS, open } from './gateway-contract.ts';

describe('the in-process gateway', () => {
  for (const contract of CONTRACTS) contract((options = {}) => open(options));
});
