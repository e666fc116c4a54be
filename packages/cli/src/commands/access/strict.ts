import { codes, HyperSyncError } from '@hypersync/base';
import { plain } from '../../report.ts';

/**
 * Applies `--strict` to the warnings about a policy.
 *
 * @throws HS-2629 if there are any.
 */
export function refuseWarnings(file: string, warnings: readonly string[]): void {
  if (warnings.length === 0) return;
  throw new HyperSyncError(codes.policyUnconfined, plain(`--strict refuses ${file}. ${warnings.join(' ')}`), {
    hint: 'Correct the policy, or leave out --strict if it is meant as it is.',
    details: { warnings: [...warnings] },
  });
}
