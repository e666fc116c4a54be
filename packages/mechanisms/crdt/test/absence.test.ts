// @module-tag slow
import { describe, expect, it } from 'vitest';
import { Application, SECOND, SMALL } from './application.ts';

const key = 'k';

describe('while a member is absent', () => {
  it('the others collect their tombstones, and its own edits merge later', () => {
    const app = new Application();
    app.call('a', 'list.insert', { key, values: ['old'] });
    app.call('a', 'counter.add', { key: 'gone', amount: 1 });
    app.settle();
    app.partition(['a', 'b']);
    app.call('c', 'list.insert', { key, values: ['offline'] });
    app.delete('b', 'gone');
    app.run(3 * SECOND);
    for (let i = 0; i < 300; i++) {
      const id = i % 3 === 0 ? 'a' : 'b';
      if (i === 10) app.restart('a');
      if (i % 50 === 49) app.continueEpoch(['a', 'b', 'c'], { absent: ['c'] });
      const { context } = app.call(id, 'list.insert', { key, values: [`${i}`] });
      app.call(id, 'list.delete', { key, index: 0, length: 1, context });
      app.run(20_000);
    }
    app.run(SECOND);
    expect([app.detail('a', 'tombstones'), app.detail('a', 'logDots'), app.detail('a', 'absent')]).toEqual([1, 0, 1]);
    app.enter('c');
    app.settle();
    expect([app.get('c', key)['value'], app.get('c', 'gone')['type']]).toEqual([['299', 'offline'], null]);
  });

  it('a present peer is repaired within two rounds, however many are absent', () => {
    const app = new Application(['a', 'b', 'c', 'd', 'e', 'f', 'g']);
    app.partition(['a', 'b']);
    app.call('a', 'counter.add', { key, amount: 0 });
    app.run(10 * SECOND);
    for (let total = 1; total <= 10; total++) {
      app.partition();
      app.call('a', 'counter.add', { key, amount: 1 });
      app.partition(['a', 'b']);
      app.run(200_000);
      expect(app.get('b', key)['value']).toBe(total);
    }
  });

  it('both sides can fill their quota, merge, admit a new member and free space', () => {
    const app = new Application(['a', 'b'], SMALL);
    const put = (id: string, name: string) => app.call(id, 'register.set', { key: name, value: 'x'.repeat(900_000) });
    app.partition();
    for (const name of ['a1', 'a2', 'b1', 'b2']) put(name[0]!, name);
    app.continueEpoch(['a', 'b', 'c']);
    app.partition(['a', 'b']);
    app.run(SECOND);
    app.settle();
    expect(() => put('c', key)).toThrow('overloaded');
    for (const name of ['a1', 'a2', 'b1']) expect(app.delete('c', name)).toBe(true);
    expect(() => put('c', key)).not.toThrow();
  });
});

it.each([null, 5])('a new member serves nothing until it has fetched a state with the value %s', (amount) => {
  const app = new Application(['a']);
  if (amount !== null) app.call('a', 'counter.add', { key, amount });
  app.partition(['b', 'c']);
  app.continueEpoch(['a', 'b', 'c']);
  app.run(3 * SECOND);
  app.restart('b');
  expect(app.site('b').mechanism.status().ready).toBe(false);
  expect(() => app.get('b', key)).toThrow('no-quorum');
  app.settle();
  app.partition();
  app.restart('b');
  expect(app.get('b', key)['value']).toBe(amount);
});
