import { X509Certificate } from 'node:crypto';
import { afterEach, expect, it, vi } from 'vitest';
import { issueCertificates, type Credentials } from '../../src/index.ts';
import { CertificateCheck } from '../../src/tls/certificate-check.ts';
import { keyDigestOf } from '../../src/tls/presented.ts';
import { allConnected, credentialsOf, eventually, openMember, testAuthority, testCertificates } from '../members.ts';
import { parseNonMember } from '../../src/peer/non-member.ts';

const opened: { close(): Promise<void> }[] = [];
afterEach(() => Promise.all(opened.splice(0).map((transport) => transport.close())));

async function start(id: string, credentials: Credentials = credentialsOf(id)) {
  const check = new CertificateCheck();
  const handlers = { message() {}, suspicion() {}, changed: vi.fn(), unexpected: vi.fn() };
  const member = await openMember(id, { credentials, check, handlers });
  opened.push(member.transport);
  const revoke = ({ certificate }: { certificate: string }): void =>
    check.setCluster({
      revoked: new Set([keyDigestOf(new X509Certificate(certificate))]),
      members: new Map(),
      hasBeenMember: () => false,
    });
  return { ...member, ...handlers, check, revoke, peer: { id, address: member.transport.address, listedIn: 3 } };
}

async function link(...members: readonly Awaited<ReturnType<typeof start>>[]): Promise<void> {
  for (const { transport } of members)
    transport.connect(
      members.map(({ peer }) => peer),
      3,
    );
  await eventually(() => expect(members.every(allConnected)).toBe(true));
  vi.clearAllMocks();
}

it('a revoked host loses its links in both directions, learns why, and does not disturb its successor', async () => {
  const [n1, old, n3] = [await start('n1'), await start('n2'), await start('n3')];
  await link(n1, old, n3);
  for (const { revoke } of [n1, n3]) revoke(credentialsOf('n2'));
  await eventually(() => expect(old.transport.peers().map((peer) => parseNonMember(peer).epoch)).toEqual([3, 3]));

  const { nodes } = issueCertificates({ nodes: [{ id: 'n2', hosts: [] }], authority: testAuthority });
  await link(n1, await start('n2', { ca: testAuthority.certificate, ...nodes.get('n2')! }), n3);
  for (const { transport, changed, unexpected } of [n1, n3]) {
    const refusals = () => transport.refusals().get('HS-2205')!.count;
    const before = refusals();
    await eventually(() => expect(refusals()).toBeGreaterThan(before));
    expect([changed.mock.calls, unexpected.mock.calls]).toEqual([[], []]);
  }
});

it.each(['CA file', 'record'])(
  'retiring a CA in the %s ends only the links of peers that have not renewed',
  async (place) => {
    const [n1, n2, n3] = [await start('n1'), await start('n2'), await start('n3')];
    await link(n1, n2, n3);
    const next = testCertificates('n1', 'n2');
    const ca = next.authority.certificate + (place === 'record' ? testAuthority.certificate : '');
    const judged = [n1, n2].map(({ check }) => vi.spyOn(check, 'objectionTo'));
    for (const { transport, revoke } of [n1, n2]) {
      transport.reload({ ...next.of(transport.self), ca });
      if (place === 'record') revoke(testAuthority);
    }
    for (const [i, { transport, changed }] of [n1, n2].entries()) {
      await eventually(() => expect(judged[i]).toHaveReturnedWith(null));
      await eventually(() => expect(transport.peers().map(({ connected }) => connected)).toEqual([true, false]));
      expect(new Set(changed.mock.calls.map(([{ id }]) => id))).toEqual(new Set(['n3']));
    }
  },
);
