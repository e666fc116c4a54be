/** @file The Node.js programs of the supervisors. They are text, because a bundle has no file that could hold them. */
import { SUPERVISOR_SOURCE } from './generated/supervisor-source.ts';
import type { Marker } from './process-table.ts';

/** The argument of `node -e` that runs the variable PROGRAM, which keeps the source out of process listings. */
export const LOADER = 'import(process.env.PROGRAM)';

export function watchdogProgram(): string {
  return programEndingIn('runWatchdog();');
}

export function killProgram(marker: Marker): string {
  return programEndingIn(`await new ProcessTree(${JSON.stringify(marker)}).kill();`);
}

function programEndingIn(statement: string): string {
  return `data:text/javascript,${encodeURIComponent(`${SUPERVISOR_SOURCE}\n${statement}`)}`;
}
