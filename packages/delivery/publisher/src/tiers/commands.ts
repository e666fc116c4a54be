import type { Command } from 'commander';
import type { AddCommand } from '../cli/command.ts';

/** Adds the commands for the vendor's own tiers. */
export function addTierCommands(_program: Command, _add: AddCommand): void {}
