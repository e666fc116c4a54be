import type { CommandContext } from '../cli/command.ts';
import type { Workspace } from '../workspace.ts';
import { INSTALLER_LIST } from './sequence.ts';

/** After a root key has changed, reminds the vendor that new hosts still start from the old one. */
export async function warnAboutInstaller(context: CommandContext, { paths, vendor }: Workspace): Promise<void> {
  const { readState } = await import('../tree/catalog-state.ts');
  if (readState(paths.tree, vendor).targets?.[INSTALLER_LIST] === undefined) return;
  context.console.warning(
    'The published installer starts from the earlier root. After this change, run hyper-publish installer publish, and give customers the new fingerprint.',
  );
}
