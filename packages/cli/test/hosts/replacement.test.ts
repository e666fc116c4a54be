// @module-tag slow
import { systemClock, systemRandom } from '@hypersync/base';
import { takeOver } from '@hypersync/enrollment';
import { loadCatalog } from '@hypersync/manifest';
import { expect, it, vi } from 'vitest';
import { IS_LONG } from '../../../../test/strict.ts';
import { hostWith } from '../../../runtime/api/test/running.ts';
import { Migration } from '../../../runtime/host/src/migration/coordinator.ts';
import { unfinishedError } from '../../../runtime/host/src/migration/ending.ts';
import { EnrolledCluster } from './enrolled-cluster.ts';

const all = loadCatalog().mechanisms;
const sample = all.filter(({ id }) => IS_LONG || ['simple-bft', 'gossip'].includes(id));

async function replaceFounder(mechanism: string, size: number) {
  const cluster = new EnrolledCluster(hostWith(mechanism));
  await cluster.found(
    Array.from({ length: size }, (_, i) => `h${i + 1}`),
    mechanism,
  );
  const [old, other] = cluster.members;
  await old!.stop();
  const successor = await cluster.join('h1', cluster.invite('h1'));

  const askAs = ({ folder }: { folder: string }) =>
    cluster.run(other!.env, `members --cert ${folder}/node.crt --key ${folder}/node.key`);
  expect((await askAs(successor)).out).toMatch(new RegExp(`h1 .* 127.0.0.1:${successor.ports.peer}`));
  await expect.poll(async () => (await askAs(old!)).err).toContain('revoked');
}

it.for(sample)('a new host replaces a lost founder under $id, and the old key is revoked', ({ id, profile }) =>
  replaceFounder(id, Math.max(3, profile.minNodes)),
);

it.for(sample.filter(({ id }) => IS_LONG || id === 'gossip'))(
  'two lost hosts are replaced one after the other under $id',
  async ({ id, capabilities }) => {
    const cluster = new EnrolledCluster(hostWith(id));
    await cluster.found(
      Array.from({ length: capabilities.faults === 'crash' ? 5 : 7 }, (_, i) => `h${i + 1}`),
      id,
    );
    const lost = cluster.members.splice(0, 2);
    for (const host of lost) await host.stop();
    for (const { name } of lost) await cluster.join(name, cluster.invite(name));
    await expect
      .poll(async () => (await cluster.succeed(cluster.members[0]!.env, 'members')).out)
      .not.toContain('unreachable');
  },
);

it("a removed founder's name can join again at another address", async () => {
  const cluster = new EnrolledCluster(hostWith('raft'));
  await cluster.found(['h1', 'h2', 'h3'], 'raft');
  const { env } = cluster.members[0]!;
  await cluster.members.pop()!.stop();
  await cluster.succeed(env, 'members remove h3');
  const { ports } = await cluster.join('h3', cluster.invite());
  expect((await cluster.succeed(env, 'members')).out).toMatch(new RegExp(`h3 .* connected .* 127.0.0.1:${ports.peer}`));
});

it('a replacement needs no second command if its epoch outlasts the request', async () => {
  const { start } = Migration.prototype;
  let requests = 0;
  using _ = vi.spyOn(Migration.prototype, 'start').mockImplementation(async function (
    this: Migration,
    target,
    options,
  ) {
    const plan = await start.call(this, target, options);
    if (target.replaces !== undefined && ++requests === 1) throw unfinishedError('The migration may still finish.');
    return plan;
  });
  await replaceFounder('raft', 3);
  expect(requests).toBe(2);
});

it("a Byzantine cluster replaces a founder that is lost with the CA's key", async () => {
  const cluster = new EnrolledCluster(hostWith('simple-bft'));
  await cluster.found(['h1', 'h2', 'h3', 'h4'], 'simple-bft');
  await cluster.members.shift()!.stop();
  const { issuerFolder: folder, members } = cluster;
  const [state, settings, previousAuthorities] = [folder.readState(), folder.readSettings(), folder.readTrusted()];
  await cluster.restartIssuer(() => {
    folder.clear();
    folder.create({ ...state, expect: 0, settings, previousAuthorities }, systemClock, systemRandom);
    takeOver(folder, Date.now());
  });

  // One member's word cannot start an epoch, so the issuer must not ask for one.
  await cluster.useIssuer(members[0]!);
  expect(cluster.issuerLog.at(-1)).toContain('must be authorized by 2 members, and the issuer reaches 1');
  await cluster.useIssuer(members[1]!);
  await expect(cluster.join('h1', cluster.invite('h1'))).rejects.toThrow('could not connect to this host: "h4".');
  await cluster.useIssuer(members[2]!);
  await cluster.join('h1', cluster.invite('h1'));
});
