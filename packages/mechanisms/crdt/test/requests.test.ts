// @module-tag slow
import { describe, expect, it } from 'vitest';
import { Writers } from '@hypersync/consensus-kit';
import type { Json } from '@hypersync/interface';
import type { Context } from '../src/api/context.ts';
import { decodeContext, encodeContext } from '../src/api/context-codec.ts';
import { Application, bytes, SECOND, SMALL } from './application.ts';

const key = 'k';

/** A cluster with every type, siblings, and a key and a field with two types. */
function populated(featureVersion = 4): Application {
  const app = new Application(['a', 'b'], { featureVersion });
  app.partition();
  app.call('a', 'counter.add', { key: 'counter', amount: -42 });
  app.call('a', 'text.insert', { key: 'text', text: 'hé😀' });
  app.call('a', 'set.add', { key: 'set', element: 'x"' });
  app.call('a', 'list.insert', { key: 'list', values: ['é\n"', '', { base64: '/wABAg==' }] });
  app.call('a', 'register.set', { key: 'plain', value: 'v' });
  app.call('a', 'counter.add', { key: 'map', path: ['__proto__', 'n'], amount: 1, type: 'g-counter' });
  app.call('a', 'text.insert', { key: 'map', path: ['f'], text: 't' });
  app.call('b', 'register.set', { key: 'map', path: ['f'], value: 'r' });
  for (const id of ['a', 'b']) app.call(id, 'register.set', { key: 'siblings', value: id, type: 'mv-register' });
  app.call('a', 'counter.add', { key: 'two', amount: 5 });
  app.call('b', 'register.set', { key: 'two', value: 'none' });
  app.settle();
  return app;
}

describe.each([3, 4])('the key requests at feature version %i', (version) => {
  it('return typed values as text or JSON, in the order of their keys', () => {
    const lines = populated(version)
      .export('b')
      .flatMap(({ key, values }) =>
        values.map(({ type = '-', value }) => `${key} ${type} ${Buffer.from(value).toString()}`),
      );
    expect(lines).toEqual([
      'counter pn-counter -42',
      String.raw`list list ["é\n\"","",{"base64":"/wABAg=="}]`,
      'map or-map {"__proto__":{"n":1},"f":{"conflict":["r","t"]}}',
      'plain - v',
      String.raw`set or-set ["x\""]`,
      'siblings mv-register a',
      'siblings mv-register b',
      'text text hé😀',
      'two pn-counter 5',
      'two - none',
    ]);
  });

  it('import exactly what was saved, in place of what the keys held', () => {
    const entries = populated(version).export('a');
    for (const app of [populated(version), new Application()]) {
      app.call('a', 'set.add', { key: 'set', element: 'later' });
      app.settle();
      app.ask('b', { type: 'import', entries });
      app.settle();
      app.restart('a');
      expect(app.export('a')).toEqual(entries);
      expect(app.call('a', 'counter.add', { key: 'counter', amount: 2 })['value']).toBe(-40);
    }
  });

  it('delete every type, report each delete once and free all space', () => {
    const app = populated(version);
    const keys = app.export('a').map((entry) => entry.key);
    const { decisions } = app.site('a');
    expect(
      decisions
        .splice(0)
        .filter(({ change }) => change === undefined)
        .map((each) => each.key),
    ).toEqual(['plain']);
    for (const each of keys) expect([app.delete('b', each), app.delete('b', each)]).toEqual([true, false]);
    app.settle();
    expect(decisions.map((each) => [each.key, each.change])).toEqual(keys.map((each) => [each, 'delete']));
    expect([app.export('a'), app.detail('a', 'stateBytes'), app.detail('b', 'garbageBytes')]).toEqual([[], 0, 0]);
  });
});

