import { errorFrom } from '@hypersync/base';

/** Damage to a file of a data directory. */
export interface Finding {
  /** The path of the file. */
  readonly file: string;
  /** What is wrong with it, as a clause without a final period. */
  readonly problem: string;
  readonly isRepaired: boolean;
}

/** Receives each finding. It must not throw. */
export type OnFinding = (finding: Finding) => void;

/**
 * One pass over some files, which reads them again and checks them. It yields the number of bytes read after each small
 * step, so that the caller sets the pace.
 */
export type Scrub = (onFinding: OnFinding) => AsyncGenerator<number, void>;

/** Waits for the repair of some damage, and returns the finding. */
export function repaired({ file, message }: Error & Pick<Finding, 'file'>, repair: Promise<void>): Promise<Finding> {
  return repair.then(
    () => ({ file, problem: message, isRepaired: true }),
    (thrown: unknown) => {
      const problem = `${message}, and its repair failed: ${errorFrom(thrown).message.replace(/\.$/, '')}`;
      return { file, problem, isRepaired: false };
    },
  );
}
