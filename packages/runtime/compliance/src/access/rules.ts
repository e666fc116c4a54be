/**
 * @file Parses a policy file, makes the checks that its schema cannot express, and compiles the conditions of its
 * rules.
 */
import { BlockList, isIP } from 'node:net';
import { parseAccessPolicyFile, type AccessPolicyFile, type RuleEntry } from '@hypersync/settings/access-policy-file';
import { ACTIONS, isKeyAction, isPersonalAction, ROLES } from '@hypersync/access';
import { SHARED_DATA } from '@hypersync/kv-model';
import { compileWindow, type TimeWindow } from './time-window.ts';

/** A compiled rule. A condition that is absent always holds. */
export interface Rule {
  readonly name: string;
  /** The file, line and column; null for the rule of a built-in role. */
  readonly origin: string | null;
  readonly effect: 'allow' | 'deny';
  /** `role:<name>`, `principal:<name>`, or `*` for every client. */
  readonly subjects: readonly string[];
  readonly actions: ReadonlySet<string>;
  readonly tenants?: readonly string[] | undefined;
  readonly prefixes?: readonly string[] | undefined;
  /**
   * The tenants whose personal data the rule covers: `*` for every tenant, and `_shared` for data that has no tenant.
   */
  readonly owners?: readonly string[] | undefined;
  readonly purposes?: readonly string[] | undefined;
  readonly networks?: BlockList | undefined;
  readonly exceptNetworks?: BlockList | undefined;
  readonly window?: TimeWindow | undefined;
}

/** A client that the policy lists by name. */
export interface Principal {
  readonly tenant?: string;
  /** If present, these replace the role of the token or certificate. */
  readonly roles?: readonly string[];
}

/** The content of a policy file, with the built-in roles and their rules. */
export interface RuleSet {
  readonly rules: readonly Rule[];
  /** The roles that each role inherits. */
  readonly roles: ReadonlyMap<string, readonly string[]>;
  readonly principals: ReadonlyMap<string, Principal>;
  readonly deniesUnlisted: boolean;
}

/** The variable in a prefix that stands for the client's tenant. */
export const TENANT = '${tenant}';

/**
 * The deepest permitted inheritance. Casbin follows at most ten links, and would silently skip a deny rule beyond them.
 */
const MAX_ROLE_DEPTH = 8;

type Path = readonly (string | number)[];

const BUILT_IN_RULES = ROLES.map((role): Rule => ({
  name: `built-in:${role}`,
  origin: null,
  effect: 'allow',
  subjects: [`role:${role}`],
  actions: new Set(Object.entries(ACTIONS).flatMap(([action, needed]) => (needed === role ? [action] : []))),
}));

/**
 * Parses a policy file.
 * @throws HS-1007 with the file, line and column of the first mistake; HS-1104 or HS-1008 for unusable YAML.
 */
export function parseRules(text: string, source: string): RuleSet {
  const file = parseAccessPolicyFile(text, source);
  const roles = rolesOf(file);
  const principals = new Map(Object.entries(file.document.principals));
  for (const [name, principal] of principals)
    requireKnown(file, ['principals', name, 'roles'], principal.roles, [...roles.keys()], 'role');
  const tenants = new Set(['*', ...[...principals.values()].flatMap(({ tenant }) => tenant ?? [])]);
  const rules = file.document.rules.map((entry, i, all) => {
    if (all.findIndex(({ name }) => name === entry.name) < i)
      throw file.errorAt(['rules', i, 'name'], 'is the name of an earlier rule.', 'Give each rule its own name.');
    // A misspelled name would silently disable a deny rule.
    requireKnown(file, ['rules', i, 'roles'], entry.roles, [...roles.keys()], 'role');
    requireKnown(file, ['rules', i, 'principals'], entry.principals, [...principals.keys()], 'principal');
    requireKnown(file, ['rules', i, 'tenants'], entry.tenants, [...tenants], 'tenant');
    requireKnown(file, ['rules', i, 'owners'], entry.owners, [SHARED_DATA, ...tenants], 'tenant');
    return compileRule(file, ['rules', i], entry);
  });
  const deniesUnlisted = file.document.unlisted === 'deny';
  return { rules: [...rules, ...BUILT_IN_RULES], roles, principals, deniesUnlisted };
}

function rolesOf(file: AccessPolicyFile): RuleSet['roles'] {
  const roles = new Map<string, readonly string[]>(ROLES.map((role, i) => [role, i === 0 ? [] : [ROLES[i - 1]!]]));
  for (const [name, { inherits = [] }] of Object.entries(file.document.roles)) {
    if (roles.has(name))
      throw file.errorAt(['roles', name], 'is a built-in role.', 'Choose another name, and inherit the built-in role.');
    roles.set(name, inherits);
  }
  for (const [name, inherits] of roles)
    requireKnown(file, ['roles', name, 'inherits'], inherits, [...roles.keys()], 'role');
  for (const name of roles.keys()) {
    let level = new Set([name]);
    for (let depth = 0; depth < MAX_ROLE_DEPTH; depth++) level = new Set([...level].flatMap((one) => roles.get(one)!));
    if (level.size === 0) continue;
    const message = `inherits in a cycle, or through more than ${MAX_ROLE_DEPTH} levels.`;
    throw file.errorAt(['roles', name], message, 'Remove a role from one of the lists.');
  }
  return roles;
}