describe('an import', () => {
  it('leaves no record in a sealed state', () => {
    const app = new Application(['a', 'b']);
    app.partition();
    app.ask('a', { type: 'import', entries: [{ key, values: [{ value: bytes('v') }] }] });
    for (const id of ['a', 'b']) app.stop(id, 1_000);
    app.heal();
    app.run(6 * SECOND);
    const next = new Application(['x', 'y'], { inheritance: { kind: 'own', state: app.site('a').sealed!.state } });
    expect(next.detail('x', 'entries')).toBe(1);
  });

  it('replicates an object that is larger than a message', () => {
    const app = new Application(['a', 'b']);
    app.ask('a', {
      type: 'import',
      entries: [{ key, values: [{ type: 'text', value: bytes('x'.repeat(4_300_000)) }] }],
    });
    app.settle();
    expect(app.detail('b', 'elements')).toBe(4_300_000);
    expect(Math.max(...app.log.map((message) => message.bytes.length))).toBeLessThan(300_000);
    expect(() => app.get('b', key)).toThrow('contextOnly');
  });

  it.each([
    ['malformed', { type: 'or-map', value: bytes('{}'), saved: Uint8Array.of(5, 1, 0, 1, 9) }],
    ['malformed', { type: 'g-counter', value: bytes('-1') }],
    ['overloaded', { type: 'text', value: new Uint8Array(900_000) }],
    ['too-large', { value: new Uint8Array(1_048_577) }],
  ])('changes nothing if it is refused as %s', (problem, value) => {
    const app = new Application(['a'], SMALL);
    const entries = [
      { key: 'good', values: [{ value: bytes('v') }] },
      { key, values: [value] },
    ];
    expect(() => app.ask('a', { type: 'import', entries })).toThrow(problem);
    expect(app.export('a')).toEqual([]);
  });
});

describe('concurrent imports', () => {
  const counter = (name: string, total: number) => ({
    key: name,
    values: [{ type: 'pn-counter', value: bytes(String(total)) }],
  });

  it.each([
    ['separate requests', 0],
    ['retries of one request', 7],
  ])('leave one copy of every type and no garbage as %s', (_, session) => {
    const entries = populated().export('a');
    const app = new Application();
    for (const sequence of [1, 2]) {
      app.partition();
      for (const id of ['a', 'b', 'c']) {
        app.ask(id, { type: 'import', entries }, [session, sequence]);
        app.restart(id);
      }
      app.run(6 * SECOND);
      app.settle();
      expect([app.export('a'), app.detail('a', 'garbageBytes')]).toEqual([entries, 0]);
      app.call('b', 'counter.add', { key: 'counter', amount: 1 });
    }
  });

  it.each([
    ['one record', 0],
    ['several records', 2_100],
  ])("leave one copy of each text and list when they replace others' counter shares, with %s", (_, padding) => {
    const saved = populated().export('a');
    const padded = Array.from({ length: padding }, (__, i) => counter(`n${1_000 + i}`, i));
    const entries = [...saved, ...padded].sort((x, y) => (x.key < y.key ? -1 : 1));
    const app = new Application();
    for (const id of ['a', 'b', 'c']) {
      app.call(id, 'counter.add', { key: 'counter', amount: 1 });
      app.call(id, 'counter.add', { key: 'map', path: ['nested'], amount: 1 });
    }
    app.settle();
    app.partition();
    for (const id of ['a', 'b']) app.ask(id, { type: 'import', entries });
    app.settle();
    expect(app.export('c')).toEqual(entries);
  });

  it('keep the additions that followed each of them', () => {
    const entries = populated().export('a');
    const app = new Application(['a', 'b']);
    app.partition();
    for (const id of ['a', 'b']) {
      app.ask(id, { type: 'import', entries });
      app.call(id, 'counter.add', { key: 'counter', amount: 1 });
      app.call(id, 'set.add', { key: 'set', element: id });
      app.call(id, 'text.insert', { key: 'text', text: id });
    }
    app.settle();
    expect(['counter', 'set', 'text'].map((each) => app.get('a', each)['value'])).toEqual([
      -40,
      ['a', 'b', 'x"'],
      'ahé😀b',
    ]);
  });

  it('are decided key by key, while a member is absent', () => {
    const entries = Array.from({ length: 2_100 }, (_, i) => counter(`k${1_000 + i}`, i));
    const app = new Application();
    app.crash('c');
    app.partition();
    app.ask('a', { type: 'import', entries: entries.slice(0, -10) });
    app.ask('b', { type: 'import', entries: entries.slice(10, 500) });
    app.ask('b', { type: 'import', entries: entries.slice(500) });
    app.settle();
    expect(app.export('a')).toEqual(entries);
  });

  it('yield to the latest, and to an import that has seen them even if its clock is behind', () => {
    const app = new Application();
    const restore = (id: string, total: number, wall: number): void => {
      app.step(id, [{ t: 'clock', earliest: wall, latest: wall }]);
      app.ask(id, { type: 'import', entries: [counter(key, total)] });
    };
    app.crash('c');
    app.partition();
    restore('a', 1, 1e15);
    restore('b', 2, SECOND);
    app.settle();
    expect(app.get('b', key)['value']).toBe(1);
    restore('b', 4, SECOND);
    app.start('c');
    app.settle();
    expect(app.get('c', key)['value']).toBe(4);
  });
});

