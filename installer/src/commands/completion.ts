import { completionScript, type CompletableCommand } from '@hypersync/base/completion';
import type { Reporter } from '../report.ts';

/** `hyper-install completion SHELL`: prints a script that completes commands and flags. */
export function completion(report: Reporter, program: CompletableCommand, shell: string): number {
  const script = completionScript(program, shell);
  report.result({ schemaVersion: 1, kind: 'completion', shell, script }, script);
  return 0;
}
