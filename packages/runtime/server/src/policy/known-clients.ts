/** @file Checks a policy against the clients that a node accepts. */
import { ACTIONS, type Action } from '@hypersync/access';
import { codes, HyperSyncError } from '@hypersync/base';
import type { Policy } from '@hypersync/compliance/access';
import type { ClientToken } from '@hypersync/network';
import { nearestOf } from '@hypersync/settings/access-policy-file';
import { DIAGNOSTIC } from '../security/enforcement.ts';

/**
 * Checks that no token keeps all keys because the policy misspells its name.
 * @throws HS-2629 if a principal without a token nearly has the name of an unlisted token.
 */
export function requireListedTokens({ ruleSet }: Policy, tokens: readonly ClientToken[]): void {
  if (ruleSet.deniesUnlisted) return;
  const names = tokens.filter(({ role }) => role !== 'none').map(({ name }) => name);
  const unmatched = [...ruleSet.principals.keys()].filter((name) => !names.includes(name));
  for (const name of names.filter((one) => !ruleSet.principals.has(one))) {
    const similar = nearestOf(name, unmatched);
    if (similar === null) continue;
    throw new HyperSyncError(
      codes.policyUnconfined,
      `The policy does not list the client "${name}", which therefore keeps its role on all keys, and the principal "${similar}" matches no token.`,
      { hint: `Correct the principal's name, or add "${name}: {}" to principals if the client is to keep its role.` },
    );
  }
}

/** Returns a warning if the policy lets the callers of an open REST API do more than look at the cluster's status. */
export function openApiWarnings(policy: Policy): readonly string[] {
  const verdicts = policy.verdictsFor({ name: 'local', role: 'admin', address: '127.0.0.1' }, new Set());
  const actions = (Object.keys(ACTIONS) as Action[]).filter((action) => !DIAGNOSTIC.includes(action));
  if (!actions.some((action) => verdicts.of({ action }).allowed)) return [];
  return [
    'The REST API is open, so every user of this host has the rights that the policy gives the client "local". To require credentials, set security.api_tokens_file, which may be empty, on every member.',
  ];
}
