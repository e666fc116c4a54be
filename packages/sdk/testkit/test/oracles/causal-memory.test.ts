import { describe, expect, it } from 'vitest';
import { CausalMemory } from '../../src/oracles/causal-memory.ts';

/** Dots as a mechanism would give them; values are named as their dots. */
const dotOf = (name: string) => ({ node: name[0]!, counter: Number(name.slice(1)) });
const [ALICE, BOB] = [0, 2];

function written(
  memory: CausalMemory,
  client: number,
  name: string,
  context: Record<string, number> | null = null,
): void {
  memory.recordWrite(client, 'k', name, context);
  memory.acknowledged(client, name);
}

describe('the bad patterns of causal memory', () => {
  it('WriteCOInitRead: a client does not read its own write', () => {
    const memory = new CausalMemory(dotOf);
    expect(memory.read(ALICE, 'k', [])).toBeNull();
    written(memory, ALICE, 'a1');
    expect(memory.read(BOB, 'k', [])).toBeNull(); // Bob knows of nothing
    expect(memory.read(ALICE, 'k', [])).toContain('returned nothing');
    expect(memory.read(ALICE, 'j', [])).toBeNull();
  });

  it('a non-monotonic read, including through what another client has read', () => {
    const memory = new CausalMemory(dotOf);
    written(memory, ALICE, 'a1');
    expect(memory.read(BOB, 'k', ['a1'])).toBeNull();
    written(memory, BOB, 'b1', { a: 1 });
    expect(memory.read(ALICE, 'k', ['a1'])).toBeNull(); // not yet heard of b1
    expect(memory.read(ALICE, 'k', ['b1'])).toBeNull();
    expect(memory.read(ALICE, 'k', ['a1'])).toContain('only values older than');
  });

  it('WriteCORead: a read returns a value together with the one that overwrote it', () => {
    const memory = new CausalMemory(dotOf);
    written(memory, ALICE, 'a1');
    expect(memory.read(BOB, 'k', ['a1'])).toBeNull();
    written(memory, BOB, 'b1', { a: 1 });
    expect(memory.read(ALICE, 'k', ['a1', 'b1'])).toContain('replaced');
  });

  it('accepts siblings that were written without reading each other', () => {
    const memory = new CausalMemory(dotOf);
    written(memory, ALICE, 'a1');
    written(memory, BOB, 'b1', {});
    expect(memory.read(ALICE, 'k', ['a1', 'b1'])).toBeNull();
    written(memory, ALICE, 'a2', { b: 1 }); // has read b1 only, so a1 stays beside it
    expect(memory.read(ALICE, 'k', ['a1', 'a2'])).toBeNull();
    written(memory, ALICE, 'a3', { a: 2 });
    expect(memory.read(ALICE, 'k', ['a3'])).toBeNull();
    expect(memory.read(ALICE, 'k', ['a1', 'a3'])).toContain('replaced');
  });

  it('a blind write overwrites what its client has seen', () => {
    const memory = new CausalMemory(dotOf);
    written(memory, ALICE, 'a1');
    written(memory, ALICE, 'a2');
    expect(memory.read(ALICE, 'k', ['a1', 'a2'])).toContain('replaced');
    expect(memory.read(ALICE, 'k', ['a2'])).toBeNull();
  });

  it('does not require visibility of unacknowledged or sessionless writes', () => {
    const memory = new CausalMemory(dotOf);
    memory.recordWrite(ALICE, 'k', 'a1', null);
    expect(memory.read(ALICE, 'k', [])).toBeNull();
    written(memory, ALICE, 'a2');
    expect(memory.read(ALICE, 'k', ['a1', 'a2'])).toBeNull(); // a1 may have come later, at another node
    memory.recordSessionlessWrite('z1');
    expect(memory.read(BOB, 'k', ['z1'])).toBeNull();
    expect(memory.read(ALICE, 'k', ['a2', 'z1'])).toBeNull();
  });
});
