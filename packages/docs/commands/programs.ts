/** @file The argument parsers of the four programs, for the command reference and for tests. */
import { Readable } from 'node:stream';
import { systemClock } from '@hypersync/base';
import { withDescendants, type Spellings } from '@hypersync/base/command-line';
import { SPELLINGS as INSTALLER } from '../../../installer/src/command-line/spellings.ts';
import { commandTree as installerTree } from '../../../installer/src/program.ts';
import { commandTree as registryTree, SPELLINGS as REGISTRY } from '../../../registry/src/program.ts';
import { SPELLINGS as RUNTIME } from '../../cli/src/command-line/spellings.ts';
import { commandTree as runtimeTree } from '../../cli/src/program.ts';
import { commandTree as publisherTree } from '../../delivery/publisher/src/cli/program.ts';
import { SPELLINGS as PUBLISHER } from '../../delivery/publisher/src/cli/spellings.ts';

export type Command = ReturnType<typeof runtimeTree>;

export interface Program {
  /** A parser that neither runs a command nor prints, and throws instead of exiting. */
  readonly root: Command;
  readonly spellings: Spellings;
}

const ignore = (): void => {};

export async function loadPrograms(): Promise<ReadonlyMap<string, Program>> {
  const silent = { stdout: { write: ignore }, stderr: { write: ignore }, clock: systemClock, env: {} };
  const registry = registryTree({ ...silent, argv: [], stop: async () => {} }, ignore);
  for (const command of registry.commands) command.action(ignore);
  const programs = [
    { root: runtimeTree(ignore), spellings: RUNTIME },
    { root: installerTree(ignore), spellings: INSTALLER },
    { root: await publisherTree({ ...silent, stdin: Readable.from([]) }, async () => {}), spellings: PUBLISHER },
    { root: registry, spellings: REGISTRY },
  ];
  for (const command of programs.flatMap(({ root }) => withDescendants(root)))
    command.exitOverride().configureOutput({ writeOut: ignore, writeErr: ignore });
  return new Map(programs.map((program) => [program.root.name(), program]));
}
