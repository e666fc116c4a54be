/** @file What the members tell each other and their operator about their licenses. */
import { codes, HyperSyncError } from '@hypersync/base';
import { shape, type NodeState, type UpdaterState } from '@hypersync/base/updater';
import { expiryOf, licensee, type License } from '@hypersync/entitlement';
import type { NodeId } from '@hypersync/interface';
import type { FollowedLicense } from '../plugins/follow-license.ts';
import { licenseWarning, type LicenseWarning } from '../plugins/license-warning.ts';
import type { GiveOptions, LicenseNotice, Licenses, LicenseStatus, LicenseSummary, MemberLicense } from './api.ts';
import { isLicenseOffer, type ClusterLicense, type LicenseOffer, type Membership } from './cluster-license.ts';

/** The license that a member uses. */
interface Holding extends Omit<MemberLicense, 'id' | 'isReachable'> {
  /** Why the cluster cannot use the successor that the member's updater has found. */
  readonly successor: string | null;
  readonly offer?: LicenseOffer | undefined;
}

/** The fields of a member's periodic report that concern its license. */
export interface LicenseReport {
  /** Present if the sender's license needs attention. */
  readonly license?: LicenseWarning | undefined;
  /** Absent if the sender runs a release before 0.6.0. */
  readonly holding?: Holding | undefined;
}

const { count, flag, nullable, optional, record, text } = shape;

export const isHolding = record<Holding>({
  license: nullable(
    record<LicenseSummary>({
      serial: text,
      customer: text,
      name: text,
      tier: text,
      nodes: count,
      expires: nullable(text),
    }),
  ),
  isSaving: flag,
  problem: nullable(text),
  successor: nullable(text),
  offer: optional(isLicenseOffer),
});

export interface LicenseExchangeDeps {
  readonly self: NodeId;
  readonly host: Pick<FollowedLicense, 'limits' | 'termsOf' | 'reload'>;
  readonly license: ClusterLicense;
  /** Returns null while the node is not a member. */
  readonly cluster: () => (Membership & { readonly connected: readonly NodeId[] }) | null;
  /** Returns the updater's last report; null while it is not connected. */
  readonly updater: () => UpdaterState | null;
  /** Returns the time in ms since the Unix epoch. */
  readonly wall: () => number;
}

/** Connects a member's license to its peers, its updater and its API. */
export class LicenseExchange implements Licenses {
  readonly #deps: LicenseExchangeDeps;
  readonly #reports = new Map<NodeId, LicenseReport>();
  /** The last judgement of the updater's successor, and what it depended on. */
  #successor: { readonly inputs: string; readonly problem: string | null } = { inputs: '', problem: null };

  constructor(deps: LicenseExchangeDeps) {
    this.#deps = deps;
  }

  report(): LicenseReport {
    const { host, license, updater, wall } = this.#deps;
    const cluster = this.#cluster();
    const limits = host.limits();
    const holding: Holding = {
      license: limits.license && summaryOf(limits.license),
      isSaving: updater() !== null && license.unsaved() !== undefined,
      problem: license.problem,
      successor: this.#successor.problem,
      offer: license.offer(cluster),
    };
    return { license: licenseWarning(limits, cluster.members.length, wall()) ?? undefined, holding };
  }

  async receive(from: NodeId, { license: warning, holding }: LicenseReport): Promise<void> {
    this.#reports.set(from, { license: warning, holding });
    await this.#deps.license.followHost();
    await this.#deps.license.receive(from, holding?.offer, this.#cluster());
  }

  /** Follows the installation and the updater. Resolves to the license that the updater should save. */
  async tick(): Promise<NodeState['license']> {
    const { host, license, updater } = this.#deps;
    if (updater() !== null && license.unsaved() !== undefined) await host.reload();
    await license.followHost();
    await this.#judgeSuccessor();
    return license.unsaved();
  }

  get status(): LicenseStatus {
    const { self } = this.#deps;
    const { members: ids, connected } = this.#cluster();
    const reports = ids.map((id) => [id, (id === self ? this.report() : this.#reports.get(id)) ?? {}] as const);
    const members = reports.map(([id, { holding }]): MemberLicense => {
      const { license = null, isSaving = false, problem = null } = holding ?? {};
      return { id, isReachable: id === self || connected.includes(id), license, isSaving, problem };
    });
    const differ = new Set(members.flatMap(({ license }) => license?.serial ?? [])).size > 1;
    return { members, notices: reports.flatMap(([id, report]) => noticesOf(id, report, differ)) };
  }

  async give(token: string, { dryRun, force }: GiveOptions): ReturnType<Licenses['give']> {
    const { host, license } = this.#deps;
    const cluster = this.#cluster();
    await host.reload();
    await license.followHost();
    const refusal =
      (await license.refusalOf(token, cluster, 'upgrade')) ?? (force ? null : this.customerRefusal(token));
    if (refusal !== null) {
      const { code, message, hint } = refusal;
      throw new HyperSyncError(codes.licenseRefused, message, { hint, details: { reason: code } });
    }
    const given = summaryOf(host.termsOf(token)!);
    // A member that has never reported may have any license. It gets this one, but nothing is known to change.
    const changed = this.status.members.some((member) => (member.license ?? given).serial !== given.serial);
    if (!dryRun) await license.give(token, cluster);
    return { license: given, changed };
  }

  /** Refuses a license of another customer than this member's, which is most likely the wrong file. */
  customerRefusal(token: string): HyperSyncError | null {
    const { host } = this.#deps;
    const [given, present] = [host.termsOf(token), host.limits().license];
    if (given === null || present === null || given.customer === present.customer) return null;
    const message = `License ${given.serial} is for ${licensee(given)}, but the cluster is licensed to ${licensee(present)}.`;
    return new HyperSyncError(codes.licenseOfOtherCustomer, message, {
      hint: 'Check that you have the right file. If the cluster has changed hands, pass --force.',
    });
  }

  #cluster(): NonNullable<ReturnType<LicenseExchangeDeps['cluster']>> {
    // A node that is no member has nobody to trust with its license.
    return this.#deps.cluster() ?? { members: [], connected: [], canAuthorize: () => false };
  }

  async #judgeSuccessor(): Promise<void> {
    const { host, license, updater } = this.#deps;
    const token = updater()?.successor;
    const cluster = this.#cluster();
    const inputs = JSON.stringify([token, cluster.members.length, host.limits().license?.serial]);
    if (inputs === this.#successor.inputs) return;
    const refusal = token === undefined ? null : await license.refusalOf(token, cluster, 'replace');
    const problem = refusal && shape.clip(`The vendor has replaced the license. ${refusal.message} ${refusal.hint}`);
    this.#successor = { inputs, problem };
  }
}

function summaryOf(license: License): LicenseSummary {
  const { serial, customer, tier, nodes } = license;
  return { serial, customer, name: licensee(license), tier, nodes, expires: expiryOf(license) };
}

function noticesOf(member: NodeId, { license: warning, holding }: LicenseReport, differ: boolean): LicenseNotice[] {
  const notices: LicenseNotice[] = warning ? [{ member, state: warning.state, message: warning.message }] : [];
  if (holding?.successor) notices.push({ member, state: 'replaced', message: holding.successor });
  if (differ && holding?.license) {
    const { serial, name } = holding.license;
    const message = `The license is ${serial} of ${name}. ${holding.problem ?? ''}`.trim();
    notices.push({ member, state: 'differs', message });
  }
  return notices;
}
