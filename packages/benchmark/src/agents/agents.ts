/**
 * @file The `agents` group: the memory of the registry of messaging agents and its lookup time, and routing compared
 * with raw NATS.
 */
import { execFileSync } from 'node:child_process';
import type { BenchmarkRow } from '../result.ts';
import { routingRows } from './routing.ts';

interface Measured {
  readonly bytes: number;
  readonly registerUs: number;
  readonly lookupP99Ms: number;
  readonly pageP99Ms: number;
}

function measure(agents: number): Measured {
  const program = ['--expose-gc', `${import.meta.dirname}/main.ts`, `${agents}`];
  return JSON.parse(execFileSync(process.execPath, program, { encoding: 'utf8' })) as Measured;
}

function row(what: string, unit: string, ours: number, most?: number): BenchmarkRow {
  const budget = most === undefined ? null : { words: `at most ${most}`, met: ours <= most };
  return { group: 'agents', what, unit, ours, peer: null, budget };
}

export async function agentRows(): Promise<readonly BenchmarkRow[]> {
  const registry = [100_000, 1_000_000].flatMap((agents) => {
    const { bytes, registerUs, lookupP99Ms, pageP99Ms } = measure(agents);
    const size = `${agents.toLocaleString('en-US')} agents`;
    return [
      row(`${size}, memory per agent`, 'B', bytes, 300),
      row(`${size}, CPU per registration`, 'µs', registerUs),
      row(`${size}, lookup by ID, p99`, 'ms', lookupP99Ms, 1),
      row(`${size}, page of 100 by capability, p99`, 'ms', pageP99Ms),
    ];
  });
  return [...registry, ...(await routingRows())];
}
