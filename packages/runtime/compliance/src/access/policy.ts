import { isIP } from 'node:net';
import { isPersonalAction, type Action, type Permission, type Requester } from '@hypersync/access';
import { DefaultRoleManager, newEnforcer, newModelFromString, type Enforcer } from 'casbin';
import { endOf, EVERY_KEY, pointOf, segmentOf, segmentStarts, spanOfPrefix, type Span } from './key-space.ts';
import { PersonalTable } from './personal-table.ts';
import { parseRules, TENANT, type Rule, type RuleSet } from './rules.ts';
import type { Verdict } from './verdict.ts';

export type { Verdict };

/**
 * The casbin model. Casbin resolves role inheritance and lets a deny rule win. `applies` tests a rule's other
 * conditions.
 */
const MODEL = `
[request_definition]
r = principal, role, applies

[policy_definition]
p = subject, rule, eft

[role_definition]
g = _, _

[policy_effect]
e = some(where (p.eft == allow)) && !some(where (p.eft == deny))

[matchers]
m = (p.subject == "*" || g(r.principal, p.subject) || g(r.role, p.subject)) && applies(r.applies, p.rule)
`;

/** How many links casbin follows from a client to a role. `parseRules` refuses roles that are nested more deeply. */
const MAX_ROLE_LINKS = 10;

const NO_RULE: Verdict = { allowed: false, reason: 'no-rule', rule: null };
const UNLISTED: Verdict = { allowed: false, reason: 'unlisted', rule: null };

/** A parsed policy file. */
export class Policy {
  readonly ruleSet: RuleSet;
  readonly #enforcer: Enforcer;
  readonly #roles: DefaultRoleManager;
  readonly #rules: ReadonlyMap<string, Rule>;

  private constructor(ruleSet: RuleSet, enforcer: Enforcer, roles: DefaultRoleManager) {
    this.ruleSet = ruleSet;
    this.#enforcer = enforcer;
    this.#roles = roles;
    this.#rules = new Map(ruleSet.rules.map((rule) => [rule.name, rule]));
  }

  /**
   * Parses and compiles a policy file.
   * @throws HS-1007 with the file, line and column of the first mistake; HS-1104 or HS-1008 for unusable YAML.
   */
  static async parse(text: string, source: string): Promise<Policy> {
    const ruleSet = parseRules(text, source);
    const enforcer = await newEnforcer(newModelFromString(MODEL));
    const roles = new DefaultRoleManager(MAX_ROLE_LINKS);
    enforcer.setRoleManager(roles);
    await enforcer.addFunction('applies', (test: (rule: string) => boolean, rule: string) => test(rule));
    // Casbin reports the first deny rule that applies, but the last allow rule. The allow rules are reversed, so that a
    // verdict names the first matching rule of the file in both cases.
    const withEffect = (wanted: Rule['effect']) => ruleSet.rules.filter(({ effect }) => effect === wanted);
    const ordered = [...withEffect('deny'), ...withEffect('allow').toReversed()];
    await enforcer.addPolicies(ordered.flatMap((rule) => rule.subjects.map((one) => [one, rule.name, rule.effect])));
    await enforcer.addGroupingPolicies([
      ...[...ruleSet.roles].flatMap(([name, inherits]) => inherits.map((role) => [`role:${name}`, `role:${role}`])),
      ...[...ruleSet.principals].flatMap(([name, { roles: own = [] }]) =>
        own.map((role) => [`principal:${name}`, `role:${role}`]),
      ),
    ]);
    return new Policy(ruleSet, enforcer, roles);
  }

  /** Returns the rules whose time windows are closed at a time. */
  closedAt(now: number): ReadonlySet<Rule> {
    return new Set(this.ruleSet.rules.filter(({ window }) => window?.(now) === false));
  }

  /** Returns the verdicts for one requester. They hold as long as exactly the rules in `closed` are out of force. */
  verdictsFor(requester: Requester, closed: ReadonlySet<Rule>): Verdicts {
    return new Verdicts((action) => this.#tableFor(requester, action, closed));
  }

  #tableFor({ name, role, address }: Requester, action: Action, closed: ReadonlySet<Rule>): Table | PersonalTable {
    const { principals, rules, deniesUnlisted } = this.ruleSet;
    const listed = principals.get(name);
    if (listed === undefined && deniesUnlisted) return new Table([], () => UNLISTED);
    const subjects = [`principal:${name}`, listed?.roles === undefined ? `role:${role}` : 'none'];
    const isSubject = (one: string): boolean =>
      one === '*' || subjects.some((own) => this.#roles.syncedHasLink(own, one));
    const spans = new Map<string, readonly Span[]>();
    for (const rule of rules) {
      if (!rule.actions.has(action) || closed.has(rule) || !rule.subjects.some(isSubject)) continue;
      const coverage = coverageOf(rule, listed?.tenant, address);
      if (coverage.kind === 'unknown') return new Table([], () => errorVerdict(rule, coverage.reason));
      spans.set(rule.name, coverage.spans);
    }
    if (isPersonalAction(action)) {
      const candidates = rules.filter((rule) => (spans.get(rule.name)?.length ?? 0) > 0);
      return new PersonalTable(candidates, listed?.tenant, (applying) =>
        this.#enforce(subjects, (wanted) => applying.some((rule) => rule.name === wanted)),
      );
    }
    return new Table([...spans.values()].flat(), (key) =>
      this.#enforce(subjects, (rule) => spans.get(rule)?.some(({ start, end }) => start <= key && key < end) === true),
    );
  }

  #enforce(subjects: readonly string[], applies: (rule: string) => boolean): Verdict {
    const [allowed, [, name = '']] = this.#enforcer.enforceExSync(...subjects, applies);
    const rule = this.#rules.get(name);
    return rule === undefined ? NO_RULE : { allowed, reason: allowed ? 'allow-rule' : 'deny-rule', rule };
  }
}

