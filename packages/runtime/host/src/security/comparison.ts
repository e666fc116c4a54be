/** @file Compares the security settings of the members, which can differ while each reads its own files. */
import { codes, HyperSyncError, isHyperSyncError, toUtf8 } from '@hypersync/base';
import { backgroundErrorHandler } from '@hypersync/base/background-errors';
import type { NodeId } from '@hypersync/interface';
import { withDeadline } from '@hypersync/network';
import type { Epoch } from '../epoch/epoch.ts';
import type { EpochChecks } from '../migration/epoch-checks.ts';
import { repeatForPeers } from '../primitives/repeat-interval.ts';
import type { PeerCalls } from '../requests/peer-calls.ts';
import { SETTING_NAMES, type SettingName, type SettingsDifference } from './api.ts';

/** A short text for each setting, which is equal on two members exactly if the setting is. */
export type SettingsSummary = Readonly<Record<SettingName, string>>;

interface ComparedNode {
  readonly id: NodeId;
  readonly isMember: boolean;
  readonly epoch: Epoch;
  readonly ended: HyperSyncError | null;
  readonly peerCalls: PeerCalls;
  readonly epochChecks: EpochChecks;
}

const TOPIC = 'security settings';
const INTERVAL_MS = 10_000;
/** Shorter than the 4 s for which the issuer waits for a report. */
const REPORT_WAIT_MS = 2000;
const MAX_SUMMARY_BYTES = 1024;

const JOINER_ADVICE =
  'Run hypersync access adopt, so that it gets the settings from the cluster, or give it the same files and restart it.';

const LABELS: Readonly<Record<SettingName, string>> = {
  policy: 'the access policy',
  audit: 'the audit requirements',
  personalData: 'whether personal data is on',
  multiSignatures: 'whether multi-signatures are on',
};

/** Completes a sentence such as "The members differ in ". */
export function describeSettings(names: readonly SettingName[]): string {
  return new Intl.ListFormat('en-GB').format(names.map((name) => LABELS[name]));
}

/**
 * Exchanges summaries with the other members while files decide, and objects to a new member whose summary differs. A
 * member that has never answered is not reported.
 */
export class SettingsComparison implements Disposable {
  readonly #node: ComparedNode;
  readonly #own: () => SettingsSummary;
  readonly #summaries = new Map<NodeId, SettingsSummary>();
  readonly #opened = new DisposableStack();
  readonly #onFailure = backgroundErrorHandler('Comparing the security settings');

  constructor(node: ComparedNode, own: () => SettingsSummary) {
    this.#node = node;
    this.#own = own;
    const answer = async (request: Uint8Array, from: NodeId): Promise<Uint8Array> => {
      this.#remember(from, decode(request));
      return encode(own());
    };
    this.#opened.defer(node.peerCalls.serve(TOPIC, answer, { prospective: true }));
    this.#opened.defer(node.epochChecks.add((next, coordinator) => this.#checkNewMembers(next, coordinator)));
    this.#opened.use(
      repeatForPeers(
        () => this.#comparedPeers().length,
        INTERVAL_MS,
        () => this.refreshSoon(),
      ),
    );
  }

  /** The differences from what each member last reported. */
  get differences(): readonly SettingsDifference[] {
    return this.#comparedPeers()
      .map((member) => ({ member, settings: this.#differing(this.#summaries.get(member) ?? null) }))
      .filter(({ settings }) => settings.length > 0);
  }

  /** Exchanges summaries with every other member, and returns those that did not answer. */
  async refresh(): Promise<readonly NodeId[]> {
    const others = this.#comparedPeers();
    for (const id of this.#summaries.keys()) if (!others.includes(id)) this.#summaries.delete(id);
    const summaries = await Promise.all(others.map((id) => this.#ask(id)));
    return others.filter((_, i) => summaries[i] === null);
  }

  /**
   * Like `refresh`, for a report that someone is waiting for. A member that has just lost power still seems
   * connected, and must not delay the report. `differences` then uses the last summary of that member.
   */
  async refreshForReport(): Promise<void> {
    await withDeadline(this.refresh(), REPORT_WAIT_MS, () => []);
  }

  /** @param peer Limits the exchange to one member. */
  refreshSoon(peer?: NodeId): void {
    if (peer === undefined) this.refresh().catch(this.#onFailure);
    else if (this.#comparedPeers().includes(peer)) this.#ask(peer).catch(this.#onFailure);
  }

  [Symbol.dispose](): void {
    this.#opened.dispose();
  }

  /** Returns the other members, or none if this node is no running member or the epoch record decides the settings. */
  #comparedPeers(): readonly NodeId[] {
    const node = this.#node;
    if (!node.isMember || node.ended !== null || node.epoch.security !== undefined) return [];
    return node.epoch.members.map(({ id }) => id).filter((id) => id !== node.id);
  }

  #remember(member: NodeId, summary: SettingsSummary | null): void {
    if (summary !== null && this.#comparedPeers().includes(member)) this.#summaries.set(member, summary);
  }

  /** Returns null if the call to the member fails. */
  async #ask(member: NodeId): Promise<SettingsSummary | null> {
    try {
      const summary = decode(await this.#node.peerCalls.call(member, TOPIC, encode(this.#own())));
      this.#remember(member, summary);
      return summary;
    } catch (thrown) {
      if (isHyperSyncError(thrown) && thrown.code === codes.connectionLost) return null;
      throw thrown;
    }
  }

  #differing(other: SettingsSummary | null): readonly SettingName[] {
    const own = this.#own();
    return other === null ? [] : SETTING_NAMES.filter((name) => other[name] !== own[name]);
  }

  /**
   * Refuses an epoch that adds a member with different settings. The coordinator and the new member both compare,
   * because the objection of a coordinator that leaves the cluster does not count.
   */
  async #checkNewMembers(next: Epoch, coordinator: NodeId): Promise<void> {
    const node = this.#node;
    if (next.security !== undefined || (node.isMember && coordinator !== node.id)) return;
    const isNew = (id: NodeId): boolean => !node.epoch.members.some((member) => member.id === id);
    const peers = node.isMember ? next.members.map(({ id }) => id).filter(isNew) : [coordinator];
    const summaries = await Promise.all(peers.map((id) => this.#ask(id)));
    for (const [i, summary] of summaries.entries()) {
      const differing = this.#differing(summary);
      if (differing.length === 0) continue;
      const problem = `Its files and those of node "${peers[i]}" differ in ${describeSettings(differing)}.`;
      throw new HyperSyncError(codes.securitySettingsDiffer, node.isMember ? problem : `${problem} ${JOINER_ADVICE}`);
    }
  }
}

const encode = (summary: SettingsSummary): Uint8Array => toUtf8(SETTING_NAMES.map((name) => summary[name]).join('\n'));

/** Returns null if the bytes are not a summary. */
function decode(bytes: Uint8Array): SettingsSummary | null {
  if (bytes.length > MAX_SUMMARY_BYTES) return null;
  const [policy = '', audit = '', personalData = '', multiSignatures] = Buffer.from(bytes).toString().split('\n');
  return multiSignatures === undefined ? null : { policy, audit, personalData, multiSignatures };
}
