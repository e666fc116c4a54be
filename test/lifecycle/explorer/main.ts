/**
 * @file Explores the named scenarios, or all. With `--without RULE`, it removes that safety rule, and expects its check
 * to fail. With `--rules`, it does so for each rule in turn.
 */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { runDirectedTest } from '../../planted-bugs/directed-test.ts';
import { plantOnLoad } from '../../planted-bugs/load-hook.ts';
import type { Scenario } from './cluster.ts';
import { editOf, RULES } from './rules.ts';
import { SCENARIOS } from './scenarios.ts';

const options = { without: { type: 'string' }, rules: { type: 'boolean' } } as const;
const { values, positionals } = parseArgs({ options, allowPositionals: true });

function lookUp<T>(table: Readonly<Record<string, T>>, name: string): T {
  if (Object.hasOwn(table, name)) return table[name]!;
  console.error(`"${name}" is unknown. Name one of these: ${Object.keys(table).join('; ')}.`);
  return process.exit(64);
}

/** Returns what has failed, or null. The product is imported only now, so that a rule can be removed first. */
async function check(name: string): Promise<string | null> {
  if (name.endsWith('.life')) {
    const [{ replay }, { parseScript }] = await Promise.all([import('../life.ts'), import('../script.ts')]);
    const script = parseScript(readFileSync(new URL(`../lives/${name}`, import.meta.url), 'utf8'), name);
    return (await replay(script)).violation?.message.split('\n')[0] ?? null;
  }
  const { states, failure } = (await import('./explore.ts')).explore(lookUp<Scenario>(SCENARIOS, name));
  console.log(`${name}: ${states} states, ${failure === null ? 'passed' : 'FAILED'}`);
  return failure;
}

if (values.rules === true) {
  for (const name of Object.keys(RULES))
    if (spawnSync(process.execPath, [import.meta.filename, '--without', name], { stdio: 'inherit' }).status !== 0)
      process.exitCode = 1;
} else if (values.without === undefined) {
  for (const name of positionals.length === 0 ? Object.keys(SCENARIOS) : positionals) {
    const failure = await check(name);
    if (failure !== null) console.log(`  ${failure}`);
    if (failure !== null) process.exitCode = 1;
  }
} else {
  const rule = lookUp(RULES, values.without);
  plantOnLoad(editOf(rule));
  const failure =
    typeof rule.check === 'string'
      ? await check(rule.check)
      : (runDirectedTest(rule.check, editOf(rule)).caught?.message.split('\n', 2).join(': ') ?? null);
  const isCaught = failure !== null && rule.failure.test(failure);
  console.log(
    `Without "${values.without}", ${isCaught ? 'as expected' : 'UNEXPECTEDLY'}: ${failure ?? 'nothing fails'}`,
  );
  if (!isCaught) process.exitCode = 1;
}
