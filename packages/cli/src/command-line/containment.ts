import type { ContainmentChoice } from '@hypersync/base/command-guard';
import { Option } from 'commander';

/** Repeated from the command guard, which the argument parser must not load. */
const CHOICES: readonly ContainmentChoice[] = ['process-tree', 'pid-namespace', 'strongest'];

/** Creates the flag of the commands that guard another. */
export function containmentOption(): Option {
  return new Option('--containment <kind>', "how the command's descendants are tracked")
    .choices(CHOICES)
    .default('process-tree');
}
