/** @file The services that a node loads only if its security settings turn them on. */
import type { Api } from '@hypersync/api';
import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import type { PersonalDataService } from '@hypersync/compliance/personal-data';
import type { AuditLog, AuditRequirements, Host, Log, Node, SecurityProblem, SecuritySettings } from '@hypersync/host';
import type { NodeConfiguration } from '@hypersync/settings';
import type { AuditKeeper } from '../audit/keeper.ts';
import type { SecurityServices } from '../security/served-security.ts';

export interface ServiceDeps {
  readonly host: Host;
  readonly dataDir: string;
  readonly api: Api | null;
  readonly audit: AuditLog;
  readonly log: Log;
}

/** How long a service that has failed to start waits for the next attempt. */
const RETRY_MS = 5000;

/** Runs personal data, multi-signatures and the maintenance of the audit log. Dispose of it before the node stops. */
export class OptionalServices implements SecurityServices, AsyncDisposable {
  readonly #node: Node;
  readonly #configuration: NodeConfiguration;
  readonly #deps: ServiceDeps;
  #personalData: PersonalDataService | null = null;
  #signer: { close(): void | Promise<void> } | null = null;
  #auditing: { readonly settings: string; readonly keeper: AuditKeeper; readonly stop: () => Promise<void> } | null =
    null;
  #settings: SecuritySettings | null = null;
  #failures: readonly HyperSyncError[] = [];
  #retry: NodeJS.Timeout | undefined;
  #queue: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  constructor(node: Node, configuration: NodeConfiguration, deps: ServiceDeps) {
    this.#node = node;
    this.#configuration = configuration;
    this.#deps = deps;
  }

  /** The service that answers clients; null while personal data is off. */
  get personalData(): PersonalDataService | null {
    return this.#settings?.personalData === true ? this.#personalData : null;
  }

  get problems(): readonly SecurityProblem[] {
    const unmet = this.#settings === null ? [] : this.#missingKeys(this.#settings);
    const failed = this.#failures.map(({ code, message }) => `A service did not start. ${code}: ${message}`);
    const ofAudit = this.#auditing?.keeper.problems ?? [];
    return [...unmet, ...failed, ...ofAudit].map((message) => ({ kind: 'setting-unmet', message }));
  }

  /** Throws the error of a service that has failed to start. */
  requireStarted(): void {
    if (this.#failures[0] !== undefined) throw this.#failures[0];
  }

  async prepare(settings: SecuritySettings): Promise<void> {
    const [missing] = this.#missingKeys(settings);
    if (missing !== undefined) throw new HyperSyncError(codes.securitySettingUnmet, missing);
    // A new member must hold data keys from the first request of its epoch on.
    if (settings.personalData) return this.#enqueue(() => this.#openPersonalData());
    const liveKeys = this.#personalData?.status.liveKeys ?? 0;
    if (liveKeys > 0 && this.#node.isMember)
      throw new HyperSyncError(
        codes.securitySettingUnmet,
        `It holds ${liveKeys} data keys, so personal data must stay on until every subject has been erased.`,
      );
  }

  follow(settings: SecuritySettings): Promise<void> {
    this.#settings = settings;
    this.#offerPersonalData();
    return this.#enqueue(async () => {
      const results = await Promise.allSettled([
        this.#keepAudit(settings.audit),
        settings.personalData ? this.#openPersonalData() : this.#closeUnusedPersonalData(),
        settings.multiSignatures ? this.#startSigner() : this.#stopSigner(),
      ]);
      this.#report(results.flatMap((result) => (result.status === 'rejected' ? [errorFrom(result.reason)] : [])));
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    await this.#queue;
    clearTimeout(this.#retry);
    await this.#stopSigner();
    await this.#personalData?.close();
    await this.#auditing?.stop();
  }

  #enqueue(task: () => Promise<void>): Promise<void> {
    const done = this.#queue.then(() => (this.#isClosed ? undefined : task()));
    this.#queue = Promise.allSettled([done]);
    return done;
  }

  #report(failures: readonly HyperSyncError[]): void {
    for (const { code, message } of failures)
      if (!this.#failures.some((known) => known.code === code))
        this.#deps.log.error({ event: 'service.failed', code }, `${code}: ${message}`);
    this.#failures = failures;
    clearTimeout(this.#retry);
    if (failures.length > 0) this.#retry = setTimeout(() => void this.follow(this.#settings!), RETRY_MS).unref();
  }

  /** Describes each feature that the cluster requires, but for which this member has no key configured. */
  #missingKeys({ multiSignatures, audit }: SecuritySettings): readonly string[] {
    const { nodeId, multiSignatures: signing, audit: own } = this.#configuration;
    const lacks = (feature: string, setting: string): string =>
      `The cluster requires ${feature}, but node "${nodeId}" has no key for them. Set ${setting}, and restart it.`;
    return [
      ...(multiSignatures && signing === undefined ? [lacks('multi-signatures', 'multi_signatures')] : []),
      ...(audit.checkpoints && own?.checkpoints == null
        ? [lacks('audit checkpoints', 'audit.checkpoint_key_file and audit.checkpoint_dir')]
        : []),
    ];
  }

  /**
   * Starts or reconfigures the maintenance of the audit log. It follows the settings in force and not the member's own
   * file, which may have a shorter retention period than the cluster requires.
   */
  async #keepAudit({ retentionDays, whenFull, checkpoints: signs }: AuditRequirements): Promise<void> {
    const { nodeId: node, audit: own } = this.#configuration;
    const isNeeded = own !== undefined || (this.#node.isMember && this.#node.epoch.security !== undefined);
    const settings = { retentionDays, whenFull, checkpoints: signs ? (own?.checkpoints ?? null) : null };
    if (!isNeeded || JSON.stringify(settings) === this.#auditing?.settings) return;
    const loaded = await import('../audit/keeper.ts');
    const { dataDir, audit, log } = this.#deps;
    const keeper = new loaded.AuditKeeper(settings, { node, directory: `${dataDir}/audit`, audit, log });
    await this.#auditing?.stop();
    this.#auditing = { settings: JSON.stringify(settings), keeper, stop: keeper.start() };
  }

  async #openPersonalData(): Promise<void> {
    if (this.#personalData !== null) return;
    const { openPersonalData } = await import('../personal-data/service.ts');
    const directory = this.#configuration.dataKeyDir ?? `${this.#deps.dataDir}/personal-data`;
    const { audit, log } = this.#deps;
    this.#personalData = await openPersonalData(this.#node, { directory, audit, log });
    this.#offerPersonalData();
  }

  /** Closes the personal data service, unless it holds a key that was created after the preflight check. */
  async #closeUnusedPersonalData(): Promise<void> {
    const service = this.#personalData;
    if (service === null || service.status.liveKeys > 0) return;
    this.#personalData = null;
    await service.close();
  }

  #offerPersonalData(): void {
    this.#deps.api?.attachPersonalData?.(this.personalData);
  }

  async #startSigner(): Promise<void> {
    const { multiSignatures } = this.#configuration;
    if (this.#signer !== null || multiSignatures === undefined) return;
    const { startMultiSigner } = await import('../multisig/service.ts');
    this.#signer = startMultiSigner(this.#node, multiSignatures, this.#deps);
  }

  async #stopSigner(): Promise<void> {
    const signer = this.#signer;
    this.#signer = null;
    await signer?.close();
  }
}
