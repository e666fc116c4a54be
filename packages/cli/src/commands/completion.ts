import { completionScript, type CompletableCommand } from '@hypersync/base/completion';
import { activeCatalog } from '../catalog.ts';
import type { Context } from '../context.ts';

/** Prints a shell script that completes commands, flags and mechanisms. */
export async function completion(context: Context, program: CompletableCommand, shell: string): Promise<number> {
  const mechanism = activeCatalog(context).mechanisms.map(({ id }) => id);
  const script = completionScript(program, shell, { mechanism });
  context.report.result({ schemaVersion: 1, kind: 'completion', shell, script }, script);
  return 0;
}
