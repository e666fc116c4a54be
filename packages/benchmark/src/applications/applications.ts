import { fileURLToPath } from 'node:url';
import { installCheckout } from '../cluster/installation.ts';
import { inTurns, measureRound, miscount, roundMembersOf, type Round } from '../cluster/rounds.ts';
import { entryOf, oneForEachCluster, startSides, type Side } from '../cluster/sides.ts';
import type { BenchmarkRow } from '../result.ts';
import type { Completed, Order } from './orders.ts';
import { planOf, SCENARIOS, type ApplicationPlan, type RowId } from './plan.ts';
import { comparedRows } from './report.ts';

const LOAD_GENERATOR = fileURLToPath(new URL('load-generator.ts', import.meta.url));

/** Compares HyperSync with etcd in what applications do: lists, watches, transactions, leases, and a mix of them. */
export async function applicationRows(): Promise<readonly BenchmarkRow[]> {
  const plan = planOf(process.env);
  const installation = await installCheckout(plan.root);
  await using running = new AsyncDisposableStack();
  const sides = await startSides({ ...installation, plan, running, program: LOAD_GENERATOR });
  for (const prefix of new Set(plan.rows.flatMap((id) => SCENARIOS[id].prefix ?? []))) {
    console.error(`bench: writing the keys of ${prefix}`);
    for (const side of oneForEachCluster(sides))
      await send(side, { action: 'fill', collection: { prefix, keys: plan.sizes.keys } });
  }
  for (const side of sides) await warmUpWrites(plan, side);
  const rows: BenchmarkRow[] = [];
  for (const id of plan.rows) rows.push(...(await measure(plan, id, sides)));
  return rows;
}

/**
 * Makes single writes until V8 has compiled their code. The rows of lists and watches make too few writes for that, and
 * would pay for the compiler in every round. The warm-up uses one watch, so that writes follow each other quickly.
 */
async function warmUpWrites({ sizes, warmUpMs }: ApplicationPlan, side: Side): Promise<void> {
  console.error(`bench: warming up the writes of ${side.name}`);
  await send(side, { action: 'open', row: 'watches', sizes: { ...sizes, watches: 1 } });
  await runRound(side, 2 * warmUpMs);
  await send(side, { action: 'close' });
}

async function measure(plan: ApplicationPlan, row: RowId, all: readonly Side[]): Promise<readonly BenchmarkRow[]> {
  const { sizes, rounds, roundMs, warmUpMs } = plan;
  const { title, kinds, hasCpuBudget = false } = SCENARIOS[row];
  const sides = all.filter(({ cluster }) => kinds.includes(cluster.kind));
  console.error(`bench: ${title(sizes)}`);
  const entries = new Map<Side['id'], number>();
  // A workload's connections stay with their member, so after an election they would pay for forwarding.
  const openAtLeader = async (side: Side): Promise<void> => {
    const entry = await entryOf(side);
    if (entries.get(side.id) === entry) return;
    if (entries.has(side.id)) {
      console.error(`bench: ${side.name} has a new leader`);
      await send(side, { action: 'close' });
    }
    entries.set(side.id, entry);
    await send(side, { action: 'open', row, sizes }, entry);
  };
  const series = await inTurns(sides, rounds, async (side, isWarmUp) => {
    await openAtLeader(side);
    return runRound(side, isWarmUp ? warmUpMs : roundMs);
  });
  for (const side of sides) await send(side, { action: 'close' });
  return comparedRows(title(sizes), hasCpuBudget, series);
}

async function runRound(side: Side, ms: number): Promise<Round> {
  const members = await roundMembersOf(side);
  const readRevision = async (): Promise<number> => (await send(side, { action: 'revision' }, members.other)) as number;
  const before = await readRevision();
  const load = async (): Promise<Completed> => (await send(side, { action: 'run', ms }, members.entry)) as Completed;
  return measureRound(side, members, load, async ({ writes }) => miscount(writes, (await readRevision()) - before));
}

/**
 * Sends an order to a system's load generator.
 * @param memberIndex The member to connect to. The default is the member that takes the load.
 */
async function send(side: Side, order: Order, memberIndex?: number): Promise<unknown> {
  const answer = side.client.ask(order, [memberIndex ?? (await entryOf(side))]);
  return answer.catch((cause: unknown) => {
    throw new Error(`The client of ${side.name} has failed.`, { cause });
  });
}
