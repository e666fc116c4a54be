// A worker for the cluster test: `gateway-process.ts SERVER AGENT...`. It prints what happens, one line each.
import { setTimeout as sleep } from 'node:timers/promises';
import { fromUtf8 } from '@hypersync/base';
import { openGateway, type AgentMessage } from '../src/index.ts';

const [server = '', ...ids] = process.argv.slice(2);
const gateway = await openGateway({
  nats: { servers: [server] },
  drainTimeoutMs: 120_000,
  onError: ({ code, details }) => console.log(code, details['id']),
});
const terminated = new Promise((resolve) => process.once('SIGTERM', resolve));
async function handle({ to, payload }: AgentMessage): Promise<string> {
  if (payload.length > 0) {
    await sleep(5);
    console.log('handled', fromUtf8(payload));
  }
  return `${to} in ${process.pid}`;
}
for (const id of ids) await gateway.register({ id, groups: ['all'] }, handle);
console.log('ready');
await terminated;
console.log('terminated');
process.exitCode = (await gateway.close()).abandoned;
