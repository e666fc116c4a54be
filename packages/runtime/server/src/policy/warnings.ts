import { ACTIONS, type Action, type ClientIdentity } from '@hypersync/access';
import { policyWarnings, type Policy } from '@hypersync/compliance/access';
import type { NodeConfiguration } from '@hypersync/settings';
import { isApiGuarded, readTokens } from '../configuration/check-start.ts';
import { DIAGNOSTIC } from '../security/enforcement.ts';

const LOCAL: ClientIdentity = { name: 'local', role: 'admin' };

/**
 * Returns the warnings about a policy, for the clients that a node with this configuration accepts.
 *
 * @throws If the token file is unusable.
 */
export function warningsAbout(policy: Policy, configuration: NodeConfiguration): readonly string[] {
  const { apiAddress, clientAddress, etcdAddress, tls } = configuration;
  const tokens = readTokens(configuration);
  const clients = (tokens ?? []).flatMap(({ name, role }): ClientIdentity[] =>
    role === 'none' ? [] : [{ name, role }],
  );
  const isOpen = apiAddress !== null && !isApiGuarded(configuration);
  if (isOpen) clients.push(LOCAL);
  const servesGrpc = clientAddress !== null || etcdAddress !== undefined;
  if (servesGrpc && tokens === null && tls === null) clients.push({ name: 'this machine', role: 'admin' });
  const warnings = policyWarnings(policy, { clients, acceptsCertificates: tls !== null });
  if (!isOpen || !servesLocal(policy)) return warnings;
  return [
    `The REST API at ${apiAddress} needs no credentials, so every user of this host has the rights that the policy gives the client "local". To require credentials, set security.api_tokens_file, which may be empty, on every member.`,
    ...warnings,
  ];
}

/** Whether the policy lets a caller without credentials do more than look at the cluster's status. */
function servesLocal(policy: Policy): boolean {
  const verdicts = policy.verdictsFor({ ...LOCAL, address: '127.0.0.1' }, new Set());
  const actions = (Object.keys(ACTIONS) as Action[]).filter((action) => !DIAGNOSTIC.includes(action));
  return actions.some((action) => verdicts.of({ action }).allowed);
}
