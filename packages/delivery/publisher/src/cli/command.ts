/** @file What every command of `hyper-publish` is given, and how it is declared. */
import { codes, HyperSyncError } from '@hypersync/base';
import { durationFlag } from '@hypersync/base/duration-flag';
import { Command } from 'commander';
import type { Console, OutputForm, PublisherEnvironment } from './console.ts';
import type { Secret } from '@hypersync/registry-client';
import type { Workspace } from '../workspace.ts';

/** The flags common to all commands. */
export interface CommonFlags {
  readonly workspace: string;
  readonly output: OutputForm;
  readonly passphraseFile?: string;
  readonly passphraseStdin?: boolean;
  readonly pinFile?: string;
  readonly pinStdin?: boolean;
  readonly dryRun?: boolean;
  /** The command's own name, such as `channel set`. */
  readonly commandName?: string;
}

/** The dependencies of a command. */
export interface CommandContext {
  readonly environment: PublisherEnvironment;
  readonly console: Console;
  /**
   * Opens the workspace, with progress going to stderr. Unless `readOnly` is set, this also adds any missing rules to
   * `.gitignore` and `.gitattributes`.
   */
  workspace(options?: { readonly readOnly: boolean }): Promise<Workspace>;
  /** Reads the passphrase, or returns null if none was given. `neededPassphrase` throws HS-1706 instead. */
  passphrase(): Promise<Secret | null>;
  neededPassphrase(): Promise<Secret>;
  /** Runs another command with the given context, and throws its error. */
  run(argv: readonly string[], context: CommandContext): Promise<void>;
}

/** The implementation of a command whose own flags have the type `F`. */
export type Action<F> = (context: CommandContext, flags: F & CommonFlags, args: readonly string[]) => Promise<void>;

/** Adds a command with the common flags, output and error handling. */
export type AddCommand = <F>(
  parent: Command,
  usage: string,
  summary: string,
  examples: readonly string[],
  action: Action<F>,
) => Command;

/** Parses a flag's value as a non-negative integer, or throws HS-1002. */
export function wholeNumber(flag: string, text: string | undefined, otherwise: number): number {
  if (text === undefined) return otherwise;
  const value = Number(text);
  if (/^\d{1,9}$/.test(text)) return value;
  throw new HyperSyncError(
    codes.invalidUsage,
    `${flag} must be a whole number, 0 or more, but it is ${JSON.stringify(text.slice(0, 40))}.`,
  );
}

/** Parses a duration of whole days, such as `90d`, and returns their number. It throws HS-1002 for anything else. */
export function wholeDays(flag: string, text: string): number {
  return durationFlag(text, flag, { unit: 'd', least: 0 });
}
