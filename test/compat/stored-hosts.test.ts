import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fixedClock, systemRandom } from '@hypersync/base';
import { authorityHash, parseInvitation } from '@hypersync/base/enrollment';
import {
  caChangeOf,
  IssuerFolder,
  listInvitations,
  listIssued,
  readBackup,
  restoreBackup,
  Signer,
  type ClusterAccess,
} from '@hypersync/enrollment';
import { openClusterFile } from '@hypersync/host';
import { publicKeyOf, readBackupStatus } from '@hypersync/server/configuration';
import { beforeAll, describe, expect, it } from 'vitest';
import { HostNode } from '../../packages/cli/src/commands/hosts/host-node.ts';
import { Admissions } from '../../packages/runtime/enrollment/src/admissions.ts';
import type { IssuerDeps } from '../../packages/runtime/enrollment/src/deps.ts';
import { Registry } from '../../packages/runtime/enrollment/src/registry.ts';
import { renew } from '../../packages/runtime/enrollment/src/renewals.ts';
import type { Run } from '../e2e/harness/vendor.ts';
import { readJson } from './harness/checkout.ts';
import { currentInstallation } from './harness/deployment.ts';
import { fixture, Scratch } from './harness/fixture.ts';
import { output, runtimeOf, Shell } from './harness/programs.ts';
import { isSince040, isSince050, RELEASES } from './releases.ts';

const ISSUER = 'h1/var/lib/hypersync-issuer';
const HALF_A_YEAR_MS = 183 * 86_400_000;

