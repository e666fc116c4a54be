import { X509Certificate } from 'node:crypto';
import { Socket } from 'node:net';
import { systemRandom } from '@hypersync/base';
import { createAuthority } from '@hypersync/network/issuing';
import { issueCertificates } from '@hypersync/network';
import { parsePresented } from '@hypersync/network/server';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { startRunning } from '../../api/test/running.ts';
import { DAY_MS, type Expiry } from '../src/security/expiries.ts';
import { ExpiryWatch } from '../src/security/expiry-watch.ts';
import { createListenerCheck } from '../src/security/listener-check.ts';
import { recordingLog } from './recording-log.ts';

const { authority, nodes } = issueCertificates({
  nodes: [{ id: 'n1', hosts: [] }],
  authority: createAuthority('HyperSync issuer 1', Date.now(), systemRandom),
});

function certificateOf(name: string, minutesLeft: number, issuer = authority) {
  const { clients } = issueCertificates({
    nodes: [],
    clients: [{ name, role: 'write' }],
    authority: issuer,
    days: (60 + minutesLeft) / 1440,
  });
  return parsePresented(new X509Certificate(clients.get(name)!.certificate).toLegacyObject());
}

let running: Awaited<ReturnType<typeof startRunning>>;
beforeAll(async () => void (running = await startRunning({ nodes: 2 })));
afterAll(() => running[Symbol.asyncDispose]());

function start(index: number, expiries: Expiry[] = []) {
  const [check, log] = [createListenerCheck(recordingLog()), recordingLog()];
  const clock = { ahead: 0, now: () => Date.now() + clock.ahead };
  check.setCredentials({ ca: authority.certificate, ...nodes.get('n1')! });
  const watch = new ExpiryWatch(running.nodes[index]!, { check, log, clock, own: { expiries, hasIssuer: true } });
  onTestFinished(() => watch[Symbol.dispose]());
  const connect = (name: string, minutesLeft: number): void => {
    const socket = new Socket();
    onTestFinished(() => void socket.destroy());
    check.admitClient(socket, certificateOf(name, minutesLeft), null);
  };
  const told = async (): Promise<string[]> => {
    await watch.refresh();
    return watch.problems.map(({ message }) => message);
  };
  return { check, log, clock, connect, told };
}

it('every member names a client that one has seen, until it connects anywhere with a later certificate', async () => {
  const [one, two] = [start(0), start(1)];
  one.connect('shop', 10);
  one.connect('issuer', 10);
  one.connect('healthy', 600);
  for (const { told } of [one, two, two])
    expect(await told()).toEqual([expect.stringMatching(/client "shop" expires on .* --clients shop=write/)]);
  expect(two.log.events).toEqual(['certificate.expiring']);
  two.connect('shop', 600);
  expect([await one.told(), await two.told()]).toEqual([[], []]);
});

it('names a client that is refused as expired until it is revoked, but no client of another CA', async () => {
  const { check, told } = start(0);
  const late = certificateOf('late', -5);
  for (const one of [late, certificateOf('stranger', -5, issueCertificates({ nodes: [] }).authority)])
    check.noteRefusal(one, '', new Socket());
  expect(await told()).toEqual([expect.stringContaining('client "late" expired on')]);
  check.setTokens([{ sha256: late.key, role: 'none' }]);
  expect(await told()).toEqual([]);
});

it('names another member whose renewal is late', async () => {
  const times = { expires: Date.now() + DAY_MS, due: 0, since: 0, at: 0 };
  start(1, [{ kind: 'member', name: 'n2', key: '', isOpen: true, ...times }]);
  expect(await start(0).told()).toEqual([expect.stringMatching(/node "n2" expires .* hypersync renew/)]);
});

it('names a recorded client that no member has seen, until its renewal is recorded', async () => {
  const { told, clock } = start(0);
  const record = (issued: number) => {
    const key = {
      sha256: 'a'.repeat(64),
      name: 'batch',
      role: 'read',
      authority: '',
      issued,
      expires: issued + 365 * DAY_MS,
    } as const;
    return running.nodes[0]!.migration.start({ mechanism: 'raft', credentials: [key] });
  };
  await record(clock.now());
  expect(await told()).toEqual([]);
  clock.ahead = 340 * DAY_MS;
  expect(await told()).toEqual([expect.stringContaining('client "batch" expires')]);
  await record(clock.now());
  expect(await told()).toEqual([]);
});
