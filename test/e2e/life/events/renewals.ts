import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:tls';
import { resultOf } from '../command.ts';
import { assertUnauthenticated } from '../failures.ts';
import { writeAuditKey } from '../features/audit.ts';
import { CERTIFIED_CLIENTS, GLOBEX, newToken, tokensFile } from '../identities.ts';
import type { Life, LifeEvent } from '../life.ts';
import type { Member } from '../member.ts';
import { Rest } from '../rest.ts';
import { forAll, until } from '../wait.ts';

async function presentsItsCertificate(life: Life, member: Member): Promise<boolean> {
  const port = Number(member.addresses.rest.split(':')[1]);
  const socket = connect({ host: '127.0.0.1', port, ca: life.cluster.identity('operator').credentials.ca });
  try {
    await once(socket, 'secureConnect');
    const { fingerprint256 } = new X509Certificate(readFileSync(member.path('node.crt')));
    return socket.getPeerCertificate().fingerprint256 === fingerprint256;
  } finally {
    socket.destroy();
  }
}

/** The members and the clients get new certificates, and the members new TLS keys. No member restarts. */
async function renewCertificates(life: Life): Promise<void> {
  const { cluster } = life;
  const ids = cluster.members.map(({ id }) => id);
  await cluster.certs(ids, ['--clients', CERTIFIED_CLIENTS]);
  await forAll(cluster.members, (member) =>
    until(`"${member.id}" presents its new certificate`, () => presentsItsCertificate(life, member)),
  );
  // The members must accept each other's new certificates too.
  cluster.lan.hangUp(life.pickMember().id);
}

async function replaceToken({ cluster }: Life): Promise<void> {
  const revoked = cluster.identity(GLOBEX.client);
  cluster.token = newToken();
  await forAll(cluster.members, async (member) => {
    member.writeFile('api.tokens', tokensFile(cluster.token));
    member.signal('SIGHUP');
    await until(`"${member.id}" accepts the new token`, () => member.rest(GLOBEX.client).call('GET', '/v1/cluster'));
    const rest = new Rest(member.addresses.rest, revoked);
    await assertUnauthenticated('a revoked token', rest.call('GET', '/v1/cluster')).finally(() => rest.close());
  });
}

/** Certificates, the token and the audit keys are renewed. A member takes its new audit key at its next restart. */
const renewCredentials: LifeEvent = {
  name: 'renew-credentials',
  async happen(life) {
    for (const member of life.cluster.members) writeAuditKey(member);
    await renewCertificates(life);
    // A name has one token at a time, so its application stops meanwhile.
    await life.stopApplications();
    await replaceToken(life);
    await life.startApplications();
  },
};

/** Every host gets a new license, which its running node adopts. */
const renewLicense: LifeEvent = {
  name: 'renew-license',
  async happen(life) {
    const file = await life.releases.renewedLicense();
    await forAll(life.cluster.members, async (member) => {
      const serial = async (): Promise<string> => (await member.get('/v1/node')).license.serial;
      const before = await serial();
      resultOf(['hyper-install', 'license'], await member.host.install('license', file));
      await until(`"${member.id}" has the new license`, async () => assert.notEqual(await serial(), before));
    });
  },
};

export const RENEWALS = [renewCredentials, renewLicense];
