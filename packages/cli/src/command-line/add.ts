import type { Command } from 'commander';
import type { CommonFlags, Context } from '../context.ts';

/** Runs a command with its flags and arguments, and resolves to the exit code. It imports its implementation lazily. */
export type Perform<F> = (context: Context, flags: F & CommonFlags, args: readonly string[]) => Promise<number>;

/** Registers a command and returns it, so that flags can be added. */
export type Add = <F = CommonFlags>(usage: string, summary: string, perform: Perform<F>) => Command;

/** Registers a group by its path, such as `upgrade auto`, and returns the function that registers its subcommands. */
export type AddGroup = (path: string, summary: string) => Add;

/** Collects the values of a repeatable flag. */
export const collect = (value: string, before: readonly string[] = []): readonly string[] => [...before, value];
