import type { Epoch } from '../../../packages/runtime/host/src/epoch/epoch.ts';
import { commitsLocally } from '../../../packages/runtime/host/src/epoch-kinds/kind-of.ts';
import type { NodeEvent } from '../../../packages/runtime/host/src/epoch/node-event.ts';
import { describeEvent } from '../../../packages/runtime/host/src/telemetry/event-texts.ts';
import type { Site } from '../site.ts';
import { Auditor } from './auditor.ts';
import { Decisions } from './decisions.ts';
import { BY_PLAN, Ledger, type Write } from './ledger.ts';
import { cloneOf, Membership } from './membership.ts';
import { Plans } from './plans.ts';
import { Reference } from './reference.ts';
import { Register } from './register.ts';
import { BeyondModel } from './violation.ts';

/** The events of a node that appear in the story. */
const TOLD: readonly NodeEvent['type'][] = ['identity', 'forgetful', 'stranger', 'node-failed', 'state-damaged'];

export const textsOf = (values: readonly Uint8Array[]): readonly string[] =>
  values.map((value) => Buffer.from(value).toString());

/** Connects the oracles to the nodes, and tells them what each loss of data excuses. */
export class Judge {
  readonly membership: Membership;
  readonly ledger: Ledger;
  readonly plans: Plans;
  readonly register: Register;
  readonly decisions: Decisions;
  readonly reference: Reference;
  /** Null unless the members sign receipts that can be verified. */
  readonly auditor: Auditor | null;
  /** How often the history has started again. */
  breaks = 0;
  /** The last time at which a host was down or the network was impaired. */
  disturbedAt = 0;
  /** The members whose clones have signed conflicting messages. */
  readonly convicted = new Set<string>();
  readonly #site: Site;
  /** For a member that has lost its data: when, and the writes that it had in common with each other member. */
  readonly #losses = new Map<string, { readonly at: number; readonly shared: Map<string, readonly Write[]> }>();
  /** The members that were removed from an epoch without a quorum while they may have been out of reach. */
  readonly #abandoned = new Set<string>();
  readonly #lastTold = new Map<string, string>();

