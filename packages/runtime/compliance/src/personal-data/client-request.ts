/** @file Authorizes, audits and carries out a client's request for personal data. Every protocol goes through it. */
import type { AccessGuard, Action } from '@hypersync/access';
import { codes, HyperSyncError, isHyperSyncError, type JsonValue } from '@hypersync/base';
import { checkPersonalInput, SHARED_DATA } from '@hypersync/kv-model';
import type { PersonalDataRequest, PersonalDataResult, PersonalEntry, PersonalOperation } from '@hypersync/kv-model';
import type { KeyBackups } from './key-backups.ts';
import { hashSubject } from './key-entry.ts';
import { nameOwner, ownerTagFor, ownerTagOf, type OwnerSelector } from './key-owner.ts';
import type { BeforeUse, PersonalData, PersonalValue, SubjectSelector, ValueAddress } from './personal-data.ts';

/** The action that each operation needs, and the audit event that precedes it. */
const OPERATIONS = {
  put: ['personal-data:write', 'personal-data.written'],
  get: ['personal-data:read', 'personal-data.read'],
  delete: ['personal-data:write', 'personal-data.deleted'],
  list: ['personal-data:read', 'personal-data.listed'],
  export: ['personal-data:read', 'personal-data.exported'],
  retention: ['personal-data:erase', 'personal-data.retention-set'],
  erase: ['personal-data:erase', 'personal-data.erasure-asked'],
} as const satisfies Record<PersonalOperation, readonly [Action, string]>;

/**
 * The operations that fail if they cannot be audited. For the other operations, the audit setting `when_full` decides.
 */
const ALWAYS_RECORDED: readonly PersonalOperation[] = ['export', 'retention', 'erase'];

const NOTHING: PersonalDataResult = {
  values: [],
  next: null,
  purposes: [],
  deleted: false,
  keyIds: [],
  unconfirmed: [],
  outdatedBackups: [],
  missingValues: 0,
};

type Facts = Readonly<Record<string, JsonValue>>;

/** An entry for the audit log. */
interface Act {
  readonly by: string;
  readonly event: (typeof OPERATIONS)[PersonalOperation][1] | 'personal-data.erased';
  readonly facts: Facts;
}

/** Who makes a request, and where it is recorded. */
export interface PersonalDataCaller {
  readonly name: string;
  readonly guard: Pick<AccessGuard, 'tenant' | 'knownTenants' | 'require' | 'allows'>;
  readonly audit: { record(act: Act): Promise<void>; note(act: Act): void } | null;
}

/**
 * One request of one client. Its audit entries contain no subject, name or value, because the audit log cannot be
 * erased.
 */
export class ClientRequest {
  readonly #request: PersonalDataRequest;
  readonly #caller: PersonalDataCaller;
  readonly #selector: SubjectSelector;
  /** The keys that the request uses, as facts of an audit entry. */
  #used: Facts | null = null;

  /**
   * Validates and authorizes the request.
   * @throws HS-2661 for invalid input, and the listener's error if the caller lacks the right.
   */
  constructor(request: PersonalDataRequest, caller: PersonalDataCaller) {
    checkPersonalInput(request);
    this.#request = request;
    this.#caller = caller;
    const { subject, purpose } = request;
    this.#selector = { subject, ...(purpose !== undefined && { purpose }), ...authorize(request, caller) };
  }

