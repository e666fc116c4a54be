import { beforeEach, describe, expect, it } from 'vitest';
import type { Decision, Op, Position } from '@hypersync/interface';
import { CausalOracle } from '../../src/oracles/causal.ts';
import { ConvergentOracle } from '../../src/oracles/convergent.ts';
import { RegisterOracle } from '../../src/oracles/register.ts';
import type { SimNode } from '../../src/simulator/node.ts';
import { FINAL_READ_CLIENT, type Operation } from '../../src/simulator/operations.ts';
import type { ViolationKind } from '../../src/simulator/failures/violation.ts';
import { broken, decision, makeWorld } from '../fixtures/observed-world.ts';

const FOREIGN = { class: 'approximate', epoch: 1, round: 1, epsilon: 0 };

describe('register', () => {
  let w: ReturnType<typeof makeWorld<'register'>>;
  let oracle: RegisterOracle;
  const tag = (ts: number, writer = 'a', key = 'k'): Position<'register'> => ({
    class: 'register',
    epoch: 1,
    key,
    ts,
    writer,
  });
  const read = (position: Position<'register'>, ...values: Uint8Array[]) => {
    const operation = w.newOperation(oracle, { kind: 'read', level: 'linearizable' });
    oracle.values(operation, w.a, position, values);
  };
  const done = (operation: Operation<'register'>, position: Position<'register'>) => {
    oracle.committed(operation, w.a, position);
    operation.return = w.tick();
  };
  beforeEach(() => {
    w = makeWorld<'register'>();
    oracle = new RegisterOracle(w.world);
  });

  it('accepts an atomic history', () => {
    const [one, two] = [w.newOperation(oracle, {}), w.newOperation(oracle, {})];
    oracle.deliver(w.a, decision(one, tag(1)));
    done(one, tag(1));
    read(tag(1), one.value);
    oracle.deliver(w.a, decision(two, tag(1, 'b')));
    done(two, tag(1, 'b'));
    read(tag(1, 'b'), two.value);
    oracle.finish();
    expect(oracle.decisions).toBe(2);
  });

  it.each<[string, ViolationKind, () => void]>([
    [
      'two values under one tag',
      'agreement',
      () => {
        oracle.deliver(w.a, decision(w.newOperation(oracle, {}), tag(1)));
        oracle.deliver(w.b, decision(w.newOperation(oracle, {}), tag(1)));
      },
    ],
    [
      'an acknowledgement with the tag of another write',
      'agreement',
      () => {
        oracle.deliver(w.a, decision(w.newOperation(oracle, {}), tag(1)));
        oracle.committed(w.newOperation(oracle, {}), w.a, tag(1));
      },
    ],
    [
      'a decreasing tag',
      'order',
      () => {
        oracle.deliver(w.a, decision(w.newOperation(oracle, {}), tag(2)));
        oracle.deliver(w.a, decision(w.newOperation(oracle, {}), tag(1)));
      },
    ],
    ['a delivered value that nobody wrote', 'validity', () => oracle.deliver(w.a, decision<'register'>(null, tag(1)))],
    ['a read value that nobody wrote', 'validity', () => read(tag(1), Uint8Array.of(1))],
    [
      'two values of one register',
      'contract',
      () => {
        const { value } = w.newOperation(oracle, {});
        read(tag(1), value, value);
      },
    ],
    [
      'a position of another key',
      'contract',
      () => oracle.committed(w.newOperation(oracle, {}), w.a, tag(1, 'a', 'other')),
    ],
    [
      'a stale read',
      'linearizability',
      () => {
        const [one, two] = [w.newOperation(oracle, {}), w.newOperation(oracle, {})];
        done(one, tag(1));
        done(two, tag(2));
        read(tag(2), two.value);
        read(tag(1), one.value);
        oracle.finish();
      },
    ],
    [
      'a lost acknowledged write',
      'linearizability',
      () => {
        done(w.newOperation(oracle, {}), tag(1));
        read(tag(0));
        oracle.finish();
      },
    ],
    ['an installed state', 'contract', () => oracle.install(w.a)],
    [
      "a delivered key that is not the position's",
      'contract',
      () => oracle.deliver(w.a, decision(w.newOperation(oracle, {}), tag(1, 'a', 'other'))),
    ],
  ])('%s', (_, kind, run) => broken(kind, run));
});

