import type { Command } from 'commander';
import type { Choose } from './request.ts';

/** Adds the commands that control reports to the vendor. */
export function addReportCommands(_program: Command, _choose: Choose): void {}
