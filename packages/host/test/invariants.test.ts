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

/** What one call after the other breaks. */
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

describe('what a replay holds a mechanism to', () => {
  it('nothing is broken by keeping, telling, deciding in order and answering once', () => {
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
    ['a gap', [{ does: { deliver: [decide(6)] } }], 'decides 6 after 4'],
    ['a repetition', [{ does: { deliver: [decide(5), decide(5)] } }], 'decides 5 after 5'],
    ['a ticket that nobody gave', [{ does: { resolve: [committed(7, 4)] } }], 'answers ticket 7 twice'],
    [
      'an answer too early',
      [{ given: [propose(7)], does: { resolve: [committed(7, 5)] } }],
      'says that 5 is decided, and has not',
    ],
    ['an old token', [{ does: { persist: [keep(2)] } }, { does: { persist: [keep(2)] } }], 'uses token 2 after 2'],
    ['a message that waits for nothing', [{ does: { send: [tell(1)] } }], 'tells b something after token 1'],
    ['a term that falls', [{ term: 3 }, { term: 2 }], 'goes back from term 3 to 2'],
    ['two ends', [{ does: { sealed } }, { does: { sealed } }], 'ends its epoch twice'],
    [
      'a decision after the end',
      [{ does: { sealed } }, { does: { deliver: [decide(5)] } }],
      'after the end of its epoch',
    ],
  ])('%s is told', (_name, calls, said) => {
    expect(broken(calls)).toEqual([expect.stringContaining(said)]);
  });

  it('members that decide otherwise are told, by the records of both', () => {
    const decided: Decided = new Map();
    expect(broken([{ does: { deliver: [decide(5, 'red'), decide(6, 'blue')] } }], decided)).toEqual([]);
    expect(broken([{ does: { deliver: [decide(5, 'red'), decide(6, 'green')] } }], decided, 'b')).toEqual([
      'decides 1/6 otherwise than a',
    ]);
  });
});
