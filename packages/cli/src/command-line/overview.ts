/** @file The help of `hypersync` itself, which fits on one screen. */
import type { Command } from 'commander';

const COMMON: ReadonlyMap<string, string> = new Map([
  ['demo', 'try a temporary cluster on this machine'],
  ['init', 'found a cluster on this host'],
  ['invite', 'print an invitation for another host'],
  ['join', 'make this host a member, with an invitation'],
  ['status', 'show the health of the node and its cluster'],
  ['put', 'write a value:  hypersync put color blue'],
  ['get', 'read a value:   hypersync get color'],
  ['delete', 'delete a key, or the keys with a prefix'],
  ['watch', 'stream the changes to a key or prefix'],
  ['members', 'list, add and remove members'],
  ['snapshot', 'save and restore a backup'],
  ['upgrade', 'upgrade the members, one at a time'],
]);

/** Returns the help text: the common commands with a summary each, and the names of the others. */
export function overview(program: Command): string {
  const others = program.commands.map((command) => command.name()).filter((name) => !COMMON.has(name));
  const wrapped = program.createHelp().boxWrap(`Other commands: ${others.sort().join(', ')}`, 78);
  return [
    `Usage: hypersync ${program.usage()}`,
    '',
    'Common commands:',
    ...COMMON.entries().map(([name, summary]) => `  ${name.padEnd(10)}${summary}`),
    '',
    wrapped.replaceAll('\n', '\n  '),
    '',
    'Run hypersync help COMMAND for examples, or hypersync help --all for summaries.\n',
  ].join('\n');
}
