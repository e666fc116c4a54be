import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { ByteReader, ByteWriter, Sessions } from '../src/index.ts';
import { SESSION_WINDOW } from '../src/operations/sessions.ts';

const operation = fc.record({
  session: fc.oneof(fc.nat(3), fc.constantFrom(2 ** 31, 2 ** 40 + 1, 2 ** 52)),
  sequence: fc.oneof(fc.nat(12), fc.constantFrom(2 ** 32, 2 ** 32 + 1)),
  /** Decisions of others before it. */
  pause: fc.constantFrom(0, 0, 0, 1, 100, SESSION_WINDOW / 4),
  forgets: fc.boolean(),
});

it('finds the latest index of each operation within the window, matching a list model', async () => {
  const run = fc.property(fc.array(operation, { maxLength: 400 }), (operations) => {
    let sessions = new Sessions();
    const all: [session: number, sequence: number, decision: number][] = [];
    let decisions = 0;
    for (const { session, sequence, pause, forgets } of operations) {
      decisions += pause;
      const known = all.findLast(([a, b]) => a === session && b === sequence && session !== 0)?.[2] ?? 0;
      expect(sessions.find(session, sequence, decisions)).toBe(known > decisions - SESSION_WINDOW ? known : 0);
      sessions.remember(session, sequence, ++decisions);
      all.push([session, sequence, decisions]);
      if (forgets) sessions.forgetBefore(decisions);
      if (decisions % 7 === 0) sessions = sessions.clone();
    }
    const written = new ByteWriter();
    sessions.write(written, decisions);
    const expected = all.filter(([session, , decision]) => session !== 0 && decision > decisions - SESSION_WINDOW);
    const reader = new ByteReader(written.finish());
    expect(reader.list(SESSION_WINDOW, (r) => [r.varint(), r.varint(), r.varint()])).toEqual(expected);
    expect(reader.done()).toBe(true);
  });
  await fc.assert(run, { numRuns: 200 });
});

it('serializes the session table as of an earlier decision', () => {
  const sessions = new Sessions();
  for (let n = 1; n <= SESSION_WINDOW + 100; n++) sessions.remember(1, n, n);
  const writer = new ByteWriter();
  sessions.write(writer, SESSION_WINDOW + 50);
  const read = Sessions.read(new ByteReader(writer.finish()));
  const found = [50, 51, SESSION_WINDOW + 50, SESSION_WINDOW + 51].map((n) => read.find(1, n, SESSION_WINDOW + 50));
  expect(found).toEqual([0, 51, SESSION_WINDOW + 50, 0]);
});
