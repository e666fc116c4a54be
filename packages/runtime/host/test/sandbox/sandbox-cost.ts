import { issueCertificates } from '@hypersync/network';
import type { StateMachine } from '@hypersync/state';
import type { CreateNodeOptions } from '../../src/create-node.ts';
import type { Node } from '../../src/node/node.ts';
import { bundledMechanism, sandboxedHost } from '../sandboxed-host.ts';
import { startNodes, type RunningNodes } from '../running-nodes.ts';

/**
 * CPU time per write for the whole cluster, in microseconds, with and without the sandbox. There is one pair of samples
 * per round.
 */
export interface SandboxCost {
  readonly sandboxed: readonly number[];
  readonly free: readonly number[];
}

interface Load {
  readonly nodes: number;
  readonly inFlight: number;
  readonly rounds: number;
}
type Variant = Pick<CreateNodeOptions, 'host' | 'record'> & { readonly machine?: () => StateMachine };
type Costs = readonly [first: readonly number[], second: readonly number[]];

const VALUE = new Uint8Array(256);
const WARM_UP_MS = 12_000;
const ROUND_MS = 2500;

/** Measures the cost of the sandbox with two clusters in this process, both with mutual TLS and real disks. */
export async function sandboxCost(mechanism: string, load: Load): Promise<SandboxCost> {
  const host = await sandboxedHost([await bundledMechanism(mechanism)]);
  const worker = new URL('../../../sandbox/test/free-worker.ts', import.meta.url);
  const free = { ...host, plugin: (id: string) => host.plugin(id), parts: { ...host.parts, worker } };
  const [sandboxed, unsandboxed] = await costsInTurn({ host }, { host: free }, mechanism, load);
  return { sandboxed, free: unsandboxed };
}

/** Measures the cost of recording inputs for replay in the same way. */
export async function recordingCost(mechanism: string, load: Load): Promise<Costs> {
  const host = await sandboxedHost([await bundledMechanism(mechanism)]);
  return costsInTurn({ host, record: true }, { host }, mechanism, load);
}

/** Measures an application's state machine that only counts its commands, and the built-in store, in the same way. */
export async function applicationCost(mechanism: string, load: Load): Promise<Costs> {
  const host = await sandboxedHost([await bundledMechanism(mechanism)]);
  const machine = (): StateMachine => {
    let count = 0;
    const snapshot = () => Buffer.from(String(count));
    return {
      apply: () => (count++, null),
      read: () => [snapshot()],
      snapshot,
      restore: (bytes) => void (count = Number(Buffer.from(bytes).toString())),
    };
  };
  return costsInTurn({ host, machine }, { host }, mechanism, load);
}

async function costsInTurn(
  first: Variant,
  second: Variant,
  mechanism: string,
  { nodes, inFlight, rounds }: Load,
): Promise<Costs> {
  const ids = Array.from({ length: nodes }, (_, i) => ({ id: `n${i + 1}`, hosts: ['127.0.0.1'] }));
  const { authority, nodes: keys } = issueCertificates({ nodes: ids });
  const start = ({ machine, ...variant }: Variant): Promise<RunningNodes> => {
    const each = (id: string) => ({ ...variant, credentials: { ca: authority.certificate, ...keys.get(id)! } });
    return startNodes({ host: variant.host, mechanism, nodes, each, machine });
  };
  await using one = await start(first);
  await using other = await start(second);
  for (const cluster of [one, other]) await costOfWrites(cluster, inFlight, WARM_UP_MS);
  const costs = new Map<RunningNodes, number[]>([
    [one, []],
    [other, []],
  ]);
  for (let round = 0; round < rounds; round++) {
    // Alternate the order, because the second run is affected by the first.
    const order = round % 2 === 0 ? [one, other] : [other, one];
    for (const cluster of order) costs.get(cluster)!.push(await costOfWrites(cluster, inFlight, ROUND_MS));
  }
  return [costs.get(one)!, costs.get(other)!];
}

async function costOfWrites({ nodes }: RunningNodes, inFlight: number, ms: number): Promise<number> {
  const [before, until] = [process.cpuUsage(), performance.now() + ms];
  let writes = 0;
  const write = async (node: Node, key: string): Promise<void> => {
    for (; performance.now() < until; writes++) await node.propose({ key, value: VALUE }, { timeoutMs: 20_000 });
  };
  await Promise.all(Array.from({ length: inFlight }, (_, i) => write(nodes[i % nodes.length]!, `key-${i}`)));
  const { user, system } = process.cpuUsage(before);
  return (user + system) / writes;
}
