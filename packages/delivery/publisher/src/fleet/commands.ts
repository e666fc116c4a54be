import type { Command } from 'commander';
import type { AddCommand } from '../cli/command.ts';

/** Adds the commands that read the reports of hosts. */
export function addFleetCommands(_program: Command, _add: AddCommand): void {}
