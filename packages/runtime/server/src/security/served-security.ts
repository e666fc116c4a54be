import { DEFAULT_POLICY, type DecisionPoint } from '@hypersync/access';
import { canonicalJson, errorFrom, sha256Hex, toUtf8, type JsonValue } from '@hypersync/base';
import { checkOptions, type OptionRules } from '@hypersync/base/options';
import {
  securityDigest,
  SettingsComparison,
  unpackSecurity,
  withSecurity,
  type Epoch,
  type ExpiringCertificate,
  type Log,
  type Node,
  type NodeSecurity,
  type SecurityAuthor,
  type SecurityChange,
  type SecurityPlan,
  type SecurityProblem,
  type SecurityReport,
  type SecuritySettings,
  type SettingsSummary,
} from '@hypersync/host';
import type { ClientToken } from '@hypersync/network';
import { buildEnforcement, withoutPolicy, type Enforcement, type EnforcementDeps } from './enforcement.ts';
import {
  applyChange,
  checkPolicy,
  memberWarnings,
  requireAgreement,
  requirePlainPrefixes,
  requireTotalOrder,
} from './plan-change.ts';
import { SwitchedPolicy } from './switched-policy.ts';
import { TokenComparison, type TokenFileDigest } from './token-comparison.ts';

/** The policy that a member has from its file, or from the application that embeds it. */
export interface OwnPolicy {
  readonly controller: DecisionPoint;
  readonly text: string;
  /** A digest that ignores comments and layout. */
  readonly digest: string;
  /** Why the last reload failed; null if it succeeded. */
  readonly refusal: string | null;
}

/** The services that the settings turn on and off. */
export interface SecurityServices {
  /** Gets ready for the settings of a proposed epoch. Throws if this member cannot meet them. */
  prepare(settings: SecuritySettings): Promise<void>;
  /** Starts and stops services as the settings say. It reports a failure as a problem, and never rejects. */
  follow(settings: SecuritySettings): Promise<void>;
  readonly problems: readonly SecurityProblem[];
}

export interface SecurityDeps extends EnforcementDeps {
  readonly ownPolicy: OwnPolicy | null;
  /** The other settings in this member's files. */
  readonly ownSettings: Omit<SecuritySettings, 'policy'>;
  readonly log: Pick<Log, 'info' | 'error'> | null;
  readonly isApiOpen: boolean;
  /** Whether commands on a member's host identify themselves with its certificate. */
  readonly hasCertificate?: boolean;
  /** The digest of the token file. It is absent if an application supplies the access list. */
  readonly tokenFile?: TokenFileDigest;
  /** Returns the access list in force, against which a new policy is checked. */
  readonly tokens: () => readonly ClientToken[];
  readonly expiring?: () => readonly ExpiringCertificate[];
  /** Returns the problems that other parts of the node have found. */
  readonly otherProblems?: () => readonly SecurityProblem[];
}

/** Settings from an epoch record. */
interface Decided {
  readonly settings: SecuritySettings;
  readonly digest: string;
}

/**
 * The security settings of a served node. The node's own files decide until an epoch record holds settings. The
 * settings of a record are compiled during the epoch's preflight check, so that they come into force at the very start
 * of the epoch. A member that has missed the preflight refuses requests until it has compiled them.
 */
