import { assertDenied } from '../failures.ts';
import { ACME, otherTenant, TENANTS, type Tenant } from '../identities.ts';
import type { Feature, Life } from '../life.ts';
import type { Member } from '../member.ts';
import { editionPrefix } from '../policy.ts';
import { PROTOCOLS, type Protocol } from '../protocols.ts';
import { forAll } from '../wait.ts';

/** Every member enforces the latest policy over every protocol, and keeps each tenant from the other's keys. */
export function tenants(life: Life): Feature {
  async function assertConfined(member: Member, protocol: Protocol, tenant: Tenant): Promise<void> {
    const store = member.store(protocol, tenant.client);
    const prefix = `${otherTenant(tenant).prefix}keys/`;
    const by = `by "${tenant.client}" at "${member.id}" over ${protocol}`;
    const [what, request] = life.workloadRandom.pick<[string, () => Promise<unknown>]>([
      [`a listing of ${prefix}`, () => store.list(prefix)],
      ['a listing of both tenants', () => store.list('tenants/')],
      [`a put in ${prefix}`, () => store.put(`${prefix}foreign`, 'x')],
      [`a transaction in ${prefix}`, () => store.putInTransaction(`${prefix}foreign`, 'x')],
      [`a delete in ${prefix}`, () => store.delete(`${prefix}1`)],
    ]);
    await assertDenied(`${what} ${by}`, request());
  }

  async function assertLatestEdition(member: Member): Promise<void> {
    const store = member.store(life.workloadRandom.pick(PROTOCOLS), ACME.client);
    // This read is linearizable, so the member has the latest policy afterwards.
    await store.list(editionPrefix(life.policyEdition));
    const earlier = editionPrefix(life.policyEdition - 1);
    await assertDenied(`a listing of ${earlier} at "${member.id}"`, store.list(earlier));
  }

  return {
    name: 'tenants',
    async use() {
      const tenant = life.workloadRandom.pick(TENANTS);
      const { prefix } = otherTenant(tenant);
      await assertDenied(`"${tenant.client}" to list ${prefix}`, life.anyStore(tenant.client).list(prefix));
    },
    async check() {
      await forAll(life.cluster.members, async (member) => {
        await assertLatestEdition(member);
        for (const tenant of TENANTS) await forAll(PROTOCOLS, (protocol) => assertConfined(member, protocol, tenant));
      });
    },
  };
}
