/** @file Writes and reads the text that follows the flags in a command's help. */
import { pathOf, type CommandNode, type Spellings } from './tree.ts';

/** Formats command lines as the last section of a command's help. */
export function examples(...lines: readonly string[]): string {
  return `\n${lines.length === 1 ? 'Example' : 'Examples'}:\n${lines.map((line) => `  ${line}\n`).join('')}`;
}

/** Returns the text that was added after a command's help. Commander keeps it only in event listeners. */
export function notesOf(command: CommandNode): string {
  let notes = '';
  const write = (text: string): void => void (notes += text);
  (command as CommandNode & { emit(event: string, context: object): void }).emit('afterHelp', { command, write });
  return notes;
}

/** Returns the lines of a command's examples. A group without examples takes one from each subcommand. */
export function examplesOf(command: CommandNode): readonly string[] {
  const [, section] = /^Examples?:\n((?: {2}.*\n)+)/m.exec(notesOf(command)) ?? [];
  if (section !== undefined)
    return section
      .replaceAll(/^ {2}(\$ )?/gm, '')
      .trimEnd()
      .split('\n');
  return command.commands.flatMap((child) => {
    const example = examplesOf(child).find((line) => line.includes(` ${command.name()}`));
    return example?.replace(/ +# .*/, '') ?? [];
  });
}

/** Ends the help of each group with its default subcommand and with examples. */
export function addGroupHelp(program: CommandNode, { defaults = {} }: Spellings): void {
  program.addHelpText('afterAll', ({ command }) => {
    if (command === program || command.commands.length === 0 || notesOf(command) !== '') return '';
    const [usual] = defaults[pathOf(command).join(' ')] ?? [];
    return (usual === undefined ? '' : `\nThe default command is ${usual}.\n`) + examples(...examplesOf(command));
  });
}
