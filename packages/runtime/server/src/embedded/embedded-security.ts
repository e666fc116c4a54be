/** @file The security settings of a node that an application serves with `serveNode`. */
import { codes, HyperSyncError, sha256Hex, toUtf8 } from '@hypersync/base';
import { DEFAULT_SECURITY, type AuditLog, type Node } from '@hypersync/host';
import {
  ServedSecurity,
  type OwnPolicy,
  type SecurityDeps,
  type SecurityServices,
} from '../security/served-security.ts';

/** The access policy of an embedded node, which the application can replace. */
export interface EmbeddedSecurity {
  readonly policy: ServedSecurity['policy'];
  changePolicy(text: string): Promise<void>;
  close(): Promise<void>;
}

/** `serveNode` runs no optional service, so it can meet no setting that needs one. */
const NO_SERVICES: SecurityServices = {
  async prepare({ personalData, multiSignatures, audit }) {
    if (!personalData && !multiSignatures && !audit.checkpoints && audit.retentionDays === null) return;
    throw new HyperSyncError(
      codes.securitySettingUnmet,
      'An application embeds it, so the cluster cannot turn on its personal data, multi-signatures, audit checkpoints or audit retention.',
    );
  },
  follow: async () => {},
  problems: [],
};

/**
 * Puts the security settings of an embedded node in force.
 * @throws HS-1007 or HS-1104 if the policy is invalid, and HS-2629 if it may leave a client unconfined.
 */
export async function openEmbeddedSecurity(
  node: Node,
  policy: string | undefined,
  audit: AuditLog | null,
  callers: Pick<SecurityDeps, 'isApiOpen' | 'tokens'>,
): Promise<EmbeddedSecurity> {
  const own = policy === undefined ? null : await openOwnPolicy(policy, audit);
  const security = await ServedSecurity.open({
    ownPolicy: own,
    ownSettings: DEFAULT_SECURITY,
    audit,
    log: null,
    ...callers,
  });
  await security.attach(node, NO_SERVICES);
  return {
    policy: security.policy,
    async changePolicy(text) {
      if (security.report.source === 'cluster')
        throw new HyperSyncError(codes.invalidConfiguration, 'The cluster decides the access policy.', {
          hint: 'Change it with hypersync access apply.',
        });
      if (own === null) throw new HyperSyncError(codes.invalidConfiguration, 'serveNode was given no policy.');
      await own.change(text);
    },
    async close() {
      security[Symbol.dispose]();
      own?.close();
    },
  };
}

interface ChangeablePolicy extends OwnPolicy {
  change(text: string): Promise<void>;
  close(): void;
}

async function openOwnPolicy(first: string, audit: AuditLog | null): Promise<ChangeablePolicy> {
  const { AccessController, parseNewPolicy, policyDigest } = await import('../policy/policy-file.ts');
  const parse = async (text: string): ReturnType<typeof parseNewPolicy> => {
    const policy = await parseNewPolicy(text, 'policy');
    audit?.note({ by: 'local', event: 'access.policy-loaded', facts: { sha256: sha256Hex(toUtf8(text)) } });
    return policy;
  };
  const controller = new AccessController(await parse(first), { audit });
  const own = {
    controller,
    text: first,
    digest: policyDigest(first),
    refusal: null,
    async change(text: string): Promise<void> {
      const policy = await parse(text);
      Object.assign(own, { text, digest: policyDigest(text) });
      controller.replace(policy);
    },
    close: () => controller.close(),
  };
  return own;
}