describe('an edit with a context', () => {
  it("resolves indexes against its read at any member, and spares others' characters", () => {
    const app = new Application();
    const { context } = app.call('a', 'text.insert', { key, text: 'hello big world' });
    app.call('b', 'text.insert', { key, index: 12, text: 'XX', context });
    app.call('c', 'text.delete', { key, index: 5, length: 4, context });
    app.settle();
    expect(app.detail('a', 'collected')).toBeGreaterThan(0);
    const second = app.call('a', 'text.insert', { key, index: 7, text: ',!', context });
    app.call('b', 'text.delete', { key, index: 8, length: 9, context: second.context });
    expect(app.get('b', key)['value']).toBe('hello,XX');
  });

  it('removes only the entries that it has seen or written', () => {
    const app = new Application(['a']);
    const { context } = app.call('a', 'map.put', { key, path: ['m'], field: 'seen', value: '1' });
    app.call('a', 'map.put', { key, path: ['m'], field: 'unseen', value: '2' });
    const second = app.call('a', 'set.add', { key, path: ['m', 'own'], element: 'e', context });
    app.call('a', 'map.remove', { key, field: 'm', context: second.context });
    expect(app.get('a', key)['value']).toEqual({ m: { unseen: '2' } });
  });

  it('waits for the context while later writes of its session overtake it', () => {
    const app = new Application();
    const { context } = app.call('a', 'text.insert', { key, text: 'x' });
    app.request('b', { type: 'call', name: 'text.insert', input: { key, text: 'y', context } });
    for (let i = 0; i < 20; i++) app.request('b', { type: 'delete', key: 'other' });
    app.run(SECOND);
    expect(app.get('b', key)['value']).toBe('xy');
  });

  it('is refused while the member cannot catch up with the context', () => {
    const app = new Application();
    app.partition();
    const { context } = app.call('a', 'text.insert', { key, text: 'x' });
    expect(() => app.call('b', 'text.delete', { key, index: 0, length: 1, context })).toThrow('has not received');
  });

  it('is refused after a seal has renumbered the state', () => {
    const { context } = new Application(['a']).get('a', key);
    const later = new Application(['a'], { epoch: 2 });
    expect(() => later.call('a', 'text.insert', { key, text: 'x', context })).toThrow('before a migration');
  });

  it("cannot reach another key's elements", () => {
    const app = new Application(['a']);
    const writers = new Writers({ self: 'a', members: [{ id: 'a', weight: 1 }], epoch: 1 });
    const other = app.call('a', 'text.insert', { key: 'other', text: 'kept' });
    app.call('a', 'text.insert', { key, text: 'mine' });
    const context = encodeContext(decodeContext(other.context, 'other', writers) as Context, key, writers);
    app.call('a', 'text.delete', { key, index: 0, length: 4, context });
    expect(app.get('a', 'other')['value']).toBe('kept');
  });

  it('works without a list of dots until somebody else deletes', () => {
    const app = new Application(['a']);
    for (let i = 0; i < 100; i++) app.call('a', 'text.insert', { key, index: 0, text: 'x' });
    const { context } = app.call('a', 'text.insert', { key, text: 'end' });
    app.call('a', 'text.insert', { key, index: 50, text: 'new' });
    app.call('a', 'text.delete', { key, index: 0, length: 100, context });
    expect(app.get('a', key)['value']).toBe('newend');
    expect(() => app.call('a', 'text.delete', { key, index: 0, length: 1, context })).toThrow('Read the key again');
  });

  it.each<[string, string, Record<string, Json>]>([
    ['split a character', 'text.insert', { index: 1, text: 'x' }],
    ['split a character', 'text.delete', { index: 0, length: 1 }],
    ['split a character', 'text.delete', { index: 1, length: 1 }],
    ['surrogate', 'text.insert', { text: '\ud83d' }],
    ['of length 2', 'text.delete', { index: 0, length: 3 }],
    ['another key', 'text.insert', { key: 'other', text: 'x' }],
    ['damaged', 'text.insert', { text: 'x', context: 'AQ' }],
    ['has the type text', 'counter.add', { amount: 1 }],
    ['only grows', 'counter.add', { amount: -1, type: 'g-counter' }],
    ['1024 bytes', 'set.add', { element: 'é'.repeat(513) }],
    ['base64', 'list.insert', { values: [{}] }],
    ['no list to keep', 'object.repair', { keep: 'list' }],
  ])('says "%s" when it refuses %s', (detail, name, input) => {
    const app = new Application(['a']);
    const { context } = app.call('a', 'text.insert', { key, text: '😀' });
    expect(() => app.call('a', name, { key, context, ...input })).toThrow(detail);
  });
});

