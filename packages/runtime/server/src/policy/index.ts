/** @file The access policy file. Load it lazily, because it loads the policy engine. */
export { openApiWarnings, requireListedTokens } from './known-clients.ts';
export { parseNewPolicy, Policy, readPolicy } from './policy-file.ts';
