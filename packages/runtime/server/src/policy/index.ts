/** @file The access policy file. Load it lazily, because it loads the policy engine. */
export { Policy, readPolicy } from './policy-file.ts';
export { warningsAbout } from './warnings.ts';
