import { existsSync, readFileSync } from 'node:fs';

const STAT = '/proc/self/stat';
/** Linux reports times in this unit on every architecture that Node supports. */
const TICKS_PER_SECOND = 100;

/**
 * Returns the CPU time that this process has used, with its threads and the descendants that have ended. A process
 * counts only if its parent waited for it, which leaves out daemons. Without `/proc`, no descendant counts.
 */
export function cpuSecondsSoFar(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6 + childSeconds();
}

function childSeconds(): number {
  if (!existsSync(STAT)) return 0;
  const stat = readFileSync(STAT, 'utf8');
  // The fields cutime and cstime of proc(5). They follow the program's name, which may contain spaces.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[13]) + Number(fields[14])) / TICKS_PER_SECOND;
}
