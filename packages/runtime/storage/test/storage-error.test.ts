import { expect, it } from 'vitest';
import { storageError } from '../src/storage-error.ts';

it.for([
  ['EACCES', /permissions/],
  ['ENOENT', /broken link/],
  ['ENOSPC', /Free disk space/],
] as const)('the remedy for a storage failure fits the system error %s', ([code, remedy]) => {
  const error = storageError(Object.assign(new Error(code), { code }), 'Cannot open data');
  expect(error.toJSON()).toMatchObject({ code: 'HS-2027', hint: expect.stringMatching(remedy) });
});
