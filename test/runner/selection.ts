import { SUITES } from './suites.ts';

/** What one `npm test` runs. */
export interface Selection {
  /** Whether it runs the type checker, the linter, the formatter and the dead code check. */
  readonly hasChecks: boolean;
  readonly suites: readonly string[];
  /** The paths and options that are passed on to Vitest. */
  readonly vitestArgs: readonly string[];
  /** Whether it skips the tests with the tag `slow`. */
  readonly isQuick: boolean;
  /** Whether the argument `all` was given. */
  readonly isAll: boolean;
}

/** The Vitest options that take the next argument as a name, which may equal that of a suite. */
const NAME_OPTIONS = new Set(['-t', '--testNamePattern', '--project']);

/** The suites that need outside programs, each with the text that marks a path as one of its files. */
const OPT_IN_MARKS: Readonly<Record<string, string>> = {
  integration: '.integration',
  tutorials: 'test/tutorials/',
  'node-versions': 'test/node-versions/',
  hosts: 'test/hosts',
  containers: 'test/containers/',
};

/** Returns the paths among Vitest's arguments, without line numbers. An argument after an option may be its value. */
export function pathsIn(vitestArgs: readonly string[]): readonly string[] {
  const mayBeValue = (index: number): boolean => /^-[^=]*$/.test(vitestArgs[index - 1] ?? '');
  const paths = vitestArgs.filter((arg, index) => !arg.startsWith('-') && !mayBeValue(index));
  return paths.map((path) => path.replace(/:\d+$/, ''));
}

/** Interprets the arguments of `npm test`: names of suites, `check`, `all`, and anything that Vitest accepts. */
export function select(args: readonly string[], isStrict: boolean): Selection {
  if (args.length === 0) {
    const suites = SUITES.filter(({ isDefault }) => isStrict || isDefault).map(({ name }) => name);
    return { hasChecks: true, suites, vitestArgs: [], isQuick: !isStrict, isAll: false };
  }
  const known = new Set(['all', 'check', ...SUITES.map(({ name }) => name)]);
  const isSuite = (arg: string, index: number): boolean => known.has(arg) && !NAME_OPTIONS.has(args[index - 1] ?? '');
  const named = args.filter(isSuite);
  const vitestArgs = args.filter((arg, index) => !isSuite(arg, index));
  const isAll = named.includes('all');
  if (named.length > 0 && !isAll) {
    const suites = named.filter((name) => name !== 'check');
    return { hasChecks: named.includes('check'), suites, vitestArgs, isQuick: false, isAll };
  }
  // The tests must pass on a machine without outside programs, so those that need one are opt-in.
  const isWanted = (name: string): boolean => {
    const mark = OPT_IN_MARKS[name];
    return mark === undefined || isStrict || named.includes(name) || args.some((arg) => `${arg}/`.includes(mark));
  };
  const suites = SUITES.map(({ name }) => name).filter(isWanted);
  return { hasChecks: isAll, suites, vitestArgs, isQuick: false, isAll };
}
