import { sha512Hex } from '@hypersync/base';
import { expect, it } from 'vitest';
import type { ObjectStore } from '../src/store.ts';
import { HEAD_KEY, headBytes, indexBytes, keyOf } from '../src/tree/format.ts';
import { findVersion } from '../src/tree/read.ts';

const unused = (): Promise<never> => Promise.reject(new Error('The test only reads.'));

/** Returns a bucket whose tree lists one file, and whose responses have no ETag. */
function bucketListing(path: string): ObjectStore {
  const index = indexBytes(new Map([[path, { sequence: 1, sha512: sha512Hex(new Uint8Array()), size: 0 }]]));
  const ref = { sequence: 1, sha512: sha512Hex(index), size: index.length };
  const objects = new Map([
    [HEAD_KEY, headBytes(ref)],
    [keyOf(ref), index],
  ]);
  const get: ObjectStore['get'] = (key) => Promise.resolve({ bytes: objects.get(key)!, etag: '' });
  return { location: 's3://bucket', get, put: unused, delete: unused, list: unused, signedUrl: unused };
}

it('finds a new version of a tree even if the responses have no ETag', async () => {
  const known = (await findVersion(bucketListing('old.json')))!;
  expect(await findVersion(bucketListing('old.json'), known)).toBe(known);
  expect((await findVersion(bucketListing('new.json'), known))?.files.has('new.json')).toBe(true);
});
