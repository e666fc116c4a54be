/** @file Runs one life of a cluster, from its founding to the last check. */
import { Prng } from '@hypersync/consensus-kit';
import { publicKeyOf } from '../world/machine.ts';
import { MECHANISMS, mechanismsAt, type Installed } from '../world/mechanisms.ts';
import { Simulation } from '../world/simulation.ts';
import { World, type WorldOptions } from '../world/world.ts';
import { DefaultClients } from './byzantine/default-clients.ts';
import { Traitor } from './byzantine/traitor.ts';
import { Clients } from './clients.ts';
import { Deployment } from './application/deployment.ts';
import { DisasterRecovery } from './disaster-recovery.ts';
import { endFaults, perform } from './events.ts';
import { DataFaults, type Outcome } from './faults.ts';
import { Judge } from './judge/judge.ts';
import { checkData, checkEpochs, probe, type LifeParts } from './judge/verdict.ts';
import { BeyondModel, Violation } from './judge/violation.ts';
import { Operator } from './operator.ts';
import { formatEvent, HOST_NAMES, kindOf, LEADER, type LifeEvent, type Script, type Setup } from './script.ts';
import { Site } from './site.ts';
import { watchSteps } from './steps.ts';
import { Tally } from './tally.ts';

const POLL_MS = 100;
/** A scheduled end of the epoch can overtake the operator's command. */
const GOVERNANCE_ATTEMPTS = 8;

/** Yields the events of a life. It may look at the cluster, but must change nothing, or its list would not repeat. */
export type EventSource = (parts: LifeParts) => Iterable<LifeEvent>;

interface Miss {
  readonly event: LifeEvent;
  readonly reason: Outcome | typeof NOT_REACHED;
}

export const NOT_REACHED = 'the step was not reached';

export interface Life {
  /** The events up to the end or the failure. They repeat the life exactly. */
  readonly script: Script;
  /** What became of each event. */
  readonly outcomes: readonly Outcome[];
  /** The events that were skipped, or did not happen at their step. */
  readonly misses: readonly Miss[];
  readonly violation: Violation | null;
  /** The mechanism of each epoch that the cluster has had. */
  readonly mechanisms: readonly string[];
  readonly story: readonly string[];
  readonly tally: Tally;
  /** A digest of every message and step with its time; empty after a failure. */
  readonly trace: string;
}

let installing: Promise<Installed> | undefined;

/** Loads the fourteen mechanisms, once. A checkpoint follows every few commands, so that members need snapshots. */
export function install(): Promise<Installed> {
  return (installing ??= mechanismsAt(MECHANISMS, { realDurations: true, shortLogs: true, smallParts: true }));
}

function optionsOf(setup: Setup, deployment: Deployment, traitor: Traitor | null): WorldOptions {
  const { mechanism, size, featureVersion, weight } = setup;
  const keyOf = (id: string): string => (setup.traitor === undefined ? id : publicKeyOf(id));
  return {
    ...(traitor !== null && { faulty: { [traitor.name]: traitor.wrap } }),
    mechanisms: [mechanism],
    nodes: HOST_NAMES.slice(0, size),
    machine: (host) => deployment.machineFor(host),
    ...(featureVersion !== undefined && { featureVersion }),
    member: (id) => ({ publicKey: keyOf(id), weight: id === HOST_NAMES[size - 1] ? weight : 1 }),
    geometry: { bytes: 16_384, records: 16 },
    realDurations: true,
    reporting: true,
    identity: { listensFirst: true },
  };
}

export function replay({ setup, events }: Script, trace?: (line: string) => void): Promise<Life> {
  return live(setup, () => events, trace);
}

/** @param onTrace Receives every message and step. */
export async function live(setup: Setup, source: EventSource, onTrace?: (line: string) => void): Promise<Life> {
  const installed = await install();
  const [events, outcomes, misses]: [LifeEvent[], Outcome[], Miss[]] = [[], [], []];
  // One life in four runs on overloaded machines.
  const conditions = { seed: setup.seed, story: onTrace, ...(setup.seed % 4 === 0 && { stalls: 300 }) };
  const traitor = setup.traitor === undefined || setup.traitor === 'none' ? null : new Traitor(setup.traitor);
  let parts = null as LifeParts | null;
  const [result] = await Promise.allSettled([
    Simulation.run({ ...conditions, ...(setup.traitor !== undefined && { intervals: true }) }, async (simulation) => {
      const deployment = new Deployment(setup.state);
      const world = new World(simulation, installed, optionsOf(setup, deployment, traitor));
      world.network.latencyMs = setup.latencyMs;
      parts = assemble(world, deployment, setup, traitor);
      for (const event of source(parts)) {
        events.push(event);
        outcomes.push(await happen(parts, event, misses));
      }
      await conclude(parts);
    }),
  ]);
  const { site, judge } = parts ?? {};
  const cause: unknown = result.status === 'fulfilled' ? null : (result.reason as Error).cause;
  if (cause instanceof BeyondModel) {
    site?.tell('the life ends, because the traitor has a third of the weight');
    site?.tally.count('lives with', 'an early end beyond the fault model');
  }
  const violation = result.status === 'fulfilled' || cause instanceof BeyondModel ? null : violationOf(cause);
  if (violation !== null) site?.tell(`the promise "${violation.promise}" is broken`);
  if (violation?.promise === 'one-record') violation.message += judge?.membership.describeRivalRecords() ?? '';
  return {
    script: { setup, events },
    outcomes,
    misses,
    violation,
    mechanisms: [setup.mechanism, ...(judge?.membership.epochs.map(({ mechanism }) => mechanism).slice(1) ?? [])],
    story: site?.story ?? [],
    tally: site?.tally ?? new Tally(),
    trace: result.status === 'fulfilled' ? result.value.trace : '',
  };
}

