import { errorFrom, toUtf8 } from '@hypersync/base';
import { encodeSavedEntry } from '@hypersync/kv-model';
import type { SavedState } from '@hypersync/state';
import type { Epoch } from '../../packages/runtime/host/src/epoch/epoch.ts';
import { quorumOf } from '../../packages/runtime/host/src/epoch/quorum.ts';
import type { Node } from '../../packages/runtime/host/src/node/node.ts';
import { isKeyed } from '../../packages/runtime/host/src/plugins/requests.ts';
import { proposalFor, WRONG_KEY } from './application/machine.ts';
import type { Deployment } from './application/deployment.ts';
import type { Outcome } from './faults.ts';
import { textsOf, type Judge } from './judge/judge.ts';
import { BY_RESTORE, isLinearizable } from './judge/ledger.ts';
import type { Operator } from './operator.ts';
import type { Site } from './site.ts';

const TIMEOUT = { timeoutMs: 30_000 };

/** Backups, restores, forced recoveries and rebuilds, as the manual describes them. */
export class DisasterRecovery {
  readonly #site: Site;
  readonly #judge: Judge;
  readonly #operator: Operator;
  readonly #deployment: Deployment;
  #backup: SavedState | null = null;
  #restores = 0;
  #restoresRunning = 0;

  constructor(site: Site, judge: Judge, operator: Operator, deployment: Deployment) {
    this.#deployment = deployment;
    this.#site = site;
    this.#judge = judge;
    this.#operator = operator;
  }

  get hasBackup(): boolean {
    return this.#backup !== null;
  }

