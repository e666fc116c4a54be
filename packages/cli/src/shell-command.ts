import { shellWord } from '@hypersync/base';

/** A command's flags under commander's camelCase names. */
export type Flags = Readonly<Record<string, string | boolean | undefined>>;

/** Formats a `hypersync` command so that it can be pasted into a POSIX shell. Flags that are not set are left out. */
export function shellCommand(words: readonly string[], flags: Flags = {}): string {
  const options = Object.entries(flags).flatMap(([name, value]) => {
    if (value === undefined || value === false) return [];
    const flag = `--${name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
    return value === true ? [flag] : [flag, value];
  });
  return ['hypersync', ...words, ...options].map(shellWord).join(' ');
}
