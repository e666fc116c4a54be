import type { Rule } from './rules.ts';

/** A decision and its reason. */
export interface Verdict {
  readonly allowed: boolean;
  readonly reason: 'allow-rule' | 'deny-rule' | 'no-rule' | 'unlisted' | 'other-tenant' | 'error';
  /** The rule that decided, or the rule that could not be evaluated. */
  readonly rule: Pick<Rule, 'name' | 'origin'> | null;
  /** Why the evaluation failed. */
  readonly error?: string;
}