describe('causal', () => {
  let w: ReturnType<typeof makeWorld<'causal'>>;
  let oracle: CausalOracle;
  const at = (node: string, counter: number, context: Record<string, number> = {}): Position<'causal'> => ({
    class: 'causal',
    epoch: 1,
    dot: { node, counter },
    context,
  });
  const put = (fields: Partial<Operation<'causal'>> = {}) => w.newOperation(oracle, fields);
  const read = (
    node: SimNode<'causal'>,
    position: Position<'causal'>,
    operations: Operation<'causal'>[],
    fields: Partial<Operation<'causal'>> = {},
  ) =>
    oracle.values(
      put({ kind: 'read', level: 'causal', node: node.id, ...fields }),
      node,
      position,
      operations.map(({ value }) => value),
    );
  const both = (one: Decision<'causal'>) => {
    oracle.deliver(w.a, one);
    oracle.deliver(w.b, one);
  };
  beforeEach(() => {
    w = makeWorld<'causal'>();
    oracle = new CausalOracle(w.world);
  });

  it('accepts causal delivery, siblings and their resolution', () => {
    const [one, two] = [put(), put({ client: 1 })];
    both(decision(one, at('a', 1)));
    both(decision(two, at('b', 1)));
    read(w.a, at('b', 1, { a: 1 }), [one, two]);
    const merged = put(); // carries the context of the read
    expect((merged.op as Op<'causal'>).context).toEqual({ a: 1, b: 1 });
    both(decision(merged, at('a', 2, { a: 1, b: 1 })));
    oracle.committed(merged, w.a, at('a', 2));
    expect(oracle.unsettled()).toBeNull();
    read(w.b, at('a', 2, { b: 1 }), [merged], { client: FINAL_READ_CLIENT });
    oracle.finish();
  });

  it.each<[string, ViolationKind, () => void]>([
    [
      'an effect before its cause',
      'order',
      () => {
        const [one, two] = [put(), put()];
        oracle.deliver(w.a, decision(one, at('a', 1)));
        oracle.deliver(w.b, decision(two, at('b', 1, { a: 1 })));
      },
    ],
    ['an author out of order', 'order', () => oracle.deliver(w.a, decision(put(), at('a', 2)))],
    [
      'the same event twice',
      'order',
      () => {
        const one = decision(put(), at('a', 1));
        oracle.deliver(w.a, one);
        oracle.deliver(w.a, one);
      },
    ],
    [
      'a dot used twice',
      'agreement',
      () => {
        oracle.deliver(w.a, decision(put(), at('a', 1)));
        oracle.deliver(w.b, decision(put(), at('a', 1)));
      },
    ],
    [
      'an acknowledgement with the dot of another write',
      'agreement',
      () => {
        oracle.deliver(w.a, decision(put(), at('a', 1)));
        oracle.committed(put(), w.a, at('a', 1));
      },
    ],
    [
      'a dropped causal context',
      'order',
      () => {
        const one = put();
        oracle.deliver(w.a, decision(one, at('a', 1)));
        read(w.a, at('a', 1), [one]);
        oracle.deliver(w.a, decision(put(), at('a', 2, {})));
      },
    ],
    ['a value that nobody wrote', 'validity', () => oracle.deliver(w.a, decision<'causal'>(null, at('a', 1)))],
    ['a rejected write that appears', 'ticket', () => oracle.deliver(w.a, decision(put({ failed: true }), at('a', 1)))],
    [
      'a sibling returned with the value that overwrote it',
      'convergence',
      () => {
        const one = put();
        oracle.deliver(w.a, decision(one, at('a', 1)));
        read(w.a, at('a', 1), [one]);
        const two = put();
        oracle.deliver(w.a, decision(two, at('a', 2, { a: 1 })));
        read(w.a, at('a', 2, { a: 1 }), [one, two]);
      },
    ],
    [
      'a sibling lost at the end',
      'convergence',
      () => {
        const [one, two] = [put(), put({ client: 1 })];
        both(decision(one, at('a', 1)));
        both(decision(two, at('b', 1)));
        read(w.b, at('a', 1), [one], { client: FINAL_READ_CLIENT });
        oracle.finish();
      },
    ],
  ])('%s', (_, kind, run) => broken(kind, run));

  it.each<[string, ViolationKind, () => void]>([
    ['an installed state', 'contract', () => oracle.install(w.a)],
    ['a position of another guarantee', 'contract', () => oracle.committed(put(), w.a, FOREIGN as never)],
    [
      'a duplicate sibling',
      'convergence',
      () => {
        const one = put();
        oracle.deliver(w.a, decision(one, at('a', 1)));
        read(w.a, at('a', 1), [one, one]);
      },
    ],
    ['a value read before anybody delivered it', 'validity', () => read(w.a, at('a', 1), [put()])],
  ])('%s', (_, kind, run) => broken(kind, run));

  it('reports which node lacks which event', () => {
    oracle.deliver(w.a, decision(put(), at('a', 1)));
    expect(oracle.unsettled()).toBe('Node "b" has not delivered event a:1.');
  });

  it('a node may deliver again after a restart', () => {
    const one = decision(put(), at('a', 1));
    oracle.deliver(w.a, one);
    oracle.crashed(w.a);
    oracle.deliver(w.a, one);
  });
});

