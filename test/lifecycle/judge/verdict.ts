/** @file The checks of a cluster that has had time to settle. */
import { defaultTimeoutOf } from '../../../packages/runtime/host/src/requests/retry.ts';
import { sha512Hex } from '@hypersync/base';
import { DEFAULT_KEY } from '@hypersync/state';
import { encodeGenesis } from '../../../packages/runtime/host/src/epoch/epoch.ts';
import { WRONG_KEY } from '../application/machine.ts';
import type { Traitor } from '../byzantine/traitor.ts';
import type { Clients } from '../clients.ts';
import { followPrintedSteps, type StepParts } from '../printed-steps.ts';
import type { Site } from '../site.ts';
import { textsOf } from './judge.ts';
import type { Write } from './ledger.ts';
import { Violation } from './violation.ts';

export interface LifeParts extends StepParts {
  readonly clients: Clients;
  readonly traitor: Traitor | null;
}

/** The time that failure detectors and reconnects get, before `status` must be true and the operator steps in. */
const NOTICE_MS = 10_000;
/** The time that a cluster gets after each step. Mechanisms have backed off, and a command has timed out by then. */
const RECOVERY_MS = 45_000;
const MAX_STEPS = 12;
/** The manual delays a readmission after repeated losses and after a clone stops. `RECOVERY_MS` starts afterwards. */
const DELAYED_READMISSION = /once a minute|Another process runs under its name/;
const READ_BY_NAME = 6;
/** A probe waits this much longer than a client does, so that only a write which would never succeed counts. */
const EXTRA_PATIENCE_MS = 30_000;
const PATIENT = { timeoutMs: 40_000 };

const statusLines = (site: Site, names: readonly string[]): string =>
  names.map((name) => `\n  ${name}: ${site.statusOf(name)}`).join('');

function waitingReadingsAt(site: Site, name: string): number {
  const node = site.nodeOf(name);
  return node?.isMember === true ? Number(node.member.driver.lastStatus?.detail['waiting'] ?? 0) : 0;
}

/** Checks that a write succeeds at each member whose status says all along that it is ready. */
export async function probe({ site, judge, clients }: LifeParts, settleMs: number): Promise<void> {
  const { membership } = judge;
  await site.pass(settleMs);
  const { latest, honest: members } = membership;
  const ready = new Set(members.filter((name) => site.isReady(name) && !membership.isStray(name)));
  // An approximate agreement needs the readings of a quorum.
  const isApproximate = site.descriptorOf(latest.mechanism).guarantee === 'approximate';
  const patient = { timeoutMs: defaultTimeoutOf(site.descriptorOf(latest.mechanism)) + EXTRA_PATIENCE_MS };
  const results = new Map<string, string>();
  const write = async (name: string): Promise<void> => {
    const isQueued = isApproximate && waitingReadingsAt(site, name) > 1;
    const result = await clients.write(name, patient);
    if (!isQueued || result === 'ok') return void results.set(name, result);
    // Each reading gets an agreement of its own. On a slow link, the other clients can queue more than finish in time.
    clients.stop();
    await site.until(() => waitingReadingsAt(site, name) === 0, patient.timeoutMs);
    results.set(name, await clients.write(name, patient));
  };
  for (const name of isApproximate ? members : ready) site.spawn(write(name));
  await site.until(() => {
    for (const name of ready) if (!site.isReady(name)) ready.delete(name);
    return [...ready].every((name) => results.has(name));
  }, 3 * patient.timeoutMs);
  for (const name of latest === membership.latest ? ready : []) {
    const result = results.get(name) ?? 'no answer';
    site.tally.count('write at a ready member', result);
    if (result !== 'ok')
      throw new Violation(
        'true-status',
        `${name} is ready all along, but a write ends with ${result}${statusLines(site, members)}`,
      );
  }
  if (latest !== membership.latest) return site.tell('  the probe is void, because the epoch has changed');
  if (ready.size > 0) site.checked('true-status', `a write succeeds at each ready member (${[...ready].join(' ')})`);
  for (const name of members.filter((one) => !ready.has(one)))
    site.tell(
      `  ${name} ${membership.isStray(name) ? 'is a stray' : 'was not ready all along'}: ${site.statusOf(name)}`,
    );
  for (const name of site.names.filter((one) => !members.includes(one)))
    site.tell(`  ${name} is no member: ${site.statusOf(name)}`);
}

