import type { Command } from 'commander';
import type { AddCommand } from '../cli/command.ts';

/** Adds the commands that start a project with the SDK. */
export function addSdkCommands(_program: Command, _add: AddCommand): void {}