function requireKnown(
  file: AccessPolicyFile,
  path: Path,
  names: readonly string[] | undefined,
  known: readonly string[],
  kind: string,
): void {
  const at = names?.findIndex((name) => !known.includes(name)) ?? -1;
  if (at < 0) return;
  const fix = known.length === 0 ? `Define that ${kind} first.` : `Use one of: ${known.slice(0, 40).join(', ')}.`;
  throw file.errorAt([...path, at], `is the unknown ${kind} ${JSON.stringify(names![at])}.`, fix);
}

const ACTION_NAMES = Object.keys(ACTIONS);
const ACTION_PATTERNS = [...ACTION_NAMES, ...new Set(ACTION_NAMES.map((name) => name.replace(/:.*/, ':*'))), '*'];

function compileRule(file: AccessPolicyFile, path: Path, entry: RuleEntry): Rule {
  const { name, effect, roles = [], principals = [], tenants, prefixes, owners, purposes, time } = entry;
  requireKnown(file, [...path, 'actions'], entry.actions, ACTION_PATTERNS, 'action');
  const actions = ACTION_NAMES.filter((action) =>
    entry.actions.some((one) => (one.endsWith('*') ? action.startsWith(one.slice(0, -1)) : action === one)),
  );
  if (prefixes !== undefined) checkPrefixes(file, path, entry);
  if (owners !== undefined || purposes !== undefined) checkPersonalActions(file, path, entry);
  const subjects = [...roles.map((role) => `role:${role}`), ...principals.map((one) => `principal:${one}`)];
  const reject = (key: string, message: string, fix: string): never => {
    throw file.errorAt([...path, 'time', key], message, fix);
  };
  return {
    name,
    origin: file.originOf(path),
    effect,
    subjects: subjects.length === 0 ? ['*'] : subjects,
    actions: new Set(actions),
    tenants,
    prefixes,
    owners,
    purposes,
    networks: networksOf(file, [...path, 'networks'], entry.networks),
    exceptNetworks: networksOf(file, [...path, 'except_networks'], entry.except_networks),
    window: time && compileWindow(time, reject),
  };
}

function checkPersonalActions(file: AccessPolicyFile, path: Path, { actions }: RuleEntry): void {
  const at = actions.findIndex((action) => !isPersonalAction(action));
  if (at < 0) return;
  const fix = 'Use personal-data:* or one of its actions here, and move the others to a rule of their own.';
  throw file.errorAt(
    [...path, 'actions', at],
    'is not limited to personal data, but the rule has purposes or owners.',
    fix,
  );
}

function checkPrefixes(file: AccessPolicyFile, path: Path, { actions, prefixes = [] }: RuleEntry): void {
  const at = actions.findIndex((action) => !isKeyAction(action));
  if (at >= 0) {
    const fix = 'Use keys:* or one of its actions here, and move the others to a rule without prefixes.';
    throw file.errorAt([...path, 'actions', at], 'is not limited to keys, but the rule has prefixes.', fix);
  }
  for (const [i, prefix] of prefixes.entries()) {
    const invalid = (message: string, fix: string) => file.errorAt([...path, 'prefixes', i], message, fix);
    if (!prefix.isWellFormed()) throw invalid('is not valid Unicode.', 'Remove the lone surrogate.');
    if (prefix.replaceAll(TENANT, '').includes('${'))
      throw invalid('has an unknown variable.', `The only variable is ${TENANT}.`);
    if (/\$\{tenant\}($|[a-z0-9_$-])/.test(prefix))
      throw invalid('would also match tenants with longer names.', `Put a separator such as "/" after ${TENANT}.`);
  }
}

function networksOf(file: AccessPolicyFile, path: Path, networks?: readonly string[]): BlockList | undefined {
  if (networks === undefined) return undefined;
  const list = new BlockList();
  for (const [i, network] of networks.entries()) {
    const [, address = '', bits] = /^([0-9a-fA-F:.]+)(?:\/(\d{1,3}))?$/.exec(network) ?? [];
    const maxBits = isIP(address) === 4 ? 32 : 128;
    if (isIP(address) === 0 || Number(bits ?? 0) > maxBits)
      throw file.errorAt([...path, i], 'is not a network.', 'Write it like 10.0.0.0/8, fd00::/8 or 192.0.2.7.');
    list.addSubnet(address, Number(bits ?? maxBits), maxBits === 32 ? 'ipv4' : 'ipv6');
  }
  return list;
}
