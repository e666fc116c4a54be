import { HyperSyncError } from '../error.ts';
import { codes } from '../errors/codes.ts';
import { optionProblem, type OptionAdvice } from './rules.ts';

/**
 * Refuses the options that a public function cannot honor, and suggests the nearest name.
 * @param call The function as a program spells it, such as `kv.put`.
 * @param rules A table of the type `OptionRules`.
 * @throws HS-2406 if an option is unknown, missing or of the wrong kind.
 */
export function checkOptions(call: string, options: unknown, rules: object, advice?: OptionAdvice): void {
  const problem = optionProblem(call, options, rules, advice);
  if (problem !== null) throw new HyperSyncError(codes.invalidArgument, problem.message, { hint: problem.hint });
}
