/** @file Completes the commands that messages suggest, so that they work as printed. */
import { shellWord } from '@hypersync/base';
import type { Command } from 'commander';
import type { CommonFlags } from './command.ts';

/** The commands that do not run in this workspace, or run on the machine of a key's holder. */
const ELSEWHERE = /^(completion|keys ceremony (sign|keygen))$/;
/** The commands that sign nothing, and so need neither a passphrase nor a PIN. */
const UNSIGNED = /(^| )(build|diff|export|list|new|show|status)$|^(fleet|installer|mirror \w+)$/;

/**
 * Returns a function that adds the workspace and the files with the secrets, as the running command got them, to each
 * `hyper-publish` command in a text.
 */
export function commandCompleter(
  program: Command,
  flags: CommonFlags,
  defaultWorkspace: string,
): (text: string) => string {
  const option = (flag: string, value: string | undefined): string =>
    value === undefined ? '' : ` ${flag} ${shellWord(value)}`;
  const workspace = flags.workspace === defaultWorkspace ? '' : option('--workspace', flags.workspace);
  const secrets = [
    flags.passphraseStdin === true ? ' --passphrase-stdin' : option('--passphrase-file', flags.passphraseFile),
    flags.pinStdin === true ? ' --pin-stdin' : option('--pin-file', flags.pinFile),
  ].join('');
  return (text) =>
    text.replaceAll(/(?<=hyper-publish )(?:(?!hyper-publish ).)*/g, (rest: string, offset: number) => {
      const path = commandPath(program, rest);
      if (path === null || ELSEWHERE.test(path) || / (--help|--workspace)\b/.test(rest)) return rest;
      const added = UNSIGNED.test(path) ? workspace : workspace + secrets;
      // The flags go to the end of a command only if that end is known, which is when the command has its own line or
      // follows a colon. Otherwise they go directly after the command's name.
      const endsLine = /(\n +|: )hyper-publish $/.test(text.slice(0, offset)) && !/[.;,]( |$)| -- /.test(rest);
      return endsLine ? rest + added : path + added + rest.slice(path.length);
    });
}

/** Returns the name of the command that a text starts with, or null if it starts with none. */
function commandPath(program: Command, text: string): string | null {
  const names: string[] = [];
  let command = program;
  for (const word of /^[a-z -]*/.exec(text)?.[0].split(' ') ?? []) {
    const next = command.commands.find((one) => one.name() === word);
    if (next === undefined) break;
    names.push(word);
    command = next;
  }
  return command.options.some(({ long }) => long === '--workspace') ? names.join(' ') : null;
}
