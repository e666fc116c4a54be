import { expect, it } from 'vitest';
import { HttpError } from '../src/https.ts';
import { expandVolumes, type Claim } from '../src/volumes.ts';
import { claim, ids } from './fixtures.ts';

async function expand(claims: readonly Claim[], wanted: object = {}, refusal?: Error) {
  const requests: string[] = [];
  const obstacle = await expandVolumes(claims, ids(2), { data: { size: '20Gi', className: '', ...wanted } }, (name) => {
    requests.push(name);
    return refusal === undefined ? Promise.resolve() : Promise.reject(refusal);
  });
  return { requests, ...obstacle };
}

it('expands the smaller claims that are in use, and waits until their volumes have grown', async () => {
  const unused = [claim('data-hs-2', '8Gi'), claim('installation-hs-0', '1Gi')];
  expect(await expand([claim('data-hs-0', '20G'), claim('data-hs-1', '20480Mi'), ...unused])).toMatchObject({
    requests: ['data-hs-0'],
    kind: 'waiting',
  });
  expect(await expand([claim('data-hs-0', '20Gi', { capacity: { storage: '8Gi' } })])).toMatchObject({
    requests: [],
    kind: 'waiting',
  });
  expect(await expand([claim('data-hs-0', '1Ti'), claim('data-hs-1', '8Gi', { phase: 'Pending' })])).toEqual({
    requests: [],
  });
});

it('reports why Kubernetes cannot expand a volume', async () => {
  const refusal = new HttpError(403, '{"message":"the class must support resize"}');
  expect(await expand([claim('data-hs-0', '8Gi')], {}, refusal)).toMatchObject({
    kind: 'blocked',
    message: expect.stringContaining('must support resize'),
  });
  const conditions = [{ type: 'ControllerResizeError', message: 'The pool is full.' }, { type: 'Resizing' }];
  expect(await expand([claim('data-hs-0', '20Gi', { capacity: { storage: '8Gi' }, conditions })])).toMatchObject({
    kind: 'failing',
    message: expect.stringContaining('The pool is full.'),
  });
});

it('is blocked by a claim of another class', async () =>
  expect(await expand([claim('data-hs-0', '8Gi')], { className: 'fast' })).toMatchObject({
    requests: [],
    kind: 'blocked',
  }));
