import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { codes, toUtf8 } from '@hypersync/base';
import { lockDataFolder, type Host } from '@hypersync/host';
import { loadCatalog } from '@hypersync/manifest';
import { freePort, parseAddress } from '@hypersync/network';
import { readNodeConfiguration, type NodeConfiguration } from '@hypersync/settings';
import { afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { hostWith } from '../../api/test/running.ts';
import { checkConfiguration, dataDirOf } from '../src/configuration/index.ts';
import { startStandaloneNode, type StandaloneDeps, type StandaloneNode } from '../src/standalone/start-node.ts';
import { recordingLog, type RecordingLog } from './recording-log.ts';

const catalog = loadCatalog();
let host: Host;
let root: string;
let log: RecordingLog;
let configuration: NodeConfiguration;

beforeAll(async () => {
  host = await hostWith('raft');
});
beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'hypersync server '));
  log = recordingLog();
  const consensus = {
    node_id: 'n1',
    bind_address: `127.0.0.1:${await freePort()}`,
    client_address: `127.0.0.1:${await freePort()}`,
    api_address: `127.0.0.1:${await freePort()}`,
    protocol: { type: 'raft' },
    security: { tls_enabled: false },
  };
  const file = { path: join(root, 'node.yaml'), bytes: toUtf8(JSON.stringify({ consensus })) };
  const mechanisms = new Map(catalog.mechanisms.map(({ id, defaults }) => [id, defaults]));
  configuration = readNodeConfiguration(
    { file, environment: {}, flags: {}, cwd: root },
    { mechanisms, rules: catalog.rules },
  );
});
afterEach(() => rmSync(root, { recursive: true }));

function start(
  changes: Partial<NodeConfiguration> = {},
  deps: Partial<StandaloneDeps> = {},
): Promise<StandaloneNode | null> {
  return startStandaloneNode({ ...configuration, ...changes }, log, {
    host,
    catalog,
    root,
    env: {},
    signal: new AbortController().signal,
    onReload: () => () => {},
    onAwaitingSelection: () => Promise.reject(new Error('The node asked for a mechanism.')),
    ...deps,
  });
}

async function occupy(address: string): Promise<Server> {
  const server = createServer().listen(parseAddress(address));
  await once(server, 'listening');
  return server;
}

/** Takes the node's ports and the lock of its data directory, which fails if the node still holds one. */
async function takeOver(): Promise<void> {
  const { bindAddress, clientAddress, apiAddress } = configuration;
  for (const address of [bindAddress, clientAddress!, apiAddress!]) (await occupy(address)).close();
  const unlock = await lockDataFolder(dataDirOf(root, configuration));
  unlock();
}

describe('a standalone node', () => {
  it('serves its configured addresses until it is disposed of', async () => {
    const { apiAddress, clientAddress } = configuration;
    {
      await using running = await start();
      expect(running?.addresses).toEqual({ api: `http://${apiAddress}`, clients: clientAddress, etcd: null });
      expect((await fetch(`http://${apiAddress}/v1/cluster`)).status).toBe(200);
    }
    await expect(takeOver()).resolves.toBeUndefined();
  });

  it('leaves nothing open if its last listener cannot be opened', async () => {
    const etcdAddress = `127.0.0.1:${await freePort()}`;
    await using _ = await occupy(etcdAddress);
    await expect(start({ etcdAddress })).rejects.toMatchObject({ code: codes.invalidAddress });
    await expect(takeOver()).resolves.toBeUndefined();
  });

  it('does not run without a listener whose port is taken', async () => {
    await using _ = await occupy(configuration.apiAddress!);
    await expect(start()).rejects.toMatchObject({ code: codes.apiListenFailed });
  });

  it.for([{}, { clusterFile: null }])(
    'resumes its cluster if the default mechanism is gone, with %o',
    async (identity) => {
      {
        await using running = await start({ identity });
        await running!.node.propose({ key: 'color', value: 'red' });
      }
      await using running = await start({ identity, protocol: { ...configuration.protocol, type: null } });
      expect(running?.node.descriptor.id).toBe('raft');
    },
  );
});

describe('a node without a mechanism', () => {
  beforeEach(() => {
    configuration = { ...configuration, protocol: { ...configuration.protocol, type: null } };
  });

  it('starts with the one that is selected through the API, and remembers it', async () => {
    const onAwaitingSelection = async (url: string): Promise<void> => {
      const request = { method: 'PUT', headers: { 'content-type': 'application/json' }, body: '{"mechanism":"raft"}' };
      expect((await fetch(`${url}/v1/cluster/mechanism`, request)).ok).toBe(true);
    };
    for (const deps of [{ onAwaitingSelection }, {}]) {
      await using running = await start({}, deps);
      expect(running?.node.descriptor.id).toBe('raft');
    }
  });

  it('answers probes while it waits, and leaves nothing open if it is interrupted', async () => {
    const interrupt = new AbortController();
    const onAwaitingSelection = async (url: string): Promise<void> => {
      expect((await fetch(`${url}/livez`)).status).toBe(200);
      expect((await fetch(`${url}/readyz`)).status).toBe(503);
      interrupt.abort();
    };
    expect(await start({}, { signal: interrupt.signal, onAwaitingSelection })).toBeNull();
    await expect(takeOver()).resolves.toBeUndefined();
  });

  it('does not start without an API', async () => {
    await expect(start({ apiAddress: null })).rejects.toThrow('no API through which to select one');
  });
});

describe('the check of a configuration', () => {
  const check = (changes: Partial<NodeConfiguration>): Promise<NodeConfiguration> =>
    checkConfiguration({ ...configuration, ...changes }, { host, root, warn: (message) => expect.fail(message) });

  it('refuses two listeners on one port', async () => {
    await expect(check({ apiAddress: configuration.bindAddress })).rejects.toThrow('both use port');
  });

  it('refuses an invalid policy file of a new member', async () => {
    const accessPolicy = join(root, 'policy.yaml');
    writeFileSync(accessPolicy, 'version: none');
    await expect(check({ accessPolicy })).rejects.toThrow(accessPolicy);
  });
});
