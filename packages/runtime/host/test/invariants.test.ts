import { toUtf8 } from '@hypersync/base';
import { noEffects, type Decision, type Effects, type Input, type Status } from '@hypersync/interface';
import { describe, expect, it } from 'vitest';
import { InvariantChecker, type Decided } from '../src/replay/invariants.ts';

const propose = (ticket: number): Input => ({
  t: 'propose',
  ticket,
  session: 0,
  sequence: 0,
  op: { kind: 'append', value: toUtf8('x') },
});
const at = (index: number) => ({ class: 'total-order', epoch: 1, index }) as const;
const decide = (index: number, value = 'x'): Decision => ({
  position: at(index),
  proposer: 'a',
  session: 0,
  sequence: 0,
  key: '',
  value: toUtf8(value),
  certificate: new Uint8Array(),
});
const committed = (ticket: number, index: number) => ({
  ticket,
  outcome: { kind: 'committed', position: at(index) } as const,
});
const keep = (token: number) => ({ token, sync: true, writes: [] });
const tell = (after: number) => ({ to: 'b', bytes: new Uint8Array(), lane: 'control', after }) as const;

/** Returns the violations in a sequence of calls. */
function broken(
  calls: readonly { readonly given?: readonly Input[]; readonly does?: Partial<Effects>; readonly term?: number }[],
  decided: Decided | null = null,
  self = 'a',
): string[] {
  const promises = new InvariantChecker({ self, applied: 4 }, decided);
  return calls.flatMap(({ given = [], does = {}, term }) => {
    const status = term === undefined ? null : ({ role: 'leader', leader: 'a', term, ready: true } as Status);
    return promises.check(given, { deadline: null, status, effects: { ...noEffects(), ...does } });
  });
}

const sealed = {
  sign: { id: 's', nextEpoch: 2, payload: new Uint8Array() },
  position: at(5),
  state: new Uint8Array(),
} as unknown as Effects['sealed'];

describe('the invariant checker', () => {
  it('accepts ordered writes, messages and decisions, with one answer per request', () => {
    const work = { persist: [keep(1)], send: [tell(1)], deliver: [decide(5), decide(6)], resolve: [committed(7, 6)] };
    const install = { install: { index: 9, state: new Uint8Array() }, deliver: [decide(10)] };
    expect(
      broken([
        { given: [propose(7)], does: work, term: 2 },
        { does: install, term: 2 },
      ]),
    ).toEqual([]);
  });

  it.each([
    ['a gap', [{ does: { deliver: [decide(6)] } }], 'delivers decision 6 after decision 4'],
    ['a duplicate decision', [{ does: { deliver: [decide(5), decide(5)] } }], 'delivers decision 5 after decision 5'],
    ['an answer to an unknown request', [{ does: { resolve: [committed(7, 4)] } }], 'answers request 7 twice'],
    [
      'an answer before its decision',
      [{ given: [propose(7)], does: { resolve: [committed(7, 5)] } }],
      'reports decision 5 as committed before delivering it',
    ],
    [
      'a reused token',
      [{ does: { persist: [keep(2)] } }, { does: { persist: [keep(2)] } }],
      'uses operation ID 2 after 2',
    ],
    [
      'a message that depends on an unknown write',
      [{ does: { send: [tell(1)] } }],
      'sends a message to "b" that depends on write 1',
    ],
    ['a decreasing term', [{ term: 3 }, { term: 2 }], 'decreases its term from 3 to 2'],
    ['an epoch that ends twice', [{ does: { sealed } }, { does: { sealed } }], 'ends the epoch twice'],
    [
      'a decision after the end',
      [{ does: { sealed } }, { does: { deliver: [decide(5)] } }],
      'after the end of the epoch',
    ],
  ])('reports %s', (_name, calls, violation) => {
    expect(broken(calls)).toEqual([expect.stringContaining(violation)]);
  });

  it('reports a disagreement between the recordings of two members', () => {
    const decided: Decided = new Map();
    expect(broken([{ does: { deliver: [decide(5, 'red'), decide(6, 'blue')] } }], decided)).toEqual([]);
    expect(broken([{ does: { deliver: [decide(5, 'red'), decide(6, 'green')] } }], decided, 'b')).toEqual([
      'disagrees with node "a" on decision 1/6',
    ]);
  });
});
