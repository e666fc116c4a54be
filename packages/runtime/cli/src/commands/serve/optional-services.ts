/** @file The services that a node loads only if they are configured. */
import type { Api } from '@hypersync/api';
import type { AuditLog, Host, Log, Node } from '@hypersync/host';
import type { NodeConfiguration } from '@hypersync/settings';

export interface ServiceDeps {
  readonly dataDir: string;
  readonly api: Api | null;
  readonly audit: AuditLog;
  readonly log: Log;
}

/** Checks what would keep a service from starting. Without an installation, the tier is not checked. */
export async function checkOptionalServices(configuration: NodeConfiguration, host: Host | null): Promise<void> {
  const { nodeId, multiSignatures } = configuration;
  if (multiSignatures === undefined) return;
  const { checkKeys, checkTier } = await import('../multisig/service.ts');
  if (host !== null) checkTier(host);
  checkKeys(nodeId, multiSignatures);
}

/** Starts the configured services. Dispose of the result before the node stops. */
export async function startOptionalServices(
  node: Node,
  { personalData, multiSignatures }: NodeConfiguration,
  deps: ServiceDeps,
): Promise<AsyncDisposable> {
  await using opened = new AsyncDisposableStack();
  if (personalData !== undefined) {
    const { openPersonalData } = await import('../personal-data/service.ts');
    const directory = personalData.keyDir ?? `${deps.dataDir}/personal-data`;
    const service = await openPersonalData(node, { ...deps, directory });
    opened.defer(() => service.close());
    deps.api?.attachPersonalData?.(service);
  }
  if (multiSignatures !== undefined) {
    const { startMultiSigner } = await import('../multisig/service.ts');
    const signer = startMultiSigner(node, multiSignatures, deps);
    opened.defer(() => signer.close());
  }
  return opened.move();
}
