import { expect, expectTypeOf, it } from 'vitest';
import { httpRequestOf, type Results } from '../../src/rest.ts';

it('fills in the path, encodes the query and leaves out undefined parameters', () => {
  const query = { keyEncoding: 'text', session: 'a&b', timeoutMs: undefined } as const;
  expect(httpRequestOf('putValue', { params: { key: 'a/b?' }, query, body: { value: 'blue' } })).toEqual({
    method: 'PUT',
    path: '/v1/values/a%2Fb%3F?keyEncoding=text&session=a%26b',
    headers: { 'content-type': 'application/json' },
    body: '{"value":"blue"}',
  });
  expect(httpRequestOf('getCluster')).toEqual({ method: 'GET', path: '/v1/cluster', headers: {}, body: null });
});

// The type checker runs this test: it fails if a line below `@ts-expect-error` compiles.
it('does not compile a call that the contract does not allow', () => {
  const calls = (cluster: Results['getCluster']) => [
    // @ts-expect-error The operation does not exist.
    httpRequestOf('getClusters'),
    // @ts-expect-error The path parameter is missing.
    httpRequestOf('getLease'),
    // @ts-expect-error The path parameter has the wrong type.
    httpRequestOf('getLease', { params: { lease: '7' } }),
    // @ts-expect-error The query parameter does not exist.
    httpRequestOf('getEpochs', { query: { from: 1 } }),
    // @ts-expect-error The operation has no body.
    httpRequestOf('getCluster', { body: {} }),
    // @ts-expect-error The body has no such field.
    httpRequestOf('moveLeader', { body: { target: 'n2' } }),
    // @ts-expect-error The result has no such field.
    cluster.mayFail,
  ];
  expectTypeOf<Results['getCluster']['mayStillFail']>().toEqualTypeOf<number>();
  expect(calls).toBeTypeOf('function');
});