  async perform(data: PersonalData, backups: KeyBackups): Promise<PersonalDataResult> {
    await this.#checkTenant(data);
    return { ...NOTHING, ...(await this.#perform(data, backups)) };
  }

  /**
   * Refuses an unknown tenant, because a misspelled name would find nothing, and so look like a
   * success. A tenant that has left the policy is accepted while the subject still has data under its name.
   */
  async #checkTenant(data: PersonalData): Promise<void> {
    const { subject, tenant } = this.#request;
    if (tenant === undefined || tenant === SHARED_DATA) return;
    if (this.#caller.guard.knownTenants?.includes(tenant) !== false) return;
    const keys = await data.syncAndExpireKeys(hashSubject(subject));
    if (keys.some((key) => ownerTagOf(key) === ownerTagFor(tenant))) return;
    throw new HyperSyncError(
      codes.invalidPersonalDataRequest,
      `The access policy has no tenant "${tenant}", and the subject has no data under that name. Nothing was changed.`,
      { hint: 'Compare the name with the tenants of the principals in the access policy.' },
    );
  }

  async #perform(data: PersonalData, backups: KeyBackups): Promise<Partial<PersonalDataResult>> {
    const { operation, value = new Uint8Array(), retainSeconds, after } = this.#request;
    switch (operation) {
      case 'put':
        return { purposes: [await data.put({ ...this.#address(), value, retainSeconds }, this.#recording())] };
      case 'get': {
        const found = await data.get(this.#address(), this.#recording());
        return { values: found === undefined ? [] : [entryOf(found)] };
      }
      case 'delete':
        return { deleted: await data.delete(this.#address(), this.#recording()) };
      case 'list': {
        const page = await data.list({ ...this.#selector, after }, this.#recording());
        return { ...page, values: page.values.map((one) => ({ ...entryOf(one), value: new Uint8Array() })) };
      }
      case 'export':
        return this.#export(data);
      case 'retention': {
        const period = { retainSeconds: retainSeconds ?? null };
        return { purposes: await data.setRetention({ ...this.#selector, ...period }, this.#recording(period)) };
      }
      case 'erase': {
        const erasure = await data.erase(this.#selector, this.#recording());
        this.#caller.audit?.note(this.#act('personal-data.erased', { unconfirmed: erasure.unconfirmed }));
        // A tenant's client is not told of key backups, because they hold the keys of all tenants and concern only the
        // operator.
        if (this.#caller.guard.tenant !== undefined) return erasure;
        return { ...erasure, outdatedBackups: (await backups.outdated()).map(({ id }) => id) };
      }
    }
  }

  /**
   * Exports one page. The audit entry has the number of values, so it is written after they are read and before they
   * are returned.
   */
  async #export(data: PersonalData): Promise<Partial<PersonalDataResult>> {
    let values = 0;
    try {
      const selector = { ...this.#selector, after: this.#request.after };
      const page = await data.list(selector, async (...keys) => this.#noteKeys(...keys));
      values = page.values.length;
      return { ...page, values: page.values.map(entryOf) };
    } finally {
      if (this.#used !== null) await this.#record({ values });
    }
  }

  #address(): ValueAddress {
    const { operation, purpose, name } = this.#request;
    if (purpose !== undefined && name !== undefined) return { ...this.#selector, purpose, name };
    throw new HyperSyncError(codes.invalidPersonalDataRequest, `A ${operation} needs a purpose and a name.`);
  }

  #recording(facts: Facts = {}): BeforeUse {
    return (...keys) => {
      this.#noteKeys(...keys);
      return this.#record(facts);
    };
  }

  #noteKeys(...[keyIds, purposes, ownerTags]: Parameters<BeforeUse>): void {
    const { purpose } = this.#request;
    const tenant = this.#selector.tenant ?? nameOwner(ownerTags, this.#caller.guard.knownTenants ?? []);
    this.#used = { tenant, purposes: purpose === undefined ? purposes : [purpose], keyIds };
  }

  async #record(facts: Facts): Promise<void> {
    const { operation } = this.#request;
    try {
      await this.#caller.audit?.record(this.#act(OPERATIONS[operation][1], facts));
    } catch (thrown) {
      // The entry stays in the log's buffer, and is written once the disk has room.
      const isDiskFailure = isHyperSyncError(thrown) && thrown.code === codes.storageFailed;
      if (!isDiskFailure || ALWAYS_RECORDED.includes(operation)) throw thrown;
    }
  }

  #act(event: Act['event'], facts: Facts): Act {
    const { operation } = this.#request;
    return { by: this.#caller.name, event, facts: { operation, ...this.#used, ...facts } };
  }
}

/** Returns whose data a request reaches, after checking the caller's right to it. */
function authorize(request: PersonalDataRequest, { guard }: PersonalDataCaller): OwnerSelector {
  const [action] = OPERATIONS[request.operation];
  const permissionFor = (tenant: string | undefined) => ({ action, personal: { tenant, purpose: request.purpose } });
  let tenant = request.tenant ?? guard.tenant;
  if (tenant === undefined && !guard.allows(permissionFor(undefined))) tenant = SHARED_DATA;
  guard.require([permissionFor(tenant)]);
  // A client that acts for a tenant must not pass on shared data, which only that client itself may reach.
  return { tenant, withoutShared: guard.tenant === undefined || !guard.allows(permissionFor(SHARED_DATA)) };
}

const entryOf = (found: PersonalValue): PersonalEntry => ({ ...found, bytes: found.value.length });
