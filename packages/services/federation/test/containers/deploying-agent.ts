/** @file A process that leads and makes one deploy, for a test to kill. */
import { engineAddressFrom } from '../../src/containers/engine-address.ts';
import { openHandover } from '../../src/containers/handover.ts';
import { noLog } from '../../src/protocol/log.ts';
import { Role } from '../../src/role/role.ts';

const [host, environment, image] = process.argv.slice(2);
if (!host || !environment || !image) throw new Error('Usage: deploying-agent.ts HOST ENVIRONMENT IMAGE');
const role = new Role({ nodeId: 'a' });
const engine = engineAddressFrom({ ...process.env, DOCKER_HOST: host });
const handover = await openHandover({
  environment,
  nodeId: 'a',
  role,
  log: noLog,
  engine,
  stopSeconds: 0,
  startupMs: 0,
});
role.setLeader('a', { fencingToken: 1 });
await handover.deploy({ image });
await handover.close();
