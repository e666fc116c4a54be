/** @file Finds where a valid access policy gives a client more than its author is likely to have meant. */
import { codes, HyperSyncError } from '@hypersync/base';
import type { AccessPolicyDocument, AccessPolicyFile } from './access-policy-file.ts';

const BUILT_IN_ROLES = ['read', 'write', 'admin'];

/**
 * Checks a policy that is about to come into force. The result depends only on the policy, so that a new token cannot
 * make a node refuse a file that it has accepted.
 *
 * @throws HS-2629 with each mistake and its remedy.
 */
export function requireConfinement(file: AccessPolicyFile, source: string): void {
  const { document } = file;
  const mistakes = [
    ...(file.isGiven(['unlisted'])
      ? []
      : ['Set unlisted: deny, or unlisted: credential-role to let unlisted clients keep their role on all keys.']),
    ...Object.keys(document.principals).flatMap((name) => principalMistake(document, name) ?? []),
    ...document.rules.flatMap(({ name, prefixes = [] }) =>
      prefixes
        .filter(isPattern)
        .map(
          (prefix) =>
            `The prefix ${JSON.stringify(prefix)} of the rule "${name}" would be taken literally. Write it without wildcards, and with no variable but \${tenant}.`,
        ),
    ),
  ];
  if (mistakes.length === 0) return;
  const message = [`${source} may give a client more access than intended.`, ...mistakes].join(' ');
  throw new HyperSyncError(codes.policyUnconfined, message);
}

/** A prefix that looks like a pattern matches no key, which disables a deny rule. */
function isPattern(prefix: string): boolean {
  return /\*|\$tenant|\{\s*tenant\s*\}/i.test(prefix.replaceAll('${tenant}', ''));
}

/** A built-in role covers all keys, which defeats the purpose of a tenant or of a principal's own prefixes. */
function principalMistake({ principals, roles, rules }: AccessPolicyDocument, name: string): string | null {
  const { tenant, roles: own } = principals[name]!;
  const subject = `The principal "${name}"${tenant === undefined ? '' : ` of tenant "${tenant}"`}`;
  if (own === undefined) {
    const hasPrefixes = rules.some(
      (rule) => rule.effect === 'allow' && rule.prefixes !== undefined && rule.principals?.includes(name) === true,
    );
    if (tenant === undefined && !hasPrefixes) return null;
    return `${subject} has no roles, so the role of its token or certificate gives it all keys. Give it roles of your own, or roles: [] if the rules name it directly.`;
  }
  const held = new Set(own);
  for (const role of held) for (const inherited of roles[role]?.inherits ?? []) held.add(inherited);
  const builtIn = BUILT_IN_ROLES.find((role) => held.has(role));
  if (tenant === undefined || builtIn === undefined) return null;
  return `${subject} has the built-in role ${builtIn}, which covers all keys. Give it only roles of your own, whose rules say which keys it may use.`;
}
