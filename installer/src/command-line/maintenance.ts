import type { Command } from 'commander';
import type { Choose } from './request.ts';

/** Adds the commands that renew the license and update the installer. */
export function addMaintenanceCommands(_program: Command, _choose: Choose): void {}
