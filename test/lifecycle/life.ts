/** @file Runs one life of a cluster, from its founding to the last check. */
import { Prng } from '@hypersync/consensus-kit';
import { KeyValue } from '@hypersync/state';
import { MECHANISMS, mechanismsAt, type Installed } from '../world/mechanisms.ts';
import { Simulation } from '../world/simulation.ts';
import { World, type WorldOptions } from '../world/world.ts';
import { Application, StreamingApplication } from './application.ts';
import { Clients } from './clients.ts';
import { DisasterRecovery } from './disaster-recovery.ts';
import { endFaults, perform } from './events.ts';
import { DataFaults, type Outcome } from './faults.ts';
import { Judge } from './judge/judge.ts';
import { checkData, checkEpochs, probe, type LifeParts } from './judge/verdict.ts';
import { Violation } from './judge/violation.ts';
import { Operator } from './operator.ts';
import { formatEvent, HOST_NAMES, type LifeEvent, type Script, type Setup } from './script.ts';
import { Site } from './site.ts';
import { watchSteps } from './steps.ts';
import { Tally } from './tally.ts';

const POLL_MS = 100;
const MACHINES = { store: KeyValue, inline: Application, streamed: StreamingApplication };

/** Yields the events of a life. It may look at the cluster, but must change nothing, or its list would not repeat. */
export type EventSource = (parts: LifeParts) => Iterable<LifeEvent>;

export interface Life {
  /** The events up to the end or the failure. They repeat the life exactly. */
  readonly script: Script;
  /** What became of each event. */
  readonly outcomes: readonly Outcome[];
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

function optionsOf({ mechanism, size, featureVersion, state, weight }: Setup): WorldOptions {
  return {
    mechanisms: [mechanism],
    nodes: HOST_NAMES.slice(0, size),
    featureVersion,
    machine: () => new MACHINES[state](),
    member: (id) => ({ publicKey: id, weight: id === HOST_NAMES[size - 1] ? weight : 1 }),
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
  const [events, outcomes]: [LifeEvent[], Outcome[]] = [[], []];
  // One life in four runs on overloaded machines.
  const conditions = { seed: setup.seed, story: onTrace, ...(setup.seed % 4 === 0 && { stalls: 300 }) };
  let parts = null as LifeParts | null;
  const [result] = await Promise.allSettled([
    Simulation.run(conditions, async (simulation) => {
      const world = new World(simulation, installed, optionsOf(setup));
      world.network.latencyMs = setup.latencyMs;
      parts = assemble(world, setup.seed);
      for (const event of source(parts)) {
        events.push(event);
        outcomes.push(await happen(parts, event));
      }
      await conclude(parts);
    }),
  ]);
  const { site, judge } = parts ?? {};
  return {
    script: { setup, events },
    outcomes,
    violation: result.status === 'fulfilled' ? null : violationOf((result.reason as Error).cause),
    mechanisms: [setup.mechanism, ...(judge?.membership.epochs.map(({ mechanism }) => mechanism).slice(1) ?? [])],
    story: site?.story ?? [],
    tally: site?.tally ?? new Tally(),
    trace: result.status === 'fulfilled' ? result.value.trace : '',
  };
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

function assemble(world: World, seed: number): LifeParts {
  const site = new Site(world);
  const judge = new Judge(site, world.firstEpoch(world.hosts[0]!.file).epoch);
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
    faults: new DataFaults(site, judge),
    recovery: new DisasterRecovery(site, judge, operator),
    clients: new Clients(site, judge, new Prng(seed, 3)),
  };
}

async function happen(parts: LifeParts, event: LifeEvent): Promise<Outcome> {
  const { site, clients } = parts;
  const { promise, resolve } = Promise.withResolvers<Outcome>();
  let isOver = false;
  const act = (atStep: boolean): true => {
    if (isOver) return true;
    isOver = true;
    stopWatching?.();
    const { verb, args, step } = event;
    site.tell(formatEvent({ afterMs: 0, verb, args, ...(atStep && step !== undefined && { step }) }).slice(3));
    if (step !== undefined) site.tally.count('awaited step', atStep ? 'reached' : 'not reached');
    resolve(perform(parts, event));
    return true;
  };
  const stopWatching =
    event.step === undefined ? null : watchSteps(site.world, event.args[0], (name) => name === event.step && act(true));
  site.world.simulation.clock.after(1000 * event.afterMs, () => act(false));
  const outcome = await promise;
  if (outcome !== 'done') site.tell(`  ${outcome}`);
  site.tally.count(`event ${event.verb}`, outcome.split(':')[0]!);
  clients.stir();
  return outcome;
}

async function conclude(parts: LifeParts): Promise<void> {
  const { site, judge, clients, operator, recovery } = parts;
  site.tell('all faults end');
  await endFaults(parts);
  clients.stop();
  // The manual says to repeat a restore that was interrupted.
  if (judge.ledger.isRestoring) recovery.restore(judge.membership.members[0]!);
  await site.until(() => clients.isIdle && operator.isIdle, 60_000);
  await endFaults(parts);
  await probe(parts, 0);
  await checkData(parts);
  await checkEpochs(parts);
  judge.register.close();
  operator.checkRefusals();
  await site.world.stop();
}
