// @module-tag slow
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { freePort } from '@hypersync/network';
import { describe, expect, it, onTestFinished } from 'vitest';
import { hostWith } from '../../runtime/api/test/running.ts';
import { program } from './program.ts';
import { Workspace } from './served-nodes.ts';
import { IDS, peerPort, sixVariables } from './quick-start-settings.ts';

const host = hostWith('raft');

describe('a tier as an argument', () => {
  it('lists the mechanisms of that tier', async () => {
    expect(await program(null, 'list', 'PRO')).toMatchObject({ code: 0, out: expect.stringMatching(/^PRO has 9 /) });
  });

  it('must include the selected mechanism', async () => {
    expect((await program(null, 'select', 'raft', 'CORE')).err).toMatch(/HS-2309.*requires the Basic tier/s);
  });
});

it('select without a node sets the mechanism for the nodes of the installation', async () => {
  const space = new Workspace(hostWith('raft', 'paxos'));
  expect((await space.run({}, 'select paxos PRO --protocol-config {"no_such_key":1}')).err).toContain('HS-2015');
  checkOutput(JSON.parse((await space.succeed({}, 'select paxos PRO --output json')).out));
  const node = space.serve({
    CONSENSUS_NODE_ID: 'a',
    CONSENSUS_BIND_ADDRESS: '127.0.0.1:0',
    CONSENSUS_TLS_ENABLED: 'false',
  });
  expect(await node.started).toContain('is running paxos');
});

it('forms a cluster from six variables, and restarts a node without its peers', async () => {
  const space = new Workspace(host);
  await space.certify(IDS, 'raft');
  const ports = [await peerPort(), await peerPort(), await peerPort()];
  const addresses = ports.map((port) => `127.0.0.1:${port}`);
  // The first list includes the node itself.
  const variables = IDS.map((id, i) =>
    sixVariables(
      id,
      ports[i]!,
      addresses.filter((_, k) => i === 0 || k !== i),
    ),
  );
  const nodes = variables.map((env) => space.serve(env));
  for (const { started } of nodes) expect(await started).toMatch(/raft .*members "node-1", "node-2".* "node-3";/);
  await space.succeed(variables[0]!, 'status --wait 30');
  await space.succeed(variables[0]!, 'propose color blue');
  expect((await space.succeed(variables[1]!, 'read color')).out).toMatch(/^blue/);
  await Promise.all(nodes.map((node) => node.stop()));
  const withUnknownPeer = { ...variables[1]!, CONSENSUS_PEERS: '127.0.0.1:1' };
  expect((await space.run(withUnknownPeer, 'recover --force-new-cluster')).err).toContain('127.0.0.1:1 is not known');
  expect(await space.serve(variables[2]!).started).toContain('is running raft');
});

it('does not mistake another node with the same certificate for itself', async () => {
  const space = new Workspace(host);
  await space.certify(['a'], 'raft');
  const [one, other] = [await peerPort(), await peerPort()];
  const node = space.serve(sixVariables('a', one, [`127.0.0.1:${other}`]));
  space.serve({ ...sixVariables('a', other, [`127.0.0.1:${one}`]), CONSENSUS_DATA_DIR: 'other' });
  await expect.poll(node.log).toContain('does not name exactly one other node');
  expect(await node.stop()).toBe(0);
});

it('does not start if the default port of a listener is taken', async () => {
  const space = new Workspace(host);
  const port = await peerPort();
  for (const offset of [100, 1000]) {
    const server = createServer().listen(port + offset, '127.0.0.1');
    onTestFinished(() => void server.close());
  }
  const node = space.serve({
    CONSENSUS_NODE_ID: 'a',
    CONSENSUS_BIND_ADDRESS: `127.0.0.1:${port}`,
    CONSENSUS_TLS_ENABLED: 'false',
  });
  expect((await node.ended).code).not.toBe(0);
  expect(node.log()).toMatch(/HS-2313.*api_address/s);
});

it('reloads on SIGHUP while it waits for a selection, and takes settings in snake_case', async () => {
  const space = new Workspace(host);
  const path = join(space.folder, 'node.yaml');
  const addresses = `bind_address: "127.0.0.1:0", api_address: "127.0.0.1:${await freePort()}"`;
  writeFileSync(path, `consensus: { node_id: a, ${addresses}, security: { tls_enabled: false } }`);
  const env = { CONSENSUS_CONFIG: path };
  const node = space.serve(env);
  await expect.poll(node.log).toContain('No mechanism is selected yet');
  node.hangUp();
  await expect.poll(node.log).toContain('access.read');
  const select = 'select raft PRO --protocol-config {"election_timeout_ms":700}';
  await space.succeed(env, select);
  await node.started;
  expect((await space.succeed(env, select.replace('_timeout_ms', 'TimeoutMs'))).out).toContain('already runs raft');
  const migrate = 'migrate start --to raft --protocol-config {"election_timeout_ms":800}';
  expect((await space.succeed(env, migrate)).out).toContain('complete');
  expect((await space.succeed(env, migrate)).out).toContain('already matches');
});
