import type { Command } from 'commander';
import { addBuildCommands } from './build-commands.ts';
import { addCatalogCommands } from './catalog-commands.ts';
import { addKeyCommands } from './key-commands.ts';
import { addLicenseCommands } from './license-commands.ts';
import type { AddCommand } from './program.ts';

/** Adds all commands of `hyper-publish`. */
export function addCommands(program: Command, add: AddCommand): void {
  addCatalogCommands(program, add);
  addBuildCommands(program, add);
  addLicenseCommands(program, add);
  addKeyCommands(program, add);
}
