import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { judgeMove } from '../../runtime/host/src/index.ts';
import { descriptors, guidesWithTables } from '../guide-tables.ts';

it('the tables in the guides are current (run `npm run docs`)', async () => {
  const pages = [...(await guidesWithTables())];
  expect(pages.filter(([path, text]) => readFileSync(path, 'utf8') !== text).map(([path]) => path)).toEqual([]);
  for (const [, text] of pages) expect(text).toMatch(/^\| .* \|$/m);
});

it('the migration guide matches the host’s rules for every pair of mechanisms', async () => {
  const page = readFileSync(new URL('../operations/migration.md', import.meta.url), 'utf8');
  const losses = new Map([...page.matchAll(/^- \*\*(\w)\*\*: (.+)$/gm)].map(([, letter, loss]) => [letter, loss]));
  const cells = (line: string): string[] =>
    line
      .split('|')
      .slice(1, -1)
      .map((cell) => cell.trim());
  const all = await descriptors();
  const columns = cells(/^\| from .*$/m.exec(page)![0]);
  let moves = 0;
  for (const from of all) {
    const row = cells(page.split('\n').find((line) => line.startsWith(`| **${from.id}**`))!);
    for (const to of all.filter(({ id }) => id !== from.id)) {
      const documented = row[columns.indexOf(to.id)]!;
      const move = judgeMove(from, to);
      const expected = { direct: 'yes', refused: '**no**', consent: null }[move.kind];
      if (move.kind === 'consent')
        expect(documented.split(' ').map((letter) => losses.get(letter))).toEqual(move.losses);
      else expect(documented, `${from.id} to ${to.id}`).toBe(expected);
      moves++;
    }
  }
  expect(moves).toBe(14 * 13);
});
