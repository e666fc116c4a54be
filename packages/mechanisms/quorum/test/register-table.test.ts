import { expect, it } from 'vitest';
import { EMPTY, type Register } from '../src/register.ts';
import { RegisterTable } from '../src/register-table.ts';

it('returns every kind of register as it was stored, also from a clone', () => {
  const empty: Register = { tag: { ts: 2 ** 40, writer: 'a' }, value: EMPTY, signature: EMPTY };
  const registers = Object.entries<Register>({
    empty,
    short: { ...empty, value: Uint8Array.of(0, 127, 128, 255) },
    long: { ...empty, value: new Uint8Array(500).fill(7) },
    signed: { ...empty, signature: Uint8Array.of(1) },
    deleted: { ...empty, isDeleted: true },
  });
  const table = new RegisterTable(registers);
  const clone = table.clone();
  table.delete('short');
  expect(table.get('short')).toBeUndefined();
  expect([...clone]).toEqual(registers);
});