function errorVerdict(rule: Rule | null, error: string): Verdict {
  return { allowed: false, reason: 'error', rule, error };
}

/** The keys that a rule covers for a client, or the reason why that cannot be determined. */
type Coverage =
  | { readonly kind: 'known'; readonly spans: readonly Span[] }
  | { readonly kind: 'unknown'; readonly reason: string };

const NO_KEYS: Coverage = { kind: 'known', spans: [] };

function coverageOf(rule: Rule, tenant: string | undefined, address = ''): Coverage {
  const { tenants, networks, exceptNetworks, prefixes } = rule;
  if (tenants !== undefined && (tenant === undefined || !(tenants.includes(tenant) || tenants.includes('*'))))
    return NO_KEYS;
  if (networks !== undefined || exceptNetworks !== undefined) {
    const ip = address.replace(/%.*/, '');
    if (isIP(ip) === 0) return { kind: 'unknown', reason: 'the source address is unknown' };
    const family = isIP(ip) === 4 ? 'ipv4' : 'ipv6';
    if (networks?.check(ip, family) === false || exceptNetworks?.check(ip, family) === true) return NO_KEYS;
  }
  if (prefixes === undefined) return { kind: 'known', spans: [EVERY_KEY] };
  if (tenant === undefined && prefixes.some((prefix) => prefix.includes(TENANT)))
    return { kind: 'unknown', reason: 'the client has no tenant' };
  const spans = prefixes.map((prefix) => spanOfPrefix(prefix.replaceAll(TENANT, tenant ?? '')));
  return { kind: 'known', spans };
}

/**
 * The verdicts for one requester and action. The rules' prefixes cut the key space into segments in which all keys get
 * the same verdict, so casbin is asked once per segment, and a request costs a binary search.
 */
class Table {
  readonly #starts: readonly string[];
  readonly #verdicts: (Verdict | undefined)[];
  readonly #evaluate: (key: string) => Verdict;

  constructor(spans: readonly Span[], evaluate: (key: string) => Verdict) {
    this.#starts = segmentStarts(spans);
    this.#verdicts = this.#starts.map(() => undefined);
    this.#evaluate = evaluate;
  }

  /**
   * Returns the verdict for a range, which is allowed only if every segment that it overlaps is. An empty range counts
   * as its first key.
   */
  ofRange(start: string, end = start): Verdict {
    const first = segmentOf(this.#starts, start);
    let verdict = this.#at(first);
    for (let i = first + 1; i < this.#starts.length && this.#starts[i]! < end; i++) {
      const next = this.#at(i);
      if (next.reason === 'deny-rule' && verdict.reason !== 'deny-rule') return next;
      if (verdict.allowed && !next.allowed) verdict = next;
    }
    return verdict;
  }

  ofAnyKey(): Verdict {
    for (let i = 0; i < this.#starts.length; i++) if (this.#at(i).allowed) return this.#at(i);
    return this.#at(0);
  }

  #at(segment: number): Verdict {
    return (this.#verdicts[segment] ??= this.#evaluate(this.#starts[segment]!));
  }
}

/** The verdicts for one requester, computed on first use. */
export class Verdicts {
  readonly #tables = new Map<Action, Table | PersonalTable>();
  readonly #compile: (action: Action) => Table | PersonalTable;

  constructor(compile: (action: Action) => Table | PersonalTable) {
    this.#compile = compile;
  }

  /** Returns the verdict for a permission. It never throws: an error during the evaluation denies the request. */
  of({ action, keys, personal }: Permission): Verdict {
    try {
      let table = this.#tables.get(action);
      if (table === undefined) this.#tables.set(action, (table = this.#compile(action)));
      if (table instanceof PersonalTable) return table.of(personal);
      if (keys === undefined) return table.ofAnyKey();
      if (typeof keys === 'string') return table.ofRange(pointOf(keys));
      return table.ofRange(pointOf(keys.key), keys.end && endOf(keys.end));
    } catch (thrown) {
      return errorVerdict(null, String(thrown));
    }
  }
}

/** Completes a sentence such as "The request is denied: ". */
export function describeVerdict({ reason, rule, error }: Verdict): string {
  const subject = rule === null ? 'the policy' : `the rule "${rule.name}"`;
  switch (reason) {
    case 'allow-rule':
      return `${subject} allows it`;
    case 'deny-rule':
      return `${subject} denies it`;
    case 'no-rule':
      return 'no rule allows all of it';
    case 'unlisted':
      return 'the policy does not list the client';
    case 'other-tenant':
      return 'the client of a tenant cannot reach the personal data of other tenants';
    case 'error':
      return `${subject} cannot be evaluated, because ${error}`;
  }
}
