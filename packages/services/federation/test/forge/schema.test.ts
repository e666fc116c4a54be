import { expect, it } from 'vitest';
import { conform, list, nullable, object } from '../../src/forge/schema.ts';

const SCHEMA = object<{ id: unknown; nodes: unknown }>(
  {
    id: nullable({ type: 'string', pattern: '^[a-z]+$' }),
    nodes: list(object({ epoch: { type: 'integer', minimum: 0 } })),
  },
  ['nodes'],
);

it('drops unknown members at every depth, and leaves its input unchanged', () => {
  const input = { id: null, extra: 1, nodes: [{ epoch: 1, extra: 2 }] };
  expect(conform(input, SCHEMA, 'body')).toEqual({ id: null, nodes: [{ epoch: 1 }] });
  expect(input.extra).toBe(1);
});

it.each([
  [[], 'body must be of type object'],
  [{}, 'body.id is missing'],
  [{ id: 1 }, 'body.id must be of type string or null'],
  [{ id: 'A' }, 'body.id must match ^[a-z]+$'],
  [{ id: 'a', nodes: [{ epoch: Infinity }] }, 'body.nodes[0].epoch must be of type integer'],
  [{ id: 'a', nodes: [{ epoch: -1 }] }, 'body.nodes[0].epoch must be >= 0'],
])('rejects %j and names the member', (input, message) => {
  expect(() => conform(input, SCHEMA, 'body')).toThrow(`Invalid request: ${message}.`);
});
