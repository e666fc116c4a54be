/** @file Registers tests with the runner of this process: Vitest if it is running, and otherwise `node --test`. */
import { relative } from 'node:path';

interface TestRunner {
  readonly describe: (title: string, body: () => void) => void;
  readonly it: (title: string, body: (context: { skip(reason: string): void }) => void | Promise<void>) => void;
  /** Returns a command that runs the current test again, given a part of its title. */
  readonly commandFor: (title: string) => string;
}

async function vitestRunner(): Promise<TestRunner> {
  const vitest = await import('vitest');
  return {
    describe: vitest.describe,
    it: vitest.it,
    commandFor: (title) => `npm test -- ${relative('.', vitest.expect.getState().testPath ?? '.')} -t '${title}'`,
  };
}

async function nodeRunner(): Promise<TestRunner> {
  const node = await import('node:test');
  return {
    describe: (title, body) => void node.describe(title, body),
    it: (title, body) => void node.it(title, body),
    // `node --test` ignores a name pattern that follows the files in a script.
    commandFor: () => 'npm test',
  };
}

const runner = await (process.env['VITEST'] === undefined ? nodeRunner() : vitestRunner());

export const { describe, it, commandFor } = runner;
