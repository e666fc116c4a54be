import { expect, it } from 'vitest';
import { afterIn, extended, NEW_SESSION, type Position } from '../src/index.ts';

it('a session token resets with each epoch, whose initial state includes all earlier writes', () => {
  const at = (epoch: number, counter: number): Position<'causal'> => ({
    class: 'causal',
    epoch,
    dot: { node: 'a', counter },
    context: { b: 2 },
  });
  const one = extended(extended(NEW_SESSION, at(1, 5)), at(1, 3));
  expect(one).toEqual({ epoch: 1, seen: { a: 5, b: 2 } });
  expect(afterIn(one, 1)).toEqual({ a: 5, b: 2 });
  expect(afterIn(one, 2)).toEqual({});
  expect(afterIn(one, 0)).toBeNull();
  expect(extended(one, at(2, 1))).toEqual({ epoch: 2, seen: { a: 1, b: 2 } });
  expect(extended(extended(one, at(2, 1)), at(1, 9))).toEqual({ epoch: 2, seen: { a: 1, b: 2 } });
});
