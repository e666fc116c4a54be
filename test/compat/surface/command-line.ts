/** @file Lists the commands, flags and flag values that the programs of a checkout offer in their help. */
import { join } from 'node:path';
import { readCommandLine } from '../../../packages/runtime/cli/src/program.ts';
import { run } from '../../e2e/harness/vendor.ts';
import { CURRENT, type Checkout } from '../checkout.ts';

/** Returns one line per command, flag and allowed flag value, such as `hypersync read --output json`. */
export async function commandLineSurface(checkout: Checkout): Promise<readonly string[]> {
  const lines: string[] = [];
  const visit = async (script: string, program: string, command: readonly string[]): Promise<void> => {
    // `hypersync` has most of the commands, and a process for each would take much longer.
    const isLoaded = checkout === CURRENT && program === 'hypersync';
    const help = isLoaded ? hypersyncHelp(command) : await helpOf(process.execPath, script, ...command);
    const name = [program, ...command].join(' ');
    lines.push(name, ...flagsIn(help).map((flag) => `${name} ${flag}`));
    for (const subcommand of subcommandsIn(help)) await visit(script, program, [...command, subcommand]);
  };
  for (const [program, script] of checkout.programs()) await visit(script, program, []);
  for (const script of checkout.find('deployment/{deploy,validate,rollback,compose,helm}.sh')) {
    const help = await helpOf('bash', join(checkout.root, script));
    lines.push(script, ...[...help.matchAll(/--[a-z][\w-]*/g)].map(([flag]) => `${script} ${flag}`));
  }
  return lines;
}

function hypersyncHelp(command: readonly string[]): string {
  let text = '';
  const output = { write: (part: string): void => void (text += part) };
  if (readCommandLine([...command, '--help'], output, output) !== 0) throw new Error(text);
  return text;
}

async function helpOf(interpreter: string, ...args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await run(interpreter, [...args, '--help']);
  if (code !== 0) throw new Error(`${args.join(' ')} --help exited with ${code}:\n${stderr}`);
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
