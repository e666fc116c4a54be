/** @file Lists the commands, flags and flag values that the programs of a checkout offer in their help. */
import { join } from 'node:path';
import { systemClock } from '@hypersync/base';
import { readCommandLine as readInstallerCommandLine } from '../../../installer/src/program.ts';
import { readCommandLine } from '../../../packages/cli/src/program.ts';
import { run, type Run } from '../../e2e/harness/vendor.ts';
import { capture, publisherInProcess, registryInProcess, type Finished } from '../../harness/in-process.ts';
import { CURRENT, type Checkout } from '../harness/checkout.ts';

const SURROUNDINGS = { clock: systemClock, env: {} };

/** The programs of the working tree that run in this process. A process for each command would take much longer. */
const LOADED: Readonly<Record<string, (args: readonly string[]) => Promise<Finished>>> = {
  hypersync: (args) => capture(({ stdout, stderr }) => Number(readCommandLine(args, stdout, stderr))),
  'hyper-install': (args) => capture(({ stdout, stderr }) => Number(readInstallerCommandLine(args, stdout, stderr))),
  'hyper-publish': (args) => publisherInProcess(args, SURROUNDINGS),
  'hyper-registry': (args) => registryInProcess(args, SURROUNDINGS),
};

/** Returns one line per command, flag and allowed flag value, such as `hypersync read --output json`. */
export async function commandLineSurface(checkout: Checkout): Promise<readonly string[]> {
  const lines: string[] = [];
  const visit = async (script: string, program: string, command: readonly string[]): Promise<void> => {
    const name = [program, ...command].join(' ');
    const args = [...command, '--help'];
    const loaded = checkout === CURRENT ? LOADED[program] : undefined;
    const help = helpIn(name, await (loaded?.(args) ?? run(process.execPath, [script, ...args])));
    lines.push(name, ...flagsIn(help).map((flag) => `${name} ${flag}`));
    for (const subcommand of subcommandsIn(help)) await visit(script, program, [...command, subcommand]);
  };
  for (const [program, script] of checkout.programs()) await visit(script, program, []);
  for (const script of checkout.find('deployment/{deploy,validate,rollback,compose,helm}.sh')) {
    const help = helpIn(script, await run('bash', [join(checkout.root, script), '--help']));
    lines.push(script, ...[...help.matchAll(/--[a-z][\w-]*/g)].map(([flag]) => `${script} ${flag}`));
  }
  return lines;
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
