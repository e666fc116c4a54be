// @module-tag slow
// Moves sample data through every pair of mechanisms. With HYPERSYNC_REWRITE=1, it rewrites the manual's table.
import { readFileSync, writeFileSync } from 'node:fs';
import { loadCatalog } from '@hypersync/manifest';
import { expect, it } from 'vitest';
import { FEATURE_VERSION } from '../../../src/epoch/epoch.ts';
import { assessMigration } from '../../../src/migration/compatibility.ts';
import { inWorld, type World } from '../../../../../../test/world/world.ts';
import { read, savedAt, TYPED, writeSiblings, writeTyped, type Contents } from './samples.ts';

const PAGE = new URL('../../../../../docs/reference/operations/migration.md', import.meta.url);
const IDS = loadCatalog().mechanisms.map(({ id }) => id);
const NODES = ['a', 'b', 'c', 'd'];
const PATIENCE = { timeoutMs: 60_000 };
const GUARANTEES = { 'total order': 'o', linearizable: 'l', causal: 'c', Byzantine: 'b' };

/** Writes every kind of data that the mechanism has. */
async function fill(world: World): Promise<Contents> {
  const { descriptor, epoch } = world.node('a');
  if (descriptor.guarantee === 'approximate') {
    const point = Array.from({ length: Number(epoch.config['dimension'] ?? 3) }, () => 0.25);
    await Promise.all(NODES.map((id) => world.node(id).propose(point, PATIENCE)));
    await world.simulation.pass(2000);
    return { value: await read(world, 'a', 'value') };
  }
  if (descriptor.operations.includes('publish')) {
    for (const event of ['first', 'second']) await world.node('a').propose(event);
    return { value: ['first', 'second'] };
  }
  await world.node('a').propose({ key: 'color', value: 'blue' }, PATIENCE);
  const hasTypes = descriptor.operations.includes('mutate');
  const hasSiblings = hasTypes || descriptor.guarantee === 'causal';
  if (hasTypes) await writeTyped(world);
  if (hasSiblings) await writeSiblings(world);
  return { color: ['blue'], ...(hasTypes && TYPED), ...(hasSiblings && { cart: ['eggs', 'milk'] }) };
}

/** Members agree on a point only approximately. */
const rounded = (values: string[] = []) =>
  values.map((value) => value.replaceAll(/ ?(\d\.\d+)/g, (_, number) => Number(number).toFixed(2)));

/** Migrates, checks the plan and the saved file against what arrives, and returns the table's cell. */
async function move(world: World, mechanism: string): Promise<string> {
  const from = world.node('a').descriptor;
  const to = world.installed.host.plugin(mechanism).descriptor;
  const general = assessMigration(from, to);
  if (general.kind === 'refused') {
    await expect(world.migrate({ mechanism }, { allowWeaker: true })).rejects.toMatchObject({ code: 'HS-2053' });
    return '**no**';
  }
  const written = await fill(world);
  await world.simulation.pass(100);
  const { data = [], move: planned } = await world.node('a').migration.plan({ mechanism });
  const count = (kind: string) => data.find((loss) => loss.kind === kind)?.count ?? 0;
  if (data.length > 0) expect(planned.kind).toBe('consent');
  await world.migrate({ mechanism }, { ...PATIENCE, allowWeaker: planned.kind === 'consent' });

  const dropped = { keys: 0, values: 0 };
  for (const [key, values] of Object.entries(written)) {
    const arrived = to.guarantee === 'approximate' ? [] : await read(world, 'a', key);
    expect(rounded(values), key).toEqual(expect.arrayContaining(rounded(arrived)));
    if (arrived.length === 0) dropped.keys++;
    else dropped.values += values.length - arrived.length;
    if (arrived.length < values.length || key in TYPED)
      expect(rounded(savedAt(world, 'a')[key])).toEqual(rounded(values));
  }
  if (from.operations.includes('publish')) expect(count('events')).toBe(2);
  else expect({ keys: count('keys'), values: count('siblings') }).toEqual(dropped);
  expect(count('types')).toBe('visits' in written && dropped.keys === 0 ? 5 : 0);

  const losses = general.kind === 'consent' ? general.losses.join() : '';
  const guarantees = Object.entries(GUARANTEES).flatMap(([words, letter]) => (losses.includes(words) ? letter : []));
  const letters = [...data.map(({ kind }) => kind[0]!.toUpperCase()), ...guarantees];
  expect(letters.length === 0).toBe(planned.kind === 'direct');
  return letters.join(' ') || 'yes';
}

it.for(IDS)('a migration from %s loses only what its plan and the manual list, and saves that', async (from) => {
  const cells: string[] = [];
  for (const to of IDS) {
    const options = { mechanisms: [from, to], nodes: NODES, featureVersion: FEATURE_VERSION };
    const run = () =>
      inWorld(options, (world) => move(world, to)).catch((cause: Error) =>
        Promise.reject(new Error(`To ${to}: ${cause.message}`, { cause })),
      );
    cells.push(to === from ? '' : (await run()).value);
  }
  const row = `| **${from}** | ${cells.join(' | ')} |`;
  if (process.env['HYPERSYNC_REWRITE'] === '1')
    writeFileSync(PAGE, readFileSync(PAGE, 'utf8').replace(new RegExp(String.raw`^\| \*\*${from}\*\* .*`, 'm'), row));
  expect(readFileSync(PAGE, 'utf8').split('\n')).toEqual(
    expect.arrayContaining([`| from \\ to | ${IDS.join(' | ')} |`, row]),
  );
});
