/** @file Golden scripts: text files of commands, each followed by its expected output. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { assertOptions, type OptionRules } from '@hypersync/base/options';
import type { Guarantee } from '@hypersync/interface';
import { describe, it } from '../test-runner.ts';
import { Session, type GoldenOptions } from './commands.ts';
import { parseScript, renderScript } from './script.ts';

export type { GoldenOptions } from './commands.ts';

const GOLDEN_OPTIONS: OptionRules<GoldenOptions<Guarantee>> = {
  plugin: 'object',
  config: 'object?',
  operation: 'function?',
};

/**
 * Runs a script and returns its text with the current output below each command.
 * @param source The file name to use in error messages.
 * @throws HS-2104 with the line number if a command cannot be run.
 */
export function replayScript<G extends Guarantee>(text: string, source: string, options: GoldenOptions<G>): string {
  assertOptions('replayScript', options, GOLDEN_OPTIONS);
  const { steps, epilogue } = parseScript(text, source);
  const session = new Session(options);
  const run = steps.map((step) => {
    try {
      return { ...step, output: session.run(step.words) };
    } catch (error) {
      if (!isHyperSyncError(error)) throw error;
      throw new HyperSyncError(error.code, `${source}:${step.line}: ${error.message}`, { cause: error });
    }
  });
  return renderScript(run, epilogue);
}

/**
 * Registers one test per `*.txt` file in `folder`. The test runs the script and expects the output
 * recorded in the file. With `HYPERSYNC_REWRITE=1`, it rewrites the file instead, so that you can review the diff.
 */
export function goldenScripts<G extends Guarantee>(options: GoldenOptions<G> & { readonly folder: URL }): void {
  assertOptions('goldenScripts', options, { folder: 'object', ...GOLDEN_OPTIONS });
  const { folder, ...script } = options;
  const names = readdirSync(folder).filter((name) => name.endsWith('.txt'));
  describe(`${options.plugin.descriptor.id} golden scripts`, () => {
    for (const name of names) {
      it(name, () => {
        const file = new URL(name, folder);
        const text = readFileSync(file, 'utf8');
        const now = replayScript(text, name, script);
        if (process.env['HYPERSYNC_REWRITE'] === '1') writeFileSync(file, now);
        else assert.equal(now, text, 'The output changed. Run with HYPERSYNC_REWRITE=1 to update the file.');
      });
    }
  });
}
