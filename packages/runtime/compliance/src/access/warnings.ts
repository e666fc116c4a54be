/** @file Finds the clients to which a valid policy gives more than its author is likely to have meant. */
import type { Action, ClientIdentity } from '@hypersync/access';
import { codes, HyperSyncError } from '@hypersync/base';
import { nearestOf } from '@hypersync/settings/access-policy-file';
import type { Policy } from './policy.ts';
import { TENANT, type Principal } from './rules.ts';

/** The clients that can authenticate, as far as a node can tell. */
export interface KnownClients {
  /** The entries of the token file, and the callers of listeners that need no authentication. */
  readonly clients: readonly ClientIdentity[];
  /** Whether certificates identify clients too. Their names and roles cannot be known in advance. */
  readonly acceptsCertificates: boolean;
}

/** A key that only a rule for all keys covers, because prefixes are UTF-8 and this byte is not. */
const OUTSIDE_ALL_PREFIXES = { key: Uint8Array.of(0xff) };
const VERBS: readonly (readonly [Action, string])[] = [
  ['keys:read', 'read'],
  ['keys:write', 'write'],
  ['keys:delete', 'delete'],
];
/** A name that no policy lists, because a principal's name cannot be empty. */
const UNLISTED_NAME = '';

/** Returns one sentence, followed by its remedy, for each risk. */
export function policyWarnings(policy: Policy, { clients, acceptsCertificates }: KnownClients): string[] {
  const { principals } = policy.ruleSet;
  const unmatched = [...principals.keys()].filter((name) => !clients.some((client) => client.name === name));
  const warnings = [
    ...clients
      .filter(({ name }) => !principals.has(name))
      .map((client) => unlistedClientWarning(policy, client, unmatched)),
    ...[...principals].map(([name, principal]) => {
      const role = clients.find((client) => client.name === name)?.role ?? 'write';
      return principalWarning(policy, { name, role }, principal);
    }),
    acceptsCertificates ? certificateWarning(policy) : null,
    ...policy.ruleSet.rules.flatMap(({ name, prefixes = [] }) => prefixes.map((prefix) => prefixWarning(name, prefix))),
  ];
  return warnings.filter((warning) => warning !== null);
}

/**
 * Checks that a policy gives no client all keys by omission. The result depends only on the policy, so that a new token
 * cannot make a node refuse a file that it has accepted.
 *
 * @throws HS-2629 if it does.
 */
export function requireExplicit(policy: Policy, source: string): void {
  const { principals, statesUnlisted } = policy.ruleSet;
  const omissions = [...principals]
    .filter(([, { roles }]) => roles === undefined)
    .flatMap(([name, principal]) => principalWarning(policy, { name, role: 'write' }, principal) ?? []);
  if (statesUnlisted !== true)
    omissions.unshift(
      'Set unlisted: deny, or unlisted: credential-role to let unlisted clients keep their role on all keys.',
    );
  if (omissions.length === 0) return;
  const problem = `${source} grants access by omission, which security.explicit_policy forbids.`;
  throw new HyperSyncError(codes.policyUnconfined, [problem, ...omissions].join(' '));
}

/** Warns of a prefix that looks like a pattern. Such a prefix matches no key, which silently disables a deny rule. */
function prefixWarning(rule: string, prefix: string): string | null {
  if (!/\*|\$tenant|\{\s*tenant\s*\}/i.test(prefix.replaceAll(TENANT, ''))) return null;
  return (
    `The prefix ${JSON.stringify(prefix)} of the rule "${rule}" is taken literally, so it probably matches no key. ` +
    `A prefix has no wildcards, and its only variable is ${TENANT}.`
  );
}

function unlistedClientWarning(policy: Policy, client: ClientIdentity, unmatched: readonly string[]): string | null {
  const reach = describeUnconfinedAccess(policy, client);
  const similar = nearestOf(client.name, unmatched);
  const unlisted = `The policy does not list the client "${client.name}"`;
  const typo = `The principal "${similar}" matches no token. If it is meant for this client, correct its name.`;
  if (reach === null) return similar === null ? null : `${unlisted}. ${typo}`;
  const remedy = similar === null ? 'Add it to principals, or set unlisted: deny.' : typo;
  return `${unlisted}, so it may ${reach} with its role ${client.role}. ${remedy}`;
}

function principalWarning(policy: Policy, client: ClientIdentity, { tenant, roles }: Principal): string | null {
  const { name } = client;
  const reach = describeUnconfinedAccess(policy, client);
  if (reach === null) return null;
  const subject = `The principal "${name}"${tenant === undefined ? '' : ` of tenant "${tenant}"`}`;
  if (roles === undefined && (tenant !== undefined || isGivenPrefixes(policy, name))) {
    const remedy = 'Give it roles of your own, or roles: [] if the rules name it directly.';
    return `${subject} has no roles, so the role of its token or certificate applies, and it may ${reach}. ${remedy}`;
  }
  if (tenant === undefined) return null;
  return `${subject} may ${reach}. Give it only roles whose rules have prefixes; read, write and admin cover all keys.`;
}

function certificateWarning(policy: Policy): string | null {
  const reach = describeUnconfinedAccess(policy, { name: UNLISTED_NAME, role: 'write' });
  if (reach === null || policy.ruleSet.principals.size === 0) return null;
  return (
    `A client certificate with the role write may ${reach} if its name is missing or misspelled in principals. ` +
    'Set unlisted: deny, and list every client and member.'
  );
}

/** Whether an allow rule gives a principal some prefixes by name, which is pointless if it has all keys. */
function isGivenPrefixes({ ruleSet }: Policy, name: string): boolean {
  return ruleSet.rules.some(
    ({ effect, prefixes, subjects }) =>
      effect === 'allow' && prefixes !== undefined && subjects.includes(`principal:${name}`),
  );
}

/**
 * Describes what a client may do beyond the prefixes of the rules, or returns null if that is nothing. It assumes a
 * time when every allow rule is in force and no deny rule with a time window is, and tries an address in each network.
 */
function describeUnconfinedAccess(policy: Policy, client: ClientIdentity): string | null {
  const closed = policy.ruleSet.rules.filter(({ effect, window }) => effect === 'deny' && window !== undefined);
  const verdicts = addressesOf(policy).map((address) => policy.verdictsFor({ ...client, address }, new Set(closed)));
  const allowed = VERBS.filter(([action]) =>
    verdicts.some((one) => one.of({ action, keys: OUTSIDE_ALL_PREFIXES }).allowed),
  );
  if (allowed.length === 0) return null;
  const verbs = allowed.map(([, verb]) => verb);
  const listed = verbs.length === 1 ? verbs[0] : `${verbs.slice(0, -1).join(', ')} and ${verbs.at(-1)}`;
  return `${listed} all keys that no rule denies`;
}

/** Returns the loopback address, and the first address of each network of the rules for all keys. */
function addressesOf({ ruleSet }: Policy): readonly string[] {
  const subnets = ruleSet.rules
    .filter(({ prefixes }) => prefixes === undefined)
    .flatMap(({ networks, exceptNetworks }) => [...(networks?.rules ?? []), ...(exceptNetworks?.rules ?? [])]);
  // A BlockList gives its subnets only as text, such as "Subnet: IPv4 10.0.0.0/8".
  return [...new Set(['127.0.0.1', ...subnets.flatMap((subnet) => /(\S+)\/\d+$/.exec(subnet)?.[1] ?? [])])];
}
