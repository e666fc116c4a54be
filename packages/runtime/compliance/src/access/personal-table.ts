import type { PersonalScope } from '@hypersync/access';
import { SHARED_DATA } from '@hypersync/kv-model';
import type { Rule } from './rules.ts';
import type { Verdict } from './verdict.ts';

/** Stands for every tenant or purpose that no rule names. No real tenant or purpose has an empty name. */
const OTHER = '';
const OTHER_TENANT: Verdict = { allowed: false, reason: 'other-tenant', rule: null };

/**
 * The verdicts for one requester and one action on personal data. All tenants and purposes that the rules do not name
 * get the same verdict, so the number of verdicts to evaluate and cache is bounded.
 */
export class PersonalTable {
  readonly #rules: readonly Rule[];
  readonly #tenant: string | undefined;
  readonly #owners: readonly string[];
  readonly #purposes: readonly string[];
  readonly #evaluate: (applying: readonly Rule[]) => Verdict;
  readonly #verdicts = new Map<string, Verdict>();

  /**
   * @param rules The rules whose other conditions hold.
   * @param tenant The requester's tenant. A client of a tenant can never reach another tenant's data.
   */
  constructor(rules: readonly Rule[], tenant: string | undefined, evaluate: (applying: readonly Rule[]) => Verdict) {
    this.#rules = rules;
    this.#tenant = tenant;
    this.#evaluate = evaluate;
    const named = rules.flatMap(({ owners = [] }) => owners).filter((owner) => owner !== '*');
    this.#owners = [...new Set([...(tenant === undefined ? [] : [tenant]), SHARED_DATA, ...named, OTHER])];
    this.#purposes = [...new Set([...rules.flatMap(({ purposes = [] }) => purposes), OTHER])];
  }

  /**
   * Returns the verdict for a scope, which is allowed only if all of it is. Without a scope, access to any part
   * suffices.
   */
  of(scope: PersonalScope | undefined): Verdict {
    const purposes = candidates(this.#purposes, scope?.purpose);
    const verdicts = candidates(this.#owners, scope?.tenant).flatMap((owner) =>
      purposes.map((purpose) => this.#at(owner, purpose)),
    );
    if (scope === undefined) return verdicts.find(({ allowed }) => allowed) ?? verdicts[0]!;
    const denials = verdicts.filter(({ allowed }) => !allowed);
    return denials.find(({ reason }) => reason === 'deny-rule') ?? denials[0] ?? verdicts[0]!;
  }

  #at(owner: string, purpose: string): Verdict {
    if (this.#tenant !== undefined && owner !== this.#tenant && owner !== SHARED_DATA) return OTHER_TENANT;
    const id = `${owner} ${purpose}`;
    let verdict = this.#verdicts.get(id);
    if (verdict === undefined) {
      // All tenants would see each other's shared data, so only a rule that names it gives it to a tenant's client.
      const needsName = this.#tenant !== undefined && owner === SHARED_DATA;
      const counts = ({ effect, owners }: Rule): boolean => !needsName || effect === 'deny' || owners !== undefined;
      verdict = this.#evaluate(this.#rules.filter((rule) => counts(rule) && covers(rule, owner, purpose)));
      this.#verdicts.set(id, verdict);
    }
    return verdict;
  }
}

function candidates(known: readonly string[], wanted: string | undefined): readonly string[] {
  if (wanted === undefined) return known;
  return [known.includes(wanted) ? wanted : OTHER];
}

function covers({ owners, purposes }: Rule, owner: string, purpose: string): boolean {
  if (purposes !== undefined && !purposes.includes(purpose)) return false;
  return owners === undefined || owners.includes(owner) || (owner !== SHARED_DATA && owners.includes('*'));
}