  backUp(via: string): Outcome {
    const node = this.#keyedNode(via);
    if (node === null) return 'skipped: the node serves no keys';
    const { ledger } = this.#judge;
    return this.#command(`backup at ${via}`, via, async () => {
      const calledAt = this.#site.now;
      const saved = await node.entries(TIMEOUT);
      if (this.#site.nodeOf(via) !== node || !this.#judge.covers(via)) return;
      const texts = saved.entries.flatMap((entry) => textsOf(entry.values));
      const values = this.#judge.reference.answered(via, texts);
      const written = ledger.writes.filter(({ position }) => (position?.epoch ?? 0) <= saved.position.epoch);
      if (isLinearizable(saved.position))
        for (const write of written) ledger.check(write, values, calledAt, `the backup at ${via}`);
      this.#backup = { ...saved, entries: saved.entries.filter(({ key }) => !/^r\d/.test(key) && key !== WRONG_KEY) };
    });
  }

  /** Restores the latest backup, exactly where the cluster can do that. Until it succeeds, any write may be undone. */
  restore(via: string): Outcome {
    const [node, backup] = [this.#keyedNode(via), this.#backup];
    if (backup === null) return 'skipped: no backup';
    if (node === null) return 'skipped: the node serves no keys';
    const { ledger, membership } = this.#judge;
    const earlier = ledger.writes.filter(({ expected, position }) => expected === 'present' && position !== undefined);
    const [id, isAlone, epoch] = [++this.#restores, this.#restoresRunning++ === 0, membership.latest];
    const saved = new Set(backup.entries.flatMap(({ values }) => textsOf(values)));
    this.#judge.decisions.allowRepeats([...saved]);
    ledger.isRestoring = true;
    ledger.excuse(BY_RESTORE);
    this.#judge.historyBreaks();
    return this.#command(`restore at ${via}`, via, async () => {
      const isAtomic = await restoreInto(node, backup, id).finally(() => this.#restoresRunning--);
      if (this.#site.nodeOf(via) !== node || this.#restoresRunning > 0 || membership.isDisaster) return;
      ledger.isRestoring = false;
      this.#judge.historyBreaks();
      if (!isAlone || id !== this.#restores || epoch !== membership.latest || membership.needsNoQuorum) return;
      for (const write of earlier) if (isAtomic && !saved.has(write.value)) ledger.expect(write, 'deleted');
      for (const write of ledger.writes)
        if (saved.has(write.value) && write.hasDelete !== true) ledger.expect(write, 'present');
    });
  }

  /** Stops all hosts, and forces a new cluster on each survivor. */
  async recover(survivors: readonly string[]): Promise<Outcome> {
    const site = this.#site;
    const { membership, ledger } = this.#judge;
    const canRecover = (name: string): boolean => {
      const epoch = site.world.host(name).directory.latest?.genesis.epoch;
      // A node whose code lacks the version of the rules refuses to recover, as it refuses to start.
      const hasCode = !this.#judge.reference.lacks(name, epoch?.application?.version ?? 1);
      const isSound = membership.members.includes(name) && membership.isIntact(name) && hasCode;
      return isSound && epoch?.number === membership.latest.number && ['raft', 'paxos'].includes(epoch.mechanism);
    };
    if (!survivors.every(canRecover) || new Set(survivors).size < survivors.length) return 'skipped: no sound survivor';
    const running = site.names.filter((name) => site.isOn(name));
    for (const name of running) site.kill(name);
    await site.pass(100);
    this.#judge.auditor?.forget();
    this.#judge.historyBreaks();
    for (const name of survivors) await ledger.excuseUnlessAt('the survivor lacked them', [name]);
    for (const name of survivors) {
      const epoch = await this.#force(name);
      site.tell(`  ${name} has forced epoch ${epoch.number}`);
      if (epoch.number > membership.latest.number) membership.recovered(epoch, name);
    }
    for (const name of running) site.start(name);
    return 'done';
  }

  /** Wipes the members that are on, and founds a new cluster under their names. The others keep the former one. */
  rebuild(): Outcome {
    const site = this.#site;
    const { world } = site;
    const { membership, ledger } = this.#judge;
    const { members: peers, latest } = membership;
    const { mechanism } = latest;
    this.#deployment.align(peers);
    const first = world.firstEpoch({ id: peers[0]!, peers, mechanism, joins: false }).epoch;
    const on = peers.filter((name) => site.isOn(name));
    const hasMajority = 2 * on.length > peers.length && quorumOf(site.descriptorOf(mechanism), first).isMetBy(on);
    const wiped = hasMajority && membership.members.every((name) => membership.isIntact(name)) ? on : peers;
    for (const name of site.names) if (!peers.includes(name)) site.retire(name);
    for (const id of wiped) {
      site.kill(id);
      world.forgetCluster(id);
      world.host(id).file = { id, peers, mechanism, joins: false };
    }
    world.oracle.forgetCluster();
    this.#judge.auditor?.forget();
    membership.rebuilt(first, wiped);
    ledger.excuse('the cluster was rebuilt');
    ledger.droppedThrough = 0;
    this.#judge.historyBreaks();
    for (const name of wiped) site.start(name);
    return 'done';
  }

  /** A configuration that has been edited overrides the last epoch. If it is outdated, the operator corrects it. */
  async #force(name: string): Promise<Epoch> {
    const site = this.#site;
    const [host, { members }] = [site.world.host(name), this.#judge.membership];
    host.directory.mend();
    const epoch = await site.world.recover(name);
    const chosen = epoch.members.map(({ id }) => id).join(' ');
    if (chosen === members.join(' ')) return epoch;
    if (!host.file.joins) site.fail('true-result', `${name} has recovered with ${chosen}, not with its last members`);
    site.tell(`  ${name} has recovered with its outdated peers ${chosen}, so the operator edits them and repeats that`);
    host.file = { ...host.file, peers: members };
    return site.world.recover(name, 'peers');
  }

  #keyedNode(name: string): Node | null {
    const node = this.#site.nodeOf(name);
    if (node?.isMember !== true || !this.#judge.membership.isSound(name)) return null;
    return node.descriptor.guarantee === 'total-order' || isKeyed(node.member.deps.plugin) ? node : null;
  }

  #command(command: string, via: string, work: () => Promise<void>): Outcome {
    const node = this.#site.nodeOf(via);
    return this.#operator.run(command, async () => {
      const [result] = await Promise.allSettled([work()]);
      if (this.#site.nodeOf(via) !== node) return 'crashed';
      return result.status === 'fulfilled'
        ? 'ok'
        : `${errorFrom(result.reason).code}: ${errorFrom(result.reason).message}`;
    });
  }
}

/** Sends the requests of `hypersync snapshot restore`. Resolves to whether the restore was exact and atomic. */
async function restoreInto(node: Node, backup: SavedState, id: number): Promise<boolean> {
  if (node.descriptor.guarantee !== 'total-order') {
    await node.mechanism.restore(backup, { exact: true, allowWeaker: true });
    return false;
  }
  const entries = backup.entries.flatMap(({ key, values }) => values.slice(-1).map((value) => ({ key, value })));
  if (!node.store.isAvailable) {
    await Promise.all(
      entries.map(({ key, value }) => node.propose(proposalFor(node, key, textsOf([value])[0]!), TIMEOUT)),
    );
    return false;
  }
  const fields = { createRevision: 1, modRevision: 1, version: 1, lease: 0, ttlSeconds: 0 };
  const bytes = Buffer.concat(
    entries.map(({ key, value }) => encodeSavedEntry({ key: toUtf8(key), value, ...fields })),
  );
  await node.store.execute({ type: 'restore-begin', id, exact: true, revision: 1 }, TIMEOUT);
  if (bytes.length > 0) await node.store.execute({ type: 'restore-chunk', id, offset: 0, bytes }, TIMEOUT);
  await node.store.execute({ type: 'restore-commit', id, length: bytes.length }, TIMEOUT);
  return true;
}
