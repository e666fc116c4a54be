// A gateway for the cluster test: `gateway-process.ts SERVER AGENT...`. It prints what happens, one line each.
import { openGateway } from '../src/index.ts';

const [server = '', ...ids] = process.argv.slice(2);
const gateway = await openGateway({
  nats: { servers: [server] },
  onError: ({ code, details }) => console.log(code, details['id']),
});
for (const id of ids) await gateway.register({ id, groups: ['all'] }, () => `${id} in ${process.pid}`);
console.log('ready');
