import type { ClientIdentity } from '@hypersync/access';
import { policyWarnings, type Policy } from '@hypersync/compliance/access';
import type { NodeConfiguration } from '@hypersync/settings';
import { isApiGuarded, readTokens } from '../../node/check-start.ts';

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
  if (apiAddress !== null && !isApiGuarded(configuration)) clients.push({ name: 'local', role: 'admin' });
  const servesGrpc = clientAddress !== null || etcdAddress !== undefined;
  if (servesGrpc && tokens === null && tls === null) clients.push({ name: 'this machine', role: 'admin' });
  return policyWarnings(policy, { clients, acceptsCertificates: tls !== null });
}