/** Returns a line for each event of a file that has not happened as it is written. */
export function describeMisses({ misses }: Life, file: string): readonly string[] {
  return misses.map(({ event, reason }) => `${file}:${event.line}: ${formatEvent(event)}: ${reason}`);
}

/** Any other error is an assertion of the simulated world or of a node. */
function violationOf(thrown: unknown): Violation {
  if (thrown instanceof Violation) return thrown;
  const message = thrown instanceof Error ? thrown.message : String(thrown);
  const violation = new Violation(
    message.includes('two different stop signs') || message.includes('of two mechanisms') ? 'one-record' : 'invariant',
    message,
  );
  violation.cause = thrown;
  return violation;
}

function assemble(world: World, deployment: Deployment, setup: Setup, traitor: Traitor | null): LifeParts {
  const site = new Site(world);
  const { epoch } = world.firstEpoch(world.hosts[0]!.file);
  const judge = new Judge(site, epoch, deployment.hasApplication, setup.traitor);
  if (!judge.membership.tolerates(epoch)) throw new BeyondModel();
  const hasDefaults = judge.auditor !== null && !deployment.hasApplication;
  const defaults = hasDefaults ? new DefaultClients(site, judge, traitor, new Prng(setup.seed, 5)) : null;
  deployment.attach(site, judge);
  const operator = new Operator(site, judge);
  const poll = (): void => {
    judge.poll();
    world.simulation.clock.after(1000 * POLL_MS, poll);
  };
  poll();
  for (const name of site.names) site.start(name);
  return {
    site,
    judge,
    operator,
    deployment,
    faults: new DataFaults(site, judge),
    recovery: new DisasterRecovery(site, judge, operator, deployment),
    clients: new Clients(site, judge, new Prng(setup.seed, 3), defaults),
    traitor,
  };
}

async function happen(parts: LifeParts, event: LifeEvent, misses: Miss[]): Promise<Outcome> {
  const { site, clients } = parts;
  const { verb, step } = event;
  const named = (): readonly string[] =>
    event.args.map((arg, i) => (arg === LEADER && kindOf(verb, i) !== 'LABEL' ? (site.leader ?? arg) : arg));
  // The steps that are counted must be those of the host that the event hits.
  const watched = step === undefined ? null : named();
  const { promise, resolve } = Promise.withResolvers<Outcome>();
  let isOver = false;
  const act = (atStep: boolean): true => {
    if (isOver) return true;
    isOver = true;
    stopWatching?.();
    const args = watched ?? named();
    site.tell(formatEvent({ afterMs: 0, verb, args, ...(atStep && step !== undefined && { step }) }).slice(3));
    if (step !== undefined) site.tally.count('awaited step', atStep ? 'reached' : 'not reached');
    if (step !== undefined && !atStep) {
      site.tell(`  the step "${step}" was not reached`);
      misses.push({ event, reason: NOT_REACHED });
    }
    resolve(perform(parts, { ...event, args }));
    return true;
  };
  const stopWatching = watched && watchSteps(site.world, watched[0], (name) => name === step && act(true));
  site.world.simulation.clock.after(1000 * event.afterMs, () => act(false));
  const outcome = await promise;
  if (outcome !== 'done') site.tell(`  ${outcome}`);
  if (outcome.includes('skipped')) misses.push({ event, reason: outcome });
  site.tally.count(`event ${verb}`, outcome.split(':')[0]!);
  clients.stir();
  return outcome;
}

async function conclude(parts: LifeParts): Promise<void> {
  const { site, judge, clients, operator, recovery, deployment } = parts;
  site.tell('all faults end');
  await endFaults(parts);
  clients.stop();
  // The manual says to repeat a restore that was interrupted.
  if (judge.ledger.isRestoring) {
    site.tell('the operator repeats the restore');
    recovery.restore(judge.membership.honest[0]!);
  }
  await site.until(() => clients.isIdle && operator.isIdle, 60_000);
  await endFaults(parts);
  await deployment.checkSwitch();
  await endGovernance(parts);
  await endFaults(parts);
  const { honest: members, latest } = judge.membership;
  site.checked('recovery', `all members (${members.join(' ')}) are ready in epoch ${latest.number}`);
  site.checked('no-false-removal', 'no member has stayed stopped');
  site.checked('no-silent-split', 'no other host has served beside the cluster without an alarm');
  await probe(parts, 0);
  await checkData(parts);
  await judge.reference.checkMembers();
  await checkEpochs(parts);
  judge.register.close();
  operator.checkRefusals();
  judge.auditor?.checkAgain();
  clients.close();
  await site.world.stop();
}

/** Turns governance off, because the last checks need an epoch that lasts. */
async function endGovernance(parts: LifeParts): Promise<void> {
  const { site, judge, operator } = parts;
  const { membership } = judge;
  for (let left = GOVERNANCE_ATTEMPTS; membership.latest.governance !== undefined; left--) {
    if (left === 0) throw new Violation('recovery', 'the operator cannot turn governance off');
    await endFaults(parts);
    operator.govern(membership.honest[0]!, null);
    await site.until(() => operator.isIdle, 60_000);
  }
}