/** Lets the operator follow the printed steps until all members are ready. Throws if they never are. */
export async function recover(parts: LifeParts): Promise<void> {
  const { site, judge, operator } = parts;
  const { membership } = judge;
  const outsiders = (): readonly string[] =>
    site.names.filter((name) => !membership.members.includes(name) && !membership.isTraitor(name));
  const isWell = (name: string): boolean =>
    membership.isIntact(name) && site.isReady(name) && site.nodeOf(name)!.epoch.number === membership.latest.number;
  const isHealthy = (): boolean => operator.isIdle && membership.honest.every(isWell);
  if (await site.until(() => isHealthy() && !outsiders().some((name) => site.isReady(name)), NOTICE_MS)) return;

  await site.until(() => operator.isIdle, RECOVERY_MS);
  if (!(await site.until(() => findSplit(parts) === null, NOTICE_MS)))
    throw new Violation('no-silent-split', findSplit(parts)!);
  for (const name of outsiders()) if (!membership.isRequested(name)) site.retire(name);
  // A mechanism that has failed again and again, as on a full disk, is restarted once a minute.
  const hasFailed = (name: string): boolean =>
    site.nodeOf(name)?.isMember === true && site.nodeOf(name)!.fault !== null;
  const isDelayed = (name: string): boolean => hasFailed(name) || DELAYED_READMISSION.test(site.statusOf(name));
  const taken: string[] = [];
  for (let steps = 0, stepAt = site.now; steps < MAX_STEPS && site.now < stepAt + RECOVERY_MS;) {
    if (await site.until(isHealthy, steps === 0 ? 2000 : NOTICE_MS / 2)) return;
    if (operator.isIdle && (await followPrintedSteps(parts, taken))) [steps, stepAt] = [steps + 1, site.now];
    else if (membership.honest.some(isDelayed)) [steps, stepAt] = [steps + 0.5, site.now];
  }
  if (isHealthy()) return;
  const { honest: members } = membership;
  const removed = members.find((name) => site.nodeOf(name)?.ended?.code === 'HS-2052');
  if (removed !== undefined)
    throw new Violation(
      'no-false-removal',
      `${removed} is a member, but has stopped as if it had been removed${statusLines(site, members)}`,
    );
  const split = findSplit(parts);
  if (split !== null) throw new Violation('no-silent-split', split);
  const stuck = members
    .filter((name) => !isWell(name))
    .map((name) => describeStuck(parts, name))
    .join(' and ');
  throw new Violation(
    'recovery',
    `${stuck} did not recover, by itself or by the printed steps${statusLines(site, members)}`,
  );
}

function describeStuck({ site, judge: { membership } }: LifeParts, name: string): string {
  const epoch = site.world.host(name).directory.latest?.genesis.epoch;
  const gone = epoch?.members.map(({ id }) => id).filter((id) => !membership.members.includes(id)) ?? [];
  return gone.length === 0 ? name : `${name}, which knows the former members ${gone.join(' ')},`;
}

/** Describes a host that serves beside the cluster without an alarm, although one calls the other. */
function findSplit({ site, judge: { membership } }: LifeParts): string | null {
  const serving = site.names.filter((name) => site.isReady(name) && !membership.isTraitor(name));
  const inside = serving.filter((name) => membership.members.includes(name) && !membership.isStray(name));
  const calls = (from: string, to: string): boolean => site.nodeOf(from)!.peers.some(({ id }) => id === to);
  const hasAlarm = (name: string): boolean => site.nodeOf(name)!.identity.alarms.length > 0;
  for (const outsider of serving.filter((name) => !inside.includes(name))) {
    const member = inside.find((name) => calls(name, outsider) || calls(outsider, name));
    if (member !== undefined && ![outsider, ...inside].some(hasAlarm))
      return `${outsider} serves apart from the cluster of ${member}, and neither raises an alarm${statusLines(site, serving)}`;
  }
  return null;
}

