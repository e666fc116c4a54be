import { describe, expect, it } from 'vitest';
import { cloneFields } from '../src/replica/clone-fields.ts';

class Counter {
  count = 0;

  clone(): Counter {
    return cloneFields(this);
  }
}

class Example {
  counter = new Counter();
  list = [1];
  set = new Set([1]);
  nested = new Map([['a', new Map([['b', new Counter()]])]]);
  record = { shared: true };
}

describe('cloneFields', () => {
  it('returns an equal object of the same class', () => {
    expect(cloneFields(new Example())).toStrictEqual(new Example());
  });

  it('leaves the original unchanged when the collections and parts of the copy change', () => {
    const original = new Example();
    const copy = cloneFields(original);
    copy.counter.count++;
    copy.list.push(2);
    copy.set.add(2);
    copy.nested.get('a')!.get('b')!.count++;
    expect(original).toStrictEqual(new Example());
  });

  it('shares plain objects with the original', () => {
    const original = new Example();
    expect(cloneFields(original).record).toBe(original.record);
  });
});
