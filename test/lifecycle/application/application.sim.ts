// Each life passes as it is. With a bug in the node, the reference must notice.
import { Application as Guard } from '@hypersync/state';
import { expect, it, vi } from 'vitest';
import { Comparison } from '../../../packages/runtime/host/src/integrity/comparison.ts';
import { expectPromisesKept } from '../expect-life.ts';
import { replay, type Life } from '../life.ts';
import { parseScript } from '../script.ts';

function lifeWith(...events: readonly string[]): Promise<Life> {
  return replay(parseScript(['size 3', 'state inline', '+0 await-ready a b c', ...events].join('\n'), 'test'));
}

it('a member whose code throws starts again from a restored state, and must do so', async () => {
  const events = ['+0 write a 2', '+0 throw b once', '+0 write a 2'];
  const life = await lifeWith(...events);
  expectPromisesKept(life);
  expect(life.tally.get('lives with exception', 'once')).toBe(1);

  const apply: Guard['apply'] = Reflect.get(Guard.prototype, 'apply');
  using _ = vi.spyOn(Guard.prototype, 'apply').mockImplementation(function (this: Guard, value, position) {
    try {
      return apply.call(this, value, position);
    } catch {
      return this.own.apply(value, { ...position, key: null, version: 1 }) ?? null;
    }
  });
  expect((await lifeWith(...events)).violation?.promise).toBe('right-state');
});

it('a member whose state differs in silence stops serving within ten seconds, and must do so', async () => {
  const events = ['+0 differ b state always', '+0 write a 1', '+12000 wait'];
  const life = await lifeWith(...events);
  expectPromisesKept(life);
  expect(life.story.join('\n')).toContain('b no longer differs');

  using _ = vi.spyOn(Comparison.prototype, 'run').mockResolvedValue();
  using __ = vi.spyOn(Comparison.prototype, 'compareCheckpoints').mockReturnValue();
  expect((await lifeWith(...events)).violation).toMatchObject({
    promise: 'right-state',
    message: expect.stringMatching(/^b (is ready with a wrong state|gives a wrong answer after \d+ ms)/),
  });
});

it('a member that is behind takes no unconfirmed state from a leader that differs, and must not', async () => {
  const events = ['+0 crash c', '+1000 differ leader state always', '+0 write leader 48', '+0 start c'];
  const life = await lifeWith(...events);
  expectPromisesKept(life);
  expect(life.tally.get('lives with difference on', 'a leader')).toBe(1);

  using _ = vi.spyOn(Comparison.prototype, 'onCheckpoint').mockResolvedValue();
  expect((await lifeWith(...events)).violation).toMatchObject({
    promise: 'right-state',
    message: expect.stringMatching(/^c takes the wrong state of [ab]$/),
  });
});

it('a rolling deploy switches the rules, and no member may use its newest before that', async () => {
  const events = ['a', 'b', 'c'].flatMap((name) => [`+0 deploy ${name} 1,2`, `+0 await-ready ${name}`, '+0 write a 2']);
  const life = await lifeWith(...events);
  expectPromisesKept(life);
  expect(life.tally.get('lives with a switch', 'of rules')).toBe(1);

  const enter: Guard['enter'] = Reflect.get(Guard.prototype, 'enter');
  using _ = vi.spyOn(Guard.prototype, 'enter').mockImplementation(function (this: Guard, rules) {
    return enter.call(this, { ...rules, version: Math.max(...this.own.ruleVersions!) });
  });
  expect((await lifeWith(...events)).violation?.promise).toBe('one-version');
});
