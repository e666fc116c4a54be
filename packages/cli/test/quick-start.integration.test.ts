import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { hostWith } from '../../runtime/api/test/running.ts';
import { authority, leaf } from '../../runtime/network/test/tls/openssl.ts';
import { Workspace } from './served-nodes.ts';
import { IDS, peerPort, sixVariables } from './quick-start-settings.ts';

it.each(['a file', 'variables'])(
  'forms a cluster from %s without service ports, with certificates from openssl',
  async (source) => {
    const space = new Workspace(hostWith('raft', 'paxos'));
    const ca = authority(null);
    const ports = [await peerPort(), await peerPort(), await peerPort()];
    const environments = IDS.map((id, i) => {
      const folder = join(space.folder, 'cluster', id);
      const { certificate, key } = leaf(ca, `DNS:${id}.cluster.local`);
      const peers = ports.filter((_, k) => k !== i).map((port) => `localhost:${port}`);
      const consensus = {
        node_id: id,
        bind_address: `127.0.0.1:${ports[i]}`,
        peers: peers.map((address) => ({ address, weight: 1 })),
        protocol: { type: 'paxos', timeout: '5s', retries: 3 },
        security: { tls_enabled: true, cert_file: 'node.crt', key_file: 'node.key', ca_file: 'ca.crt' },
      };
      const files = {
        'ca.crt': ca.certificate,
        'node.crt': certificate,
        'node.key': key,
        'node.yaml': JSON.stringify({ consensus }),
      };
      mkdirSync(folder, { recursive: true });
      for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
      return source === 'a file' ? space.on(id) : sixVariables(id, ports[i]!, peers);
    });
    await space.succeed(environments[0]!, 'validate');
    for (const { started } of environments.map((env) => space.serve(env)))
      expect(await started).toContain('is running');
    await space.succeed(environments[0]!, 'status --wait 30');
    await space.succeed(environments[0]!, 'propose color blue');
    expect((await space.succeed(environments[1]!, 'read color')).out).toMatch(/^blue/);
  },
);
