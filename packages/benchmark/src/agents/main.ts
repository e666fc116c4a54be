// Measures an in-process registry of the given size and prints the result as JSON. It needs `--expose-gc`.
import { openGateway } from '@hypersync/agents';

const count = Number(process.argv[2]);
const idOf = (i: number): string => `agent-${i.toString().padStart(10, '0')}`;
const anyId = (): string => idOf(Math.floor(Math.random() * count));
const handler = (): void => {};

function memory(): number {
  gc!();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

async function p99(samples: number, call: () => Promise<unknown>): Promise<number> {
  const times = new Float64Array(samples);
  for (let i = 0; i < samples; i++) {
    const start = performance.now();
    if ((await call()) === null) throw new Error('An agent is missing.');
    times[i] = performance.now() - start;
  }
  return times.sort()[Math.floor(samples * 0.99)]!;
}

const before = memory();
const gateway = await openGateway();
const started = process.cpuUsage();
for (let i = 0; i < count; i++) {
  const capabilities = [`skill-${i % 10}`, `model-${i % 7}`];
  await gateway.register({ id: idOf(i), capabilities, groups: [`zone-${i % 16}`] }, handler);
}
const { user, system } = process.cpuUsage(started);
const bytes = (memory() - before) / count;
const lookupP99Ms = await p99(100_000, () => gateway.lookup(anyId()));
const pageP99Ms = await p99(2000, () => gateway.find({ capability: 'skill-3', after: anyId() }));
console.log(JSON.stringify({ bytes, registerUs: (user + system) / count, lookupP99Ms, pageP99Ms }));
