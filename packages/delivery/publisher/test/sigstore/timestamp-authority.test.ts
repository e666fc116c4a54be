import { expect, it } from 'vitest';
import { hasPortableTime, preferPortableTime } from '../../src/sigstore/timestamp-authority.ts';

it.each([
  [['', '.123'], 1, true],
  [['.12', '.1', '.123', ''], 3, true],
  [['.123456', ''], 1, false],
  [Array(20).fill('.1'), 8, false],
])(
  'asks again for a timestamp only if a millisecond may have lost its zeros: %j',
  async (fractions, count, isPortable) => {
    let requests = 0;
    const reply = await preferPortableTime(async () => Buffer.from(`20270101120000${fractions[requests++]}Z`));
    expect([requests, hasPortableTime(reply)]).toEqual([count, isPortable]);
  },
);