describe.for(RELEASES.filter(isSince040))('the files that init and join of $version stored', (release) => {
  let stored: string;
  let recorded: Run['json'];
  beforeAll(async () => {
    stored = await fixture(release, 'hosts');
    recorded = readJson(stored, 'output.json');
  });

  const invitationIn = (file: string) => parseInvitation(readFileSync(join(stored, file), 'utf8'), file);
  const nodeOf = (name: string): HostNode =>
    Object.assign(new HostNode(name), { folder: join(stored, name, 'etc/hypersync', name) });

  /** Opens the issuer without its server, whose TLS would check the stored CA against the real clock. */
  function openIssuer(directory: string, now: number): IssuerDeps {
    const [folder, clock] = [new IssuerFolder(directory), fixedClock(now)];
    const cluster: ClusterAccess = {
      view: async () => ({
        epoch: folder.readState().epoch ?? 2,
        mechanism: 'raft',
        members: folder.readState().members,
        up: ['h1', 'h2'],
        hasQuorum: true,
        keys: [],
        revoked: [],
      }),
      release: async () => ({ tier: 'basic', release: 1, channel: 'stable', license: 'license' }),
      requiredKeys: async () => ({ auditCheckpoints: false, multiSignatures: false }),
      async checkSize() {},
      async add() {},
      // The cluster has no records yet, so the issuer sends it those that it has stored, and revokes no further key.
      async record(_known, _view, keys) {
        const issued = keys.filter(({ role }) => role !== 'invitation');
        const stored = listIssued(folder).map(({ sha256 }) => sha256);
        for (const { sha256 } of issued) expect(stored).toContain(sha256);
        expect(issued.filter(({ isRevoked }) => isRevoked)).toEqual([]);
      },
      refuses: async () => false,
    };
    const [registry, signer] = [
      new Registry({ folder, cluster, clock, log() {} }),
      new Signer(folder, clock, systemRandom),
    ];
    return { folder, registry, signer, cluster, clock, log() {} };
  }

  it('the current issuer reads its settings and members, and lists the same invitations and certificates', () => {
    const folder = new IssuerFolder(join(stored, ISSUER));
    expect(folder.readSettings()).toEqual(readJson(folder.file('issuer.json')));
    expect(folder.readState()).toEqual(readJson(folder.file('state.json')));
    const withDate = <T extends { readonly expires: number }>(one: T) => ({
      ...one,
      expires: new Date(one.expires).toISOString(),
    });
    expect(listInvitations(folder, recorded.at).map(withDate)).toMatchObject(recorded.invitations.invitations);
    expect(listIssued(folder).map((one) => ({ ...withDate(one), state: 'valid' }))).toMatchObject(
      recorded.clients.clients,
    );
  });

  it('the open invitation admits one more host, and the revoked one none', async () => {
    using copy = new Scratch(join(stored, ISSUER));
    const issuer = openIssuer(copy.path, recorded.at);
    const enroll = (file: string, name: string, port: number): Promise<void> =>
      new Admissions(issuer).enroll(
        { invitation: invitationIn(file), name, address: `127.0.0.1:${port}` },
        { publicKey: name, isLocal: true },
      );
    expect(invitationIn('invitation.txt')).toMatchObject({
      issuer: issuer.folder.readSettings().address,
      authority: authorityHash(issuer.folder.readAuthority().certificate),
    });
    await expect(enroll('revoked-invitation.txt', 'h3', 7003)).rejects.toThrow('was revoked');
    await enroll('invitation.txt', 'h3', 7003);
    await expect(enroll('invitation.txt', 'h4', 7004)).rejects.toThrow('has already been used, by "h2", "h3"');
  });

  it.for(['h1', 'h2'])(
    '%s keeps its certificate until it is due, and then renews it under the same CA',
    async (name) => {
      const node = nodeOf(name);
      expect(node.enrollment).toEqual({ ...(readJson(node.path('enrollment.json')) as object), stage: 'member' });
      const [certificate, authorities] = [node.read('node.crt'), node.read('ca.crt')];
      const request = { tlsKey: node.tlsKey, certificate, authorities, isForced: false };
      const caller = { publicKey: publicKeyOf(node.read('signing.key')), isLocal: name === 'h1' };
      using copy = new Scratch(join(stored, ISSUER));
      expect(await renew(openIssuer(copy.path, recorded.at), request, caller)).toMatchObject({
        authorities,
        certificate: null,
      });
      const answer = await renew(openIssuer(copy.path, recorded.at + HALF_A_YEAR_MS), request, caller);
      const renewed = new X509Certificate(answer.certificate!);
      expect(renewed.subjectAltName).toBe(new X509Certificate(certificate).subjectAltName);
      expect(renewed.verify(new X509Certificate(authorities).publicKey)).toBe(true);
    },
  );

  it.for(['h1', 'h2'])('the current runtime reads the configuration and the cluster file of %s', async (name) => {
    const node = nodeOf(name);
    const { found } = await openClusterFile(join(stored, name, node.clusterFile), true);
    expect(found).toEqual(readJson(stored, name, node.clusterFile));
    expect(found!.members).toContainEqual(
      expect.objectContaining({ id: name, publicKey: publicKeyOf(node.read('signing.key')) }),
    );
    const shell = Shell.shiftedBy(recorded.at - Date.now());
    expect(
      await shell.output(runtimeOf(await currentInstallation()), 'validate', node.path('node.yaml')),
    ).toMatchObject({ node: name, mechanism: 'raft' });
  });

  it('the current runtime reads the status and the backup of the default schedule', async () => {
    const home = join(stored, 'h1/var/lib/hypersync-backups/h1');
    expect(readBackupStatus(join(home, 'status.json'))).toEqual(readJson(home, 'status.json'));
    const { backups } = await output(runtimeOf(await currentInstallation()), 'backups', 'list', '--from', home);
    expect(backups.at(-1)).toMatchObject({ member: 'h1', entries: 1 });
  });
});

describe.for(RELEASES.filter(isSince050))("the issuer's files that $version added", (release) => {
  it('its backup restores the CA and the certificates that it has issued', async () => {
    const stored = await fixture(release, 'hosts');
    using scratch = new Scratch();
    const [original, restored] = [new IssuerFolder(join(stored, ISSUER)), new IssuerFolder(scratch.path)];
    restoreBackup(restored, readBackup(join(stored, 'issuer.backup')));
    expect(restored.readAuthority()).toEqual(original.readAuthority());
    expect(listIssued(restored)).toEqual(listIssued(original));
    expect(listIssued(restored).map(({ name }) => name)).toContain('shop');
  });

  it('a change of the CA continues in its first phase', async () => {
    const folder = new IssuerFolder(join(await fixture(release, 'hosts'), 'new-ca/hypersync-issuer'));
    expect(caChangeOf(folder)).toMatchObject({ phase: 'trusting', untrusting: expect.arrayContaining(['h2']) });
  });
});
