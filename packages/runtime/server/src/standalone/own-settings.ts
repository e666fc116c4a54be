/** @file Reads the security settings that a member's own files give it. */
import { DEFAULT_SECURITY, type AuditLog, type Log, type SecurityProblem } from '@hypersync/host';
import type { NodeConfiguration } from '@hypersync/settings';
import { ServedSecurity, type OwnPolicy, type SecurityDeps } from '../security/served-security.ts';

interface OwnSettingsDeps extends Pick<SecurityDeps, 'expiring' | 'tokenFile' | 'tokens'> {
  readonly audit: AuditLog;
  readonly log: Log;
  readonly opened: AsyncDisposableStack;
  readonly onReload: (listener: () => void) => () => void;
  readonly otherProblems: () => readonly SecurityProblem[];
}

/** Puts the settings of a node's configuration in force. They stop when `opened` is disposed. */
export async function openSecurity(
  configuration: NodeConfiguration,
  { opened, onReload, ...deps }: OwnSettingsDeps,
): Promise<ServedSecurity> {
  const { accessPolicy, isApiOpen, recoveryAdmin, audit, personalData, multiSignatures } = configuration;
  let ownPolicy: OwnPolicy | null = null;
  if (accessPolicy !== undefined) {
    const { PolicyFile } = await import('../policy/policy-file.ts');
    const file = await PolicyFile.open(accessPolicy, deps);
    opened.defer(() => file.close());
    opened.defer(onReload(() => void file.reload()));
    ownPolicy = file;
  }
  const ownSettings = {
    audit: { ...DEFAULT_SECURITY.audit, ...audit, checkpoints: audit?.checkpoints != null },
    personalData: personalData !== undefined,
    multiSignatures: multiSignatures !== undefined,
  };
  const own = { ownPolicy, ownSettings, recoveryAdmin, isApiOpen, hasCertificate: configuration.tls !== null };
  return opened.use(await ServedSecurity.open({ ...deps, ...own }));
}
