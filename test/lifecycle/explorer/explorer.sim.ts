// @module-tag slow
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { anchorProblem } from '../../planted-bugs/plant.ts';
import { explore } from './explore.ts';
import { editOf, RULES } from './rules.ts';
import { SHORT_SCENARIOS } from './scenarios.ts';

it.each(Object.entries(SHORT_SCENARIOS))('every interleaving of the scenario %s keeps the promises', (_, scenario) => {
  const { states, failure } = explore(scenario);
  expect(failure).toBeNull();
  expect(states).toBeGreaterThan(1000);
});

it('the explorer notices a missing safety rule', () => {
  const args = [join(import.meta.dirname, 'main.ts'), '--without', 'a founder asks its peers before it votes'];
  expect(execFileSync(process.execPath, args, { encoding: 'utf8' })).toContain('c votes in epoch 1 as its former self');
});

it('the source still has the text of each safety rule', () => {
  expect(Object.values(RULES).flatMap((rule) => anchorProblem(editOf(rule)) ?? [])).toEqual([]);
});
