import { ERRORS, type ErrorCode } from '@hypersync/base';
import { describe, expect, it } from 'vitest';
import { Bench, outcomeOf, type AttackRow } from './fixture.ts';

/** Defines one suite for each row, and one test for each of its cases. */
export function describeAttacks(rows: readonly AttackRow[]): void {
  describe.each(rows.map((row) => [row.id, row.name, row] as const))('%s %s', (_id, _name, row) => {
    it.each(row.cases.map((attack) => [attack.label, attack] as const))('%s', async (_label, attack) => {
      const bench = await Bench.create();
      try {
        if (attack.before === 'installed') await bench.installOnce();
        await attack.arrange?.(bench);
        const before = { all: bench.installation(), current: bench.current };
        const run = await (attack.command?.(bench) ?? bench.install());
        expect(outcomeOf(run)).toBe(attack.expected);
        if (attack.expected !== 'accepted') {
          // A rejection must have the expected error code and exit code, and must change nothing on disk.
          expect(run.code).toBe(ERRORS[attack.expected as ErrorCode].exit);
          expect(run.json.error.message).toMatch(attack.saying ?? /./);
          if (attack.leaves === 'current') expect(bench.current).toBe(before.current);
          else expect(bench.installation()).toEqual(before.all);
        }
        await attack.check?.(bench, run);
      } finally {
        await bench.close();
      }
    });
  });
}
