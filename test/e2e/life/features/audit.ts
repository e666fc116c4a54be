import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { existsSync, readdirSync } from 'node:fs';
import { ACME, GLOBEX } from '../identities.ts';
import type { Feature, Life } from '../life.ts';
import type { Member } from '../member.ts';
import { PROTOCOLS } from '../protocols.ts';
import { forAll, until } from '../wait.ts';
import { FIRST_SUBJECT } from './personal-data.ts';

/** The prefixes under which writes and reads are recorded. */
const WRITES = `${ACME.prefix}audited/`;
const READS = `${GLOBEX.prefix}audited/`;

interface Entry {
  readonly event: string;
  readonly by: string;
  readonly facts: { readonly keys?: readonly string[] };
}

interface Head {
  readonly number: number;
  readonly hash: string;
}

/** Gives a member a new key for the checkpoints of its audit log. The auditor keeps all public keys. */
export function writeAuditKey(member: Member): void {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519', {
    publicKeyEncoding: { type: 'spki', format: 'pem' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  });
  member.writeFile(`audit-${publicKeyFiles(member).length}.pub`, publicKey);
  member.writeFile('audit.key', privateKey);
}

function publicKeyFiles(member: Member): string[] {
  return readdirSync(member.path())
    .filter((name) => /^audit-\d+\.pub$/.test(name))
    .map((name) => member.path(name));
}

/** Each member's audit log verifies, continues the log that was verified before, and names the clients. */
export function audit(life: Life): Feature {
  const heads = new Map<Member, Head>();

  async function verify(member: Member): Promise<void> {
    const earlier = heads.get(member);
    const vault = member.path('vault', member.id);
    const keys = publicKeyFiles(member).flatMap((file) => ['--public-key', file]);
    const { head } = await member.offline(
      'audit',
      'verify',
      '--config',
      member.host.config,
      ...(earlier === undefined ? [] : ['--head', `${earlier.number}:${earlier.hash}`]),
      ...(existsSync(vault) && readdirSync(vault).length > 0 ? ['--checkpoints', vault, ...keys] : []),
    );
    heads.set(member, head);
  }

  /** Makes requests at a member, and waits for their entries, some of which are written a little later. */
  async function assertClientsNamed(member: Member): Promise<void> {
    const after = String((await member.get('/v1/node')).audit.number);
    const protocol = life.workloadRandom.pick(PROTOCOLS);
    await Promise.all([
      member.store(protocol, ACME.client).put(`${WRITES}${after}`, 'x'),
      member.store(protocol, GLOBEX.client).list(READS),
      member.rest(ACME.client).call('POST', '/v1/personal-data/export', { subject: FIRST_SUBJECT }),
    ]);
    const expected = [
      `keys.written by ${ACME.client}: ${WRITES}${after}`,
      `keys.read by ${GLOBEX.client}: ${READS}`,
      `personal-data.exported by ${ACME.client}: `,
    ];
    await until(`"${member.id}" has recorded the requests over ${protocol}`, async () => {
      const { entries } = await member.offline('audit', 'query', '--config', member.host.config, '--after', after);
      const found = (entries as Entry[]).map(
        ({ event, by, facts }) => `${event} by ${by}: ${facts.keys?.join() ?? ''}`,
      );
      for (const entry of expected) assert.ok(found.includes(entry), `"${entry}" is not among ${found.join('; ')}`);
    });
  }

  return {
    name: 'audit',
    configure(member) {
      writeAuditKey(member);
      const own = ['checkpoint_key_file: audit.key', 'checkpoint_dir: vault', 'checkpoint_interval: 20s'];
      const common = life.cluster.ownsSettings ? [] : [`record_writes: [${WRITES}]`, `record_reads: [${READS}]`];
      return `  audit: { ${[...own, ...common].join(', ')} }\n`;
    },
    async check() {
      await assertClientsNamed(life.anyMember());
      await forAll(life.cluster.members, verify);
    },
  };
}