it('a repair keeps one type of a key or field, which can then be edited', () => {
  const app = populated();
  expect(app.get('a', 'two')['siblings']).toHaveLength(2);
  expect(() => app.call('a', 'counter.add', { key: 'two', amount: 1 })).toThrow('object.repair');
  app.call('a', 'object.repair', { key: 'two', keep: 'pn-counter' });
  app.call('a', 'object.repair', { key: 'map', path: ['f'], keep: 'text' });
  expect(app.call('a', 'counter.add', { key: 'two', amount: 1 })['value']).toBe(6);
  expect(app.get('a', 'map')['value']).toMatchObject({ f: 't' });
});

it('a deleted counter keeps only the increments that no delete has seen', () => {
  const app = new Application();
  app.call('a', 'counter.add', { key, amount: 100 });
  app.settle();
  app.partition(['a', 'c']);
  app.delete('b', key);
  app.call('a', 'counter.add', { key, amount: 10 });
  app.run(SECOND);
  app.partition();
  app.delete('c', key);
  app.call('a', 'counter.add', { key, amount: 1 });
  app.settle();
  expect([app.get('b', key)['value'], app.detail('b', 'garbageBytes')]).toEqual([1, 0]);
});

describe('a retry at another member', () => {
  it('is recognized after a broadcast, a state transfer and a restart', () => {
    const app = new Application(['a', 'b']);
    const add = (id: string) => app.call(id, 'counter.add', { key, amount: 5 }, [7, 1])['value'];
    add('a');
    app.run(5_000);
    expect(add('b')).toBe(5);
    app.continueEpoch(['b', 'c']);
    app.settle();
    app.restart('c');
    expect(add('c')).toBe(5);
  });

  it('is taken back after a partition, even if its session has moved on', () => {
    const app = new Application();
    app.partition();
    for (const id of ['c', 'b', 'a']) {
      app.call(id, 'counter.add', { key, amount: 1_000 }, [7, 1]);
      app.call(id, 'list.insert', { key: 'list', values: ['once'] }, [7, 2]);
      app.restart(id);
    }
    for (let i = 0; i < 40; i++) app.call('a', 'counter.add', { key, amount: 1 }, [7, 3 + i]);
    app.call('c', 'counter.add', { key, amount: 2 });
    app.settle();
    expect([app.get('c', key)['value'], app.get('c', 'list')['value']]).toEqual([1_042, ['once']]);
  });
});