  constructor(site: Site, first: Epoch, hasApplication: boolean, traitor: string | undefined) {
    this.#site = site;
    this.membership = new Membership(site, first, traitor ?? null);
    this.auditor = traitor === undefined ? null : new Auditor(site, this.membership);
    this.ledger = new Ledger(site, hasApplication);
    this.plans = new Plans(site, this.ledger);
    this.register = new Register(site);
    this.decisions = new Decisions(site);
    this.reference = new Reference(site, this.membership, this.decisions);
    this.membership.onEpoch = (next, previous) => this.#onEpoch(next, previous);
    this.membership.onReady = (name) => site.spawn(this.#checkCaughtUp(name));
    site.onStartFailed = (name, error) => this.reference.failed(name, error);
    const { world } = site;
    world.oracle.allowDamage();
    world.isJudged = (name) => this.membership.isSound(name);
    world.onEvent = (event, name) => this.#onEvent(event, name);
  }

  /** Whether the promises cover what a host acknowledges. */
  covers(name: string): boolean {
    return this.membership.isTrusted(name) && (!this.#abandoned.has(name) || this.membership.members.includes(name));
  }

  poll(): void {
    const { world } = this.#site;
    const isWhole = world.network.isWhole && this.membership.honest.every((name) => this.#site.isReady(name));
    if (!isWhole) this.disturbedAt = this.#site.now;
    this.membership.poll();
    this.reference.poll();
  }

  /** Call just before a member's data directory is replaced. Without a quorum, the writes that only it has go too. */
  async losesData(name: string): Promise<void> {
    this.membership.lostData(name);
    const others = await this.#noteLoss(name);
    if (others !== null) await this.ledger.excuseUnlessAt('only a lost disk had them', others);
  }

  /** Call when a member's log has been damaged. The writes in the records before the damage must survive. */
  async damagesLog(name: string): Promise<void> {
    const others = await this.#noteLoss(name);
    if (others === null) return;
    await this.ledger.excuseUnlessAt('they were at the end of a damaged log', [name, ...others]);
  }

  /** Notes what a member must have again before it is ready. Returns the other members, or null under a quorum. */
  async #noteLoss(name: string): Promise<readonly string[] | null> {
    const { membership, ledger } = this;
    this.#losses.delete(name);
    if (!membership.needsNoQuorum) return null;
    const others = membership.members.filter((other) => other !== name && !membership.isStray(other));
    const [hadIt, ...haveIt] = await Promise.all([name, ...others].map((one) => ledger.searcherOf([one])));
    const had = ledger.writes.filter(hadIt!);
    const shared = new Map(others.map((other, i) => [other, had.filter(haveIt[i]!)]));
    this.#losses.set(name, { at: this.#site.now, shared });
    return others;
  }

  /** Call when the cluster's history starts again from a survivor or a backup. */
  historyBreaks(): void {
    this.breaks++;
    this.register.close();
    this.decisions.forget();
    this.reference.forget();
    this.#losses.clear();
  }

  #onEvent(event: NodeEvent, name: string): void {
    const site = this.#site;
    const { membership } = this;
    if (membership.isTraitor(name)) return;
    if (event.type === 'decision' && !membership.isStray(name))
      this.auditor?.decided(name, event.decision, event.applied);
    if (event.type === 'epoch') {
      for (const { member } of event.convictions ?? []) this.#checkGuilt(name, member, 'has expelled');
      const epoch = site.world.host(name).directory.latest?.genesis.epoch;
      // The disk may have been lost just now.
      if (epoch?.number !== event.epoch) return;
      const members = epoch.members.map(({ id }) => id).join(' ');
      const rules = (epoch.application?.version ?? 1) > 1 ? `, with version ${epoch.application!.version}` : '';
      this.#tell(name, `is in epoch ${epoch.number}: ${epoch.mechanism} on ${members}${rules}`);
      membership.entered(name, epoch);
    } else if (event.type === 'sealed') {
      this.#tell(name, `ends epoch ${event.end.position.epoch}`);
      this.reference.sealed(name, event.end.sign.metadata);
      membership.holds(name, `the stop sign of epoch ${event.end.position.epoch}`, event.end.sign.metadata);
    } else if (event.type === 'evidence' && event.report.provable) {
      this.#tell(name, `logs: ${describeEvent(event).text}`);
      if (this.#hasHadClone(event.report.culprit)) this.convicted.add(event.report.culprit);
      this.#checkGuilt(name, event.report.culprit, 'claims proof against');
    } else if (event.type === 'leader') {
      if (event.leader === event.node) this.#tell(name, `leads in term ${event.term}`);
    } else if (event.type === 'decision' && event.applied && !membership.isStray(name)) {
      const mechanism = site.world.oracle.mechanismOf(event.decision.position.epoch);
      if (mechanism !== undefined) this.decisions.applied(name, mechanism, event.decision);
    } else if (event.type !== 'decision' && TOLD.includes(event.type)) {
      const what = event.type === 'identity' ? event.identity.kind : event.type;
      site.tally.count('node event', event.type === 'node-failed' ? event.error.code : what);
      this.#tell(name, `logs: ${describeEvent(event).text}`);
      if (event.type === 'node-failed') this.reference.failed(name, event.error);
    }
  }

  #hasHadClone(name: string): boolean {
    return this.#site.world.hosts.some((host) => host.name === cloneOf(name));
  }

  /** Only the traitor signs conflicting messages, and a member together with its clone. */
  #checkGuilt(accuser: string, culprit: string, what: string): void {
    if (this.membership.isStray(accuser)) return;
    if (this.membership.isTraitor(culprit) || this.#hasHadClone(culprit)) return;
    this.#site.fail('no-false-conviction', `${accuser} ${what} ${culprit}, which is honest`);
  }

  #tell(name: string, what: string): void {
    if (this.#lastTold.get(name) !== what) this.#site.tell(`  ${name} ${what}`);
    this.#lastTold.set(name, what);
  }

  #onEpoch(next: Epoch, previous: Epoch): void {
    const { ledger, membership } = this;
    const [from, to] = [this.#site.descriptorOf(previous.mechanism), this.#site.descriptorOf(next.mechanism)];
    this.#site.tally.count('epoch', `${from.guarantee} to ${to.guarantee}`);
    if (!membership.tolerates(next)) this.#site.world.simulation.fail(new BeyondModel());
    if (previous.members.some(({ id }) => membership.isTraitor(id) && !membership.members.includes(id)))
      this.#site.tally.count('lives with', 'a traitor that lost its seat');
    if (to.guarantee !== 'total-order' && to.guarantee !== 'register') this.register.close();
    // The plan of such a change says that it drops the history of events.
    if (from.id !== to.id) ledger.excuse(BY_PLAN, ({ isEvent }) => isEvent);
    this.plans.onEpoch(next, previous);
    this.reference.onEpoch(next, previous);
    if (to.guarantee === 'approximate') {
      ledger.droppedThrough = next.number - 1;
      ledger.excuse(BY_PLAN);
    }
    const removed = previous.members.map(({ id }) => id).filter((id) => !membership.members.includes(id));
    // The plan warns that a member which is out of reach takes its own writes with it.
    if (!commitsLocally(from) || removed.length === 0 || this.#site.now - this.disturbedAt > REMOVAL_MS) return;
    for (const name of removed) this.#abandoned.add(name);
    const staying = membership.members.filter((name) => !membership.isStray(name));
    this.#site.spawn(ledger.excuseUnlessAt('only a removed member had them', staying));
  }

  /** Checks that a member which has rejoined has the writes that it had before and that a connected member has. */
  async #checkCaughtUp(name: string): Promise<void> {
    const site = this.#site;
    const [loss, node] = [this.#losses.get(name), site.nodeOf(name)!];
    this.#losses.delete(name);
    if (loss === undefined || !this.membership.needsNoQuorum) return;
    const sources = node.peers.filter(({ id, connected, suspected }) => connected && !suspected && site.isReady(id));
    const intact = sources.map(({ id }) => id).filter((id) => this.membership.isIntact(id));
    const [hasIt, saved] = [await this.ledger.searcherOf(intact), await Promise.allSettled([node.entries()])];
    if (saved[0].status === 'rejected') return;
    const values = new Set(saved[0].value.entries.flatMap((entry) => textsOf(entry.values)));
    const owed = new Set(intact.flatMap((id) => loss.shared.get(id) ?? []).filter(hasIt));
    const missing = [...owed].filter(
      ({ expected, value, isEvent }) => expected === 'present' && !isEvent && !values.has(value),
    );
    site.tally.count('rejoined member', 'checked');
    if (missing.length > 0)
      site.fail(
        'true-status',
        `${name} is ready without ${missing.length} of the ${owed.size} writes that it had and a connected member has`,
      );
  }
}

/** The default timeout of a change of members. */
const REMOVAL_MS = 30_000;
