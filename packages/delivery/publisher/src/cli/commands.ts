import { completionScript } from '@hypersync/base/completion';
import type { Command } from 'commander';
import { addRegistryCommands } from '../address/commands.ts';
import { addTreeCommands } from '../bucket/commands.ts';
import { addSdkCommands } from '../sdk/commands.ts';
import { addFleetCommands } from '../fleet/commands.ts';
import { addInstallerPublication } from '../installer/commands.ts';
import { addMirrorCommands } from '../mirrors/commands.ts';
import { addTierCommands } from '../tiers/commands.ts';
import { addRecoverCommand } from '../recovery/commands.ts';
import { addReleaseCommands } from '../releases/commands.ts';
import { addBuildCommands } from './build-commands.ts';
import { addBundleCommand } from './bundle-command.ts';
import { addCatalogCommands } from './catalog-commands.ts';
import { addKeyCommands } from './key-commands.ts';
import { addLicenseCommands } from './license-commands.ts';
import type { AddCommand } from './command.ts';
import { addSigstoreCommands } from '../sigstore/commands.ts';
import { addStatusCommand } from './status-command.ts';

/** Adds all commands of `hyper-publish`. */
export function addCommands(program: Command, add: AddCommand): void {
  addCatalogCommands(program, add);
  addBuildCommands(program, add);
  addReleaseCommands(program, add);
  addInstallerPublication(program, add);
  addSdkCommands(program, add);
  addFleetCommands(program, add);
  addTierCommands(program, add);
  addBundleCommand(program, add);
  addLicenseCommands(program, add);
  addKeyCommands(program, add);
  addSigstoreCommands(program, add);
  addTreeCommands(program, add);
  addRegistryCommands(program, add);
  addMirrorCommands(program, add);
  addRecoverCommand(program, add);
  addStatusCommand(program, add);
  add(
    program,
    'completion <shell>',
    'print the completion script for bash, zsh or fish',
    ['source <(hyper-publish completion bash)'],
    async (context, _flags, [shell = '']) => {
      const script = completionScript(program, shell);
      context.console.result({ kind: 'completion', shell, script }, script.trimEnd());
    },
  );
}