/** Checks that all members come to hold the same data, and that it has every acknowledged write. */
export async function checkData({ site, judge, clients }: LifeParts): Promise<void> {
  const { membership, ledger } = judge;
  const { honest: members, latest } = membership;
  const { guarantee } = site.descriptorOf(latest.mechanism);
  if (guarantee === 'approximate') return ledger.summarize(() => false);
  if (guarantee === 'register') {
    // Members may rightly hold different values, so only reads tell. Each sees what the one before has returned.
    const writes = ledger.writes.filter(({ expected, isEvent }) => expected !== 'excused' && !isEvent);
    const open = writes.filter(({ expected }) => expected === 'undecided');
    await Promise.all(writes.map((write, i) => clients.read(members[i % members.length]!, write)));
    for (const name of [...members, ...members]) await Promise.all(open.map((write) => clients.read(name, write)));
    return ledger.summarize(null);
  }

  const end = site.now + RECOVERY_MS;
  for (let pauseMs = 200; ; pauseMs *= 2) {
    const calledAt = site.now;
    const saved = await Promise.all(members.map((name) => site.nodeOf(name)!.entries(PATIENT)));
    const states = saved.map(({ entries }) => new Map(entries.map(({ key, values }) => [key, textsOf(values)])));
    const wrong = members.find((_, i) => states[i]!.has(WRONG_KEY));
    if (wrong !== undefined) throw new Violation('right-state', `${wrong} ends with a wrong state`);
    const valuesOf = (key: string): readonly string[] =>
      states.map((state) => state.get(key)?.toSorted().join() ?? 'none');
    const differing = states.flatMap((state) => [...state.keys()]).find((key) => new Set(valuesOf(key)).size > 1);
    if (differing === undefined) {
      site.checked('guarantee', 'all members have the same keys and values');
      const found = ({ isEvent, key }: Write): readonly string[] => states[0]!.get(isEvent ? DEFAULT_KEY : key) ?? [];
      for (const write of ledger.writes) ledger.check(write, found(write), calledAt, 'every member');
      // An export may have a key that a read by its name does not find.
      for (const write of ledger.writes.filter(({ isEvent }) => !isEvent).slice(0, READ_BY_NAME)) {
        const { values } = await site.nodeOf(members[0]!)!.read(write.key, PATIENT);
        ledger.check(write, textsOf(values), calledAt, `a read at ${members[0]}`);
      }
      return ledger.summarize((write) => found(write).includes(write.value));
    }
    if (site.now > end) {
      const values = valuesOf(differing).map((text, i) => `${members[i]} has ${text.trim()}`);
      throw new Violation('guarantee', `the members never agree on key "${differing}": ${values.join('; ')}`);
    }
    await site.pass(pauseMs);
  }
}

/** Checks that the members of a log have started their epoch from one state, and drop the earlier epochs. */
export async function checkEpochs({ site, judge: { membership } }: LifeParts): Promise<void> {
  const { honest: members, latest } = membership;
  if (site.descriptorOf(latest.mechanism).guarantee !== 'total-order') return;
  const geneses = members.map((name) => sha512Hex(encodeGenesis(site.nodeOf(name)!.member.genesis)));
  if (new Set(geneses).size > 1) {
    const digests = members.map((name, i) => `${name} has ${geneses[i]!.slice(0, 8)}`).join(', ');
    throw new Violation('one-record', `the members began epoch ${latest.number} with different states: ${digests}`);
  }
  site.checked('one-record', `all members began epoch ${latest.number} with the same record and state`);
  const isTidy = (name: string): boolean => Math.min(...site.world.epochsOf(name)) === latest.number;
  if (!(await site.until(() => members.every(isTidy), NOTICE_MS)))
    throw new Violation('invariant', `${members.find((name) => !isTidy(name))} never drops an earlier epoch`);
  site.checked('invariant', 'no member keeps an earlier epoch');
}
