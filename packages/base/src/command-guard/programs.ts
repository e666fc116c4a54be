/** @file The Node.js programs of the supervisors. They are text, because a bundle has no file that could hold them. */
import { existsSync } from 'node:fs';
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

/** Returns the path of the running Node.js, even if an upgrade has removed its file. */
export function interpreter(): string {
  return existsSync(process.execPath) ? process.execPath : `/proc/${process.pid}/exe`;
}

function programEndingIn(statement: string): string {
  return `data:text/javascript,${encodeURIComponent(`${SUPERVISOR_SOURCE}\n${statement}`)}`;
}
