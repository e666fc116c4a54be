/** @file Lists the commands, flags and flag values that the programs of a checkout offer. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { pathOf, resolveCommand, withDescendants } from '@hypersync/base/command-line';
import type { loadPrograms, Program } from '../../../packages/docs/commands/programs.ts';
import { run, type Run } from '../../e2e/harness/vendor.ts';
import type { Checkout } from '../harness/checkout.ts';

/** Returns one line per command, flag and allowed flag value, such as `hypersync read --output json`. */
export async function commandLineSurface(checkout: Checkout): Promise<readonly string[]> {
  const lines: string[] = [];
  const visit = async (script: string, program: string, command: readonly string[]): Promise<void> => {
    const name = [program, ...command].join(' ');
    const help = helpIn(
      name,
      await run(process.execPath, [script, ...command, '--help', ...(name === 'hypersync' ? ['--all'] : [])]),
    );
    lines.push(name, ...flagsIn(help).map((flag) => `${name} ${flag}`));
    for (const subcommand of subcommandsIn(help)) await visit(script, program, [...command, subcommand]);
  };
  const loaded = await loadedPrograms(checkout);
  for (const [name, script] of checkout.programs()) {
    const program = loaded?.get(name);
    if (program === undefined) await visit(script, name, []);
    else lines.push(...acceptedBy(program));
  }
  for (const script of checkout.find('deployment/{deploy,validate,rollback,compose,helm}.sh')) {
    const help = helpIn(script, await run('bash', [join(checkout.root, script), '--help']));
    lines.push(script, ...[...help.matchAll(/--[a-z][\w-]*/g)].map(([flag]) => `${script} ${flag}`));
  }
  return lines;
}

/** Loads the parsers of a checkout's programs. Before 0.4.0 there is no module for that, so their help is read. */
async function loadedPrograms(checkout: Checkout): Promise<ReadonlyMap<string, Program> | undefined> {
  const [path] = checkout.find('packages/docs/commands/programs.ts');
  if (path === undefined) return undefined;
  const { href } = pathToFileURL(join(checkout.root, path));
  return ((await import(href)) as { readonly loadPrograms: typeof loadPrograms }).loadPrograms();
}

/** Asks the parser, because the help leaves out aliases. */
function acceptedBy({ root, spellings }: Program): readonly string[] {
  const paths = [
    ...withDescendants(root).map(pathOf),
    ...Object.keys(spellings.aliases).map((alias) => alias.split(' ')),
  ];
  return paths.flatMap((path) => {
    const key = path.join(' ');
    const { command } = resolveCommand(root, spellings, [...path, '--help']);
    const implied = (spellings.defaults?.[key] ?? []).map(
      (name) => resolveCommand(root, spellings, [...path, name]).command,
    );
    const options = [
      ...command.createHelp().visibleOptions(command),
      ...[command, ...implied].flatMap((one) => one.options),
    ];
    const flags = options.flatMap(({ short, long, required, optional, argChoices = [] }) => [
      ...(short === undefined ? [] : [`${short} (${long})`]),
      required || optional ? `${long} VALUE` : long!,
      ...argChoices.map((choice) => `${long} ${choice}`),
    ]);
    const name = [root.name(), ...path].join(' ');
    return [name, ...new Set(flags.map((flag) => `${name} ${flag}`))];
  });
}

function helpIn(command: string, { code, stdout, stderr }: Omit<Run, 'json'>): string {
  if (code !== 0) throw new Error(`${command} --help exited with ${code}:\n${stderr}`);
  return stdout;
}

function flagsIn(help: string): readonly string[] {
  // An entry starts with two spaces. Its description continues on lines that are indented further.
  const entries = [...help.matchAll(/^ {2}(?:(-\w), )?(--[\w-]+)( [<[])?(.*(?:\n {3}.*)*)/gm)];
  return entries.flatMap(([, short, long, takesValue, description = '']) => {
    const [, choices = ''] = /\(choices:((?:\s+"[^"]*",?)+)/.exec(description) ?? [];
    return [
      ...(short === undefined ? [] : [`${short} (${long})`]),
      takesValue === undefined ? long! : `${long} VALUE`,
      ...[...choices.matchAll(/"([^"]*)"/g)].map(([, choice]) => `${long} ${choice}`),
    ];
  });
}

function subcommandsIn(help: string): readonly string[] {
  const [usage = '', ...sections] = help.split('\n\n');
  if (!usage.includes('[command]')) return [];
  const lists = sections.filter((section) => /^(?!Examples|Options|Arguments)[A-Z].*:\n/.test(section));
  const names = lists.flatMap((list) => [...list.matchAll(/^ {2}([a-z][\w-]*)/gm)].map(([, name]) => name!));
  return names.filter((name) => name !== 'help');
}
