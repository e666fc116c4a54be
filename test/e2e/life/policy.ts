import { ACME, TENANTS } from './identities.ts';

/** The prefix that one edition of the policy, and no other, lets the tenant `acme` read. */
export const editionPrefix = (edition: number): string => `editions/${edition}/`;

/** Returns the text of the access policy, with the rules that the features need. JSON is valid YAML. */
export function policyText(edition: number, rules: readonly object[]): string {
  const tenants = TENANTS.map(({ client, name }) => [client, { tenant: name, roles: ['application'] }]);
  const allow = (name: string, rule: object): object => ({ name, effect: 'allow', ...rule });
  const policy = {
    version: 1,
    unlisted: 'deny',
    roles: { application: {}, agent: {} },
    principals: { operator: { roles: ['admin'] }, deployer: { roles: ['agent'] }, ...Object.fromEntries(tenants) },
    rules: [
      allow('own-keys', { roles: ['application'], actions: ['keys:*'], prefixes: ['tenants/${tenant}/'] }),
      allow('leases-and-status', { roles: ['application', 'agent'], actions: ['leases:*', 'cluster:read'] }),
      allow('edition', { tenants: [ACME.name], actions: ['keys:read'], prefixes: [editionPrefix(edition)] }),
      ...rules,
    ],
  };
  return `${JSON.stringify(policy, null, 2)}\n`;
}
