import { pairedRatio } from './paired.ts';
import { median, type BenchmarkRow } from './result.ts';

const CLUSTERS = [
  ['raft', 3],
  ['pbft', 4],
] as const;
const IN_FLIGHT = 64;
const ROUNDS = 12;
const COSTS = new URL('../../runtime/host/test/sandbox/sandbox-cost.ts', import.meta.url);

/** The signature of the measurement, which is among the host's tests because it needs host internals. */
type SandboxCost = (
  mechanism: string,
  options: { readonly nodes: number; readonly inFlight: number; readonly rounds: number },
) => Promise<{ readonly sandboxed: readonly number[]; readonly free: readonly number[] }>;

/** Measures the end-to-end CPU overhead of the plugin sandbox. */
export async function sandboxRows(): Promise<readonly BenchmarkRow[]> {
  const { sandboxCost } = (await import(COSTS.href)) as { sandboxCost: SandboxCost };
  const rows: BenchmarkRow[] = [];
  for (const [mechanism, nodes] of CLUSTERS) {
    const { sandboxed, free } = await sandboxCost(mechanism, { nodes, inFlight: IN_FLIGHT, rounds: ROUNDS });
    const ratio = pairedRatio(sandboxed, free);
    rows.push({
      group: 'sandbox-overhead',
      what: `CPU time per write, ${mechanism}, ${nodes} nodes with mutual TLS and fsync`,
      unit: 'µs',
      ours: median(sandboxed),
      peer: { name: 'without the sandbox', value: median(free), ratio },
      budget: { words: 'at most 10 % more', met: ratio <= 1.1 },
    });
  }
  return rows;
}

type PairedCost = (...load: Parameters<SandboxCost>) => Promise<readonly [readonly number[], readonly number[]]>;

/** Measures the end-to-end CPU overhead of recording for `hypersync replay`. */
export async function recordRows(): Promise<readonly BenchmarkRow[]> {
  const { recordingCost } = (await import(COSTS.href)) as { recordingCost: PairedCost };
  const rows: BenchmarkRow[] = [];
  for (const [mechanism, nodes] of CLUSTERS) {
    const [recorded, plain] = await recordingCost(mechanism, { nodes, inFlight: IN_FLIGHT, rounds: ROUNDS });
    rows.push({
      group: 'record',
      what: `CPU time per write, ${mechanism}, ${nodes} nodes with recording`,
      unit: 'µs',
      ours: median(recorded),
      peer: { name: 'without recording', value: median(plain), ratio: pairedRatio(recorded, plain) },
      budget: null,
    });
  }
  return rows;
}

/** Measures the CPU time of a write to a trivial state machine of an application, beside the built-in store. */
export async function embeddedRows(): Promise<readonly BenchmarkRow[]> {
  const { applicationCost } = (await import(COSTS.href)) as { applicationCost: PairedCost };
  const rows: BenchmarkRow[] = [];
  for (const inFlight of [IN_FLIGHT, 1]) {
    const [own, builtIn] = await applicationCost('raft', { nodes: 3, inFlight, rounds: ROUNDS });
    const ratio = pairedRatio(own, builtIn);
    rows.push({
      group: 'embedded',
      what: `CPU time per write, raft, 3 nodes with a trivial state machine, ${inFlight} in flight`,
      unit: 'µs',
      ours: median(own),
      peer: { name: 'the built-in store', value: median(builtIn), ratio },
      budget: { words: 'at most 1', met: ratio <= 1 },
    });
  }
  return rows;
}