export class ServedSecurity implements NodeSecurity, Disposable {
  readonly #deps: SecurityDeps;
  readonly #policy = new SwitchedPolicy();
  readonly #opened = new DisposableStack();
  #attached: {
    readonly node: Node;
    readonly services: SecurityServices;
    readonly comparison: SettingsComparison;
    readonly tokens: TokenComparison | undefined;
  } | null = null;
  #decided: Decided | null = null;
  #enforcement: Enforcement | null = null;
  #prepared: { readonly digest: string; readonly enforcement: Enforcement } | null = null;
  #failure: string | null = null;
  #revision: number | null = null;

  private constructor(deps: SecurityDeps) {
    this.#deps = deps;
  }

  /** Puts the member's own settings in force, which apply until the node has started. */
  static async open(deps: SecurityDeps): Promise<ServedSecurity> {
    const { ownPolicy, ownSettings, recoveryAdmin: client, audit } = deps;
    const security = new ServedSecurity(deps);
    security.#enforce(await buildEnforcement(ownPolicy?.controller ?? DEFAULT_POLICY, ownSettings, deps));
    if (client !== undefined) audit?.note({ by: 'local', event: 'access.recovery-admin', facts: { client } });
    return security;
  }

  /** The decision point for all listeners. */
  get policy(): DecisionPoint {
    return this.#policy.point;
  }

  get settings(): SecuritySettings {
    const { ownPolicy, ownSettings } = this.#deps;
    return this.#decided?.settings ?? applyChange({ ...ownSettings, policy: ownPolicy?.text ?? null }, {});
  }

  get revision(): number | null {
    return this.#revision;
  }

  get expiring(): readonly ExpiringCertificate[] {
    return this.#deps.expiring?.() ?? [];
  }

  get report(): SecurityReport {
    return {
      source: this.#decided === null ? 'files' : 'cluster',
      hasPolicy: this.settings.policy !== null,
      differences: this.#attached?.comparison.differences ?? [],
      tokenDifferences: this.#attached?.tokens?.differing ?? [],
      isApiOpen: this.#deps.isApiOpen,
      problems: [...this.#problems(), ...(this.#attached?.services.problems ?? [])],
    };
  }

  /** Follows the epochs of a node that has started. Let its listeners serve only once this has resolved. */
  async attach(node: Node, services: SecurityServices): Promise<void> {
    const comparison = this.#opened.use(new SettingsComparison(node, () => this.#summary()));
    const { tokenFile } = this.#deps;
    const tokens = tokenFile && this.#opened.use(new TokenComparison(node, tokenFile));
    this.#attached = { node, services, comparison, tokens };
    node.security = this;
    this.#opened.defer(() => void (node.security = node.security === this ? null : node.security));
    this.#opened.defer(node.epochChecks.add((next) => this.#prepare(next, services)));
    this.#opened.defer(this.#deps.ownPolicy?.controller.onChange(() => comparison.refreshSoon()) ?? ((): void => {}));
    this.#opened.defer(
      node.onLifecycle((event) => {
        if (event.type === 'epoch' || event.type === 'node-restarted') void this.#enter(node, services, event.type);
        if (event.type === 'peer' && event.peer.connected) comparison.refreshSoon(event.peer.id);
      }),
    );
    comparison.refreshSoon();
    await this.#enter(node, services, 'node-restarted');
  }

  async compare(): Promise<void> {
    await this.#attached?.comparison.refreshForReport();
  }

  async plan(
    change: SecurityChange,
    author: SecurityAuthor,
    options: { override: boolean; fromBackup?: boolean },
  ): Promise<SecurityPlan> {
    checkOptions('node.security.plan', change, {
      audit: 'object?',
      policy: 'string|null?',
      personalData: 'boolean?',
      multiSignatures: 'boolean?',
      revoked: 'array?',
    } satisfies OptionRules<SecurityChange>);
    checkOptions('node.security.plan', options, { override: 'boolean', fromBackup: 'boolean?' } satisfies OptionRules<
      typeof options
    >);
    const { node, comparison } = this.#attached!;
    const silent = await comparison.refresh();
    const { source, differences } = this.report;
    const before = this.settings;
    const after = applyChange(before, change);
    withSecurity(node.epoch, node.epoch, after);
    if (!options.override) requireAgreement(node.id, differences, change);
    const policy = await checkPolicy(after.policy, author);
    if (options.fromBackup !== true) await this.#checkNewSettings(node, before, after);

    const isNew = after.policy !== null && (source === 'files' || after.policy !== before.policy);
    const isExposed = this.#deps.isApiOpen && after.policy !== null;
    const policyWarnings = isExposed ? (await import('../policy/index.ts')).openApiWarnings(policy) : [];
    const warnings = isNew ? [...policyWarnings] : [];
    if (isNew && this.#deps.hasCertificate === true) warnings.push(...memberWarnings(policy, node));
    const names = silent.map((id) => `"${id}"`).join(', ');
    if (silent.length > 0) warnings.push(`The files of ${names} could not be compared.`);
    return { source, before, after, warnings, policyWarnings };
  }

  [Symbol.dispose](): void {
    this.#opened.dispose();
    this.#enforcement?.[Symbol.dispose]();
    this.#prepared?.enforcement[Symbol.dispose]();
  }

  /** Checks only what changes, so that settings in force never block an adoption or a revocation. */
  async #checkNewSettings(node: Node, before: SecuritySettings, after: SecuritySettings): Promise<void> {
    if (after.personalData && !before.personalData) requireTotalOrder(node);
    requirePlainPrefixes(before.audit, after.audit);
    if (after.policy === null || after.policy === before.policy) return;
    const { parseNewPolicy, requireListedTokens } = await import('../policy/index.ts');
    requireListedTokens(await parseNewPolicy(after.policy, 'The policy'), this.#deps.tokens());
  }

  async #prepare({ security }: Epoch, services: SecurityServices): Promise<void> {
    if (security === undefined) return;
    const settings = unpackSecurity(security);
    const digest = securityDigest(settings);
    await services.prepare(settings);
    if (digest === this.#decided?.digest || digest === this.#prepared?.digest) return;
    const enforcement = await this.#build(settings);
    this.#prepared?.enforcement[Symbol.dispose]();
    this.#prepared = { digest, enforcement };
  }

  /**
   * Puts the settings of the current epoch in force. The switch happens before the first `await`, so that no request in
   * the new epoch is decided by the old settings.
   */
  async #enter(node: Node, services: SecurityServices, cause: 'epoch' | 'node-restarted'): Promise<void> {
    const record = node.isMember ? node.epoch.security : undefined;
    const settings = record && unpackSecurity(record);
    const decided = settings && { settings, digest: securityDigest(settings) };
    if (decided !== undefined && decided.digest !== this.#decided?.digest) {
      this.#decided = decided;
      // A member that has caught up may have skipped the epoch in which the settings changed.
      const isPrepared = cause === 'epoch' && this.#prepared?.digest === decided.digest;
      // A node that is stopping can still enter an epoch, but its store no longer answers.
      this.#revision = isPrepared && node.ended === null ? (node.store.status?.revision ?? null) : null;
      await this.#switchTo(decided, node.epoch.number);
    }
    if (!this.#opened.disposed) await services.follow(this.settings);
  }

  async #switchTo(decided: Decided, epoch: number): Promise<void> {
    const prepared = this.#prepared?.digest === decided.digest ? this.#prepared.enforcement : null;
    if (prepared === null) this.#policy.use(withoutPolicy(this.#deps));
    else this.#prepared = null;
    try {
      const enforcement = prepared ?? (await this.#build(decided.settings));
      if (decided !== this.#decided || this.#opened.disposed) return enforcement[Symbol.dispose]();
      this.#enforce(enforcement);
      this.#announce(decided, epoch);
    } catch (thrown) {
      const { code, message } = errorFrom(thrown);
      this.#failure = `This node refuses requests, because it cannot use the cluster's settings. ${code}: ${message}`;
      this.#deps.log?.error({ event: 'access.settings-unusable', code }, this.#failure);
    }
  }

  #build(settings: SecuritySettings): Promise<Enforcement> {
    return buildEnforcement(settings.policy ?? DEFAULT_POLICY, settings, this.#deps);
  }

  #enforce(enforcement: Enforcement): void {
    const previous = this.#enforcement;
    this.#enforcement = enforcement;
    this.#failure = null;
    this.#policy.use(enforcement.point);
    previous?.[Symbol.dispose]();
  }

  #announce({ settings, digest }: Decided, epoch: number): void {
    const event = 'access.settings-changed';
    const policy = settings.policy === null ? null : sha256Hex(toUtf8(settings.policy));
    const { revoked = [], ...others } = settings;
    const facts = {
      ...others,
      ...(revoked.length > 0 && { revoked: revoked.map(({ name }) => name) }),
      audit: { ...settings.audit },
      policy,
      epoch,
      revision: this.#revision,
      sha256: digest,
    };
    this.#deps.audit?.note({ by: 'node', event, facts });
    this.#deps.log?.info({ event, epoch, sha256: digest }, "The cluster's security settings are in force.");
  }

  #summary(): SettingsSummary {
    const { audit, personalData, multiSignatures } = this.settings;
    return {
      policy: this.#deps.ownPolicy?.digest ?? 'none',
      audit: sha256Hex(toUtf8(canonicalJson(audit as unknown as JsonValue))),
      personalData: String(personalData),
      multiSignatures: String(multiSignatures),
    };
  }

  *#problems(): Generator<SecurityProblem> {
    const { ownPolicy, recoveryAdmin, otherProblems } = this.#deps;
    if (this.#failure !== null) yield { kind: 'setting-unmet', message: this.#failure };
    if (this.#decided === null && ownPolicy?.refusal != null)
      yield { kind: 'policy-refused', message: ownPolicy.refusal };
    const isUsable = ownPolicy?.refusal === null;
    if (this.#decided !== null && ownPolicy !== null && !(isUsable && ownPolicy.text === this.#decided.settings.policy))
      yield {
        kind: 'policy-ignored',
        message:
          "This node's policy file differs from the cluster's policy and has no effect. Apply it with hypersync access apply, or remove access_policy_file.",
      };
    if (recoveryAdmin !== undefined)
      yield {
        kind: 'recovery-admin',
        message: `Client "${recoveryAdmin}" may change the policy whatever it says. Remove recovery_admin and restart the node.`,
      };
    yield* otherProblems?.() ?? [];
  }
}
