/** @file Reads the command and the variables of a systemd unit from its files, which works while systemd is down. */
import { accessSync, constants, existsSync, readdirSync, statSync } from 'node:fs';
import { LIMITS } from '../limits.ts';
import { readUserText } from '../user-file.ts';
import { hasSystemCode, isMissingFile } from '../system-error.ts';

/** The folders of system units, by falling precedence. */
const UNIT_FOLDERS = ['/etc', '/run', '/usr/local/lib', '/usr/lib', '/lib'].map((top) => `${top}/systemd/system`);

export interface UnitCommand {
  readonly words: readonly string[];
  readonly variables: ReadonlyMap<string, string>;
}

/**
 * Returns `ExecStart` and `Environment` of an instance of a template, with its drop-ins. Null if it has no command.
 * @param systemRoot What precedes each absolute path; empty except in tests.
 */
export function readUnitCommand(systemRoot: string, template: string, instance: string): UnitCommand | null {
  let words: readonly string[] = [];
  const variables = new Map<string, string>();
  for (const path of unitFiles(systemRoot, [`${template}@${instance}.service`, `${template}@.service`])) {
    const text = readUserText(path, LIMITS.configBytes).replaceAll(/^\s*[#;].*\n/gm, '');
    for (const line of text.replaceAll('\\\n', ' ').split('\n')) {
      const [, key, value = ''] = /^\s*(ExecStart|Environment)\s*=(.*)$/.exec(line) ?? [];
      const given = wordsOf(value).map((word) => word.replaceAll(/%[iI%]/g, (one) => (one === '%%' ? '%' : instance)));
      if (key === 'ExecStart') words = given;
      if (key !== 'Environment') continue;

      if (given.length === 0) variables.clear();
      for (const pair of given) variables.set(pair.split('=', 1)[0]!, pair.slice(pair.indexOf('=') + 1));
    }
  }
  return words.length === 0 ? null : { words, variables };
}

/**
 * Lists the unit's file and then its drop-ins, in the order in which systemd applies them. A file that this user may
 * not read is left out: operators make drop-ins with secrets private, and a command without root must still find the
 * node. Commands that change a service's data run as root, and so see every file.
 */
function unitFiles(systemRoot: string, names: readonly string[]): readonly string[] {
  const folders = UNIT_FOLDERS.map((folder) => `${systemRoot}${folder}`);
  const main = names.flatMap((name) => folders.map((folder) => `${folder}/${name}`)).find((path) => existsSync(path));
  if (main === undefined) return [];

  const dropIns = new Map<string, string>();
  for (const folder of folders.flatMap((one) => names.map((name) => `${one}/${name}.d`))) {
    for (const name of namesIn(folder))
      if (name.endsWith('.conf') && !dropIns.has(name)) dropIns.set(name, `${folder}/${name}`);
  }
  return [main, ...[...dropIns.keys()].sort().map((name) => dropIns.get(name)!)].filter(isReadable);
}

/** Lists the names in a folder. The list is empty if the folder is missing, or if this user may not read it. */
export function namesIn(folder: string): readonly string[] {
  return isReadable(folder) && statSync(folder).isDirectory() ? readdirSync(folder).sort() : [];
}

/** Whether a path exists and this user may read it. It throws any other error, such as an I/O error. */
export function isReadable(path: string): boolean {
  try {
    accessSync(path, constants.R_OK);
    return true;
  } catch (thrown) {
    if (isMissingFile(thrown) || hasSystemCode(thrown, 'EACCES', 'EPERM', 'ELOOP', 'ENAMETOOLONG')) return false;
    throw thrown;
  }
}

function wordsOf(text: string): readonly string[] {
  const words = text.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? [];
  return words.map((word) => word.replaceAll(/"([^"]*)"|'([^']*)'/g, '$1$2'));
}