describe('convergent', () => {
  let w: ReturnType<typeof makeWorld<'convergent'>>;
  let oracle: ConvergentOracle;
  const at = (root: string, frontier: Record<string, number>): Position<'convergent'> => ({
    class: 'convergent',
    epoch: 1,
    root,
    frontier,
  });
  const show = (node: SimNode<'convergent'>, position: Position<'convergent'>) => {
    node.status = { role: '', leader: null, term: 0, position, ready: true, detail: {} };
    oracle.stepped(node);
  };
  const sweep = (node: string, ...operations: Operation<'convergent'>[]) =>
    oracle.values(
      w.newOperation(oracle, { kind: 'read', level: 'eventual', client: FINAL_READ_CLIENT, node }),
      w.a,
      at('r', {}),
      operations.map(({ value }) => value),
    );
  const start = (...kinds: ('publish' | 'put' | 'delete')[]) => {
    w = makeWorld<'convergent'>();
    oracle = new ConvergentOracle(w.world, kinds, !kinds.includes('publish'));
  };
  beforeEach(() => start('put', 'delete'));

  it('accepts replicas that converge', () => {
    const one = w.newOperation(oracle, { id: 1 });
    oracle.committed(one, w.a, at('r1', { a: 1 }));
    show(w.a, at('r1', { a: 1 }));
    show(w.b, at('r0', {}));
    expect(oracle.unsettled()).toMatch(/states differ/);
    show(w.b, at('r1', { a: 1, b: 0 }));
    expect(oracle.unsettled()).toBeNull();
    sweep('a', one);
    sweep('b', one);
    oracle.finish();
  });

  it.each<[string, ViolationKind, () => void]>([
    [
      'different states after the same updates',
      'convergence',
      () => {
        show(w.a, at('r1', { a: 1, b: 2 }));
        show(w.b, at('r2', { b: 2, a: 1 }));
      },
    ],
    [
      'replicas that read differently at the end',
      'convergence',
      () => {
        const one = w.newOperation(oracle, {});
        sweep('a', one);
        sweep('b');
        oracle.finish();
      },
    ],
    [
      'a lost acknowledged put',
      'durability',
      () => {
        w.newOperation(oracle, { client: 5, kind: 'read', level: 'eventual' });
        const one = w.newOperation(oracle, {});
        oracle.committed(one, w.a, at('r', {}));
        one.return = w.tick();
        sweep('a');
        sweep('b');
        oracle.finish();
      },
    ],
    [
      'a published value delivered twice',
      'order',
      () => {
        start('publish');
        const one = w.newOperation(oracle, {});
        oracle.deliver(w.a, decision(one, at('', {})));
        oracle.deliver(w.a, decision(one, at('', {})));
      },
    ],
    [
      'a rejected value that is delivered',
      'ticket',
      () => {
        start('publish');
        oracle.deliver(w.a, decision(w.newOperation(oracle, { failed: true }), at('', {})));
      },
    ],
  ])('%s', (_, kind, run) => broken(kind, run));

  it.each<[string, () => void]>([
    ['an installed state', () => oracle.install(w.a)],
    ['a position of another guarantee', () => oracle.committed(w.newOperation(oracle, {}), w.a, FOREIGN as never)],
  ])('%s', (_, run) => broken('contract', run));

  it('requires every acknowledged value to reach every node', () => {
    start('publish');
    const one = w.newOperation(oracle, {});
    oracle.committed(one, w.a, at('', {}));
    oracle.deliver(w.a, decision(one, at('', {})));
    expect(oracle.unsettled()).toBe('Node "b" has not delivered the acknowledged value 0.');
    oracle.deliver(w.b, decision(one, at('', {})));
    expect(oracle.unsettled()).toBeNull();
  });
});
