import assert from 'node:assert/strict';
import { assertNoSuchLease } from '../failures.ts';
import { otherTenant, TENANTS, type Tenant } from '../identities.ts';
import type { Feature, Life } from '../life.ts';
import { PROTOCOLS } from '../protocols.ts';
import { forAll, until } from '../wait.ts';

/** Longer than a run, and shorter than a step of the clock. */
const LONG_TTL_SECONDS = 3000;
const SHORT_TTL_SECONDS = 1;

/** A lease with one key, which nobody renews. */
interface Lasting {
  readonly tenant: Tenant;
  readonly lease: number;
  readonly key: string;
}

/** A lease ends neither early nor never, takes its keys with it, and is out of the other tenant's reach. */
export function leases(life: Life): Feature {
  const random = life.workloadRandom;
  let lasting: Lasting | undefined;
  const revokedKeys = new Set<string>();
  /** The lease from the previous check, which has had the whole event to expire. */
  let expiring: { readonly tenant: Tenant; readonly lease: number } | null = null;
  let count = 0;

  async function assertKept({ tenant, lease, key }: Lasting): Promise<void> {
    const remaining = await life.anyStore(tenant.client).remaining(lease);
    assert.ok(remaining >= LONG_TTL_SECONDS - life.seconds - 1, `Lease ${lease} has only ${remaining} s left.`);
    const found = await life.anyStore(tenant.client).list(`${tenant.prefix}leased/`);
    assert.ok(found.has(key), `The key of lease ${lease} is gone.`);
    assert.deepEqual(
      [...found.keys()].filter((key) => revokedKeys.has(key)),
      [],
    );
  }

  async function assertProtected({ tenant, lease }: Lasting): Promise<void> {
    const { client, prefix } = otherTenant(tenant);
    await forAll(life.cluster.members, (member) =>
      forAll(PROTOCOLS, async (protocol) => {
        const store = member.store(protocol, client);
        const what = `the other tenant's lease at "${member.id}" over ${protocol}`;
        if (random.chance(1, 2)) await assertNoSuchLease(`"${client}" to revoke ${what}`, store.revoke(lease));
        else
          await assertNoSuchLease(`"${client}" to attach a key to ${what}`, store.put(`${prefix}foreign`, 'x', lease));
      }),
    );
  }

  async function grantLasting(): Promise<void> {
    if (lasting !== undefined) return;
    const tenant = random.pick(TENANTS);
    const key = `${tenant.prefix}leased/lasting`;
    const lease = await life.anyStore(tenant.client).grant(LONG_TTL_SECONDS);
    await life.anyStore(tenant.client).put(key, 'alive', lease);
    lasting = { tenant, lease, key };
  }

  async function checkExpiry(): Promise<void> {
    if (expiring !== null) {
      const { tenant, lease } = expiring;
      const client = life.cluster.client(tenant.client);
      await until(
        `lease ${lease} has expired`,
        async () => !(await client.leases.list()).some((one) => one.lease === lease),
      );
    }
    const tenant = random.pick(TENANTS);
    expiring = { tenant, lease: await life.anyStore(tenant.client).grant(SHORT_TTL_SECONDS) };
  }

  return {
    name: 'leases',
    start: grantLasting,
    async use() {
      const { client, prefix } = random.pick(TENANTS);
      const key = `${prefix}leased/${++count}`;
      const lease = await life.anyStore(client).grant(LONG_TTL_SECONDS);
      await life.anyStore(client).put(key, 'alive', lease);
      await life.anyStore(client).revoke(lease);
      revokedKeys.add(key);
    },
    async check() {
      await assertProtected(lasting!);
      await Promise.all([assertKept(lasting!), checkExpiry()]);
    },
  };
}
