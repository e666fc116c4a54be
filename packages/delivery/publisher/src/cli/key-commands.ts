import { Option, type Command } from 'commander';
import { addCeremonyCommands } from '../ceremony/commands.ts';
import { formatPlan } from '../publication/publication-plan.ts';
import { exportPublicKey, KEY_ROLES, readKeys, type KeyRole } from '../keyring.ts';
import { report } from './catalog-commands.ts';
import type { AddCommand } from './command.ts';
import { warnAboutInstaller } from '../installer/outdated-root.ts';
import { warnAboutReissues } from './reissue-warning.ts';

interface RotateFlags {
  readonly role: KeyRole;
  readonly revoke?: string[];
  readonly retire?: string[];
  readonly token?: string | false;
  readonly publicKey?: string[];
}

/** Adds the `keys list`, `keys export` and `keys rotate` commands. */
export function addKeyCommands(program: Command, add: AddCommand): void {
  const keys = program.command('keys').description('list, export and rotate keys, and hold signing ceremonies');
  addCeremonyCommands(keys, add);
  add(keys, 'list', 'list the ID, role and state of every key', ['hyper-publish keys list'], async (context) => {
    const records = readKeys(await context.workspace({ readOnly: true }));
    const lines = records.map(({ id, role, algorithm, state, created, token }) =>
      [
        id.padEnd(22),
        role.padEnd(18),
        algorithm.padEnd(18),
        state.padEnd(9),
        created.slice(0, 10),
        ...(token ? ['in a token'] : []),
      ].join(' '),
    );
    context.console.result({ kind: 'keys', keys: records }, lines.join('\n'));
  });
  add(
    keys,
    'export [id]',
    'print a public key as PEM, for tools such as cosign (default: the key that signs new packages)',
    ['hyper-publish keys export > plugins.pub', 'hyper-publish keys export plugins-1'],
    async (context, _flags, [id]) => {
      const { key, pem } = exportPublicKey(await context.workspace({ readOnly: true }), id);
      if (key.state === 'revoked') context.console.warning(`${key.id} is revoked. Do not trust its signatures.`);
      context.console.result({ kind: 'public-key', id: key.id, role: key.role, state: key.state, pem }, pem.trimEnd());
    },
  );
  addRotate(keys, add);
}

function addRotate(keys: Command, add: AddCommand): void {
  add<RotateFlags>(
    keys,
    'rotate',
    'replace a role’s key; existing signatures are renewed or remain accepted',
    [
      'hyper-publish keys rotate --role timestamp --passphrase-file ~/passphrase',
      'hyper-publish keys rotate --role timestamp --revoke timestamp-1 --passphrase-file ~/passphrase',
      'hyper-publish keys rotate --role plugins --passphrase-file ~/passphrase',
      'hyper-publish keys rotate --role plugins --revoke plugins-1 --passphrase-file ~/passphrase',
    ],
    async (context, flags) => {
      const { rotateKeys } = await import('../rotate-keys.ts');
      const request = {
        role: flags.role,
        revoke: flags.revoke ?? [],
        retire: flags.retire,
        token: flags.token,
        publicKeys: flags.publicKey,
      };
      const onPlan = (plan: Parameters<typeof formatPlan>[0]): void => context.console.note(formatPlan(plan));
      const options = { dryRun: flags.dryRun ?? false, onPlan };
      const workspace = await context.workspace();
      const result = await rotateKeys(workspace, await context.neededPassphrase(), request, options);
      const changed = result.changed.map(({ id, state }) => ({ id, state }));
      for (const { id } of result.made) context.console.note(`new key ${id}`);
      for (const { id, state } of changed) context.console.note(`${id} is ${state}`);
      if (flags.role === 'root' || flags.role === 'root-ml-dsa') await warnAboutInstaller(context, workspace);
      // A dry run has not written the changed records.
      const records = [...readKeys(workspace), ...result.changed];
      const more = flags.role === 'licenses' ? { reissue: await warnAboutReissues(context, workspace, records) } : {};
      report(context, result, flags, { made: result.made.map(({ id }) => id).join(' ') || null, changed, ...more });
    },
  )
    .addOption(new Option('--role <role>', 'role whose key to replace').choices([...KEY_ROLES]).makeOptionMandatory())
    .option(
      '--revoke <id...>',
      'revoke and replace these keys instead of the oldest; their signatures become invalid, and packages are re-signed',
    )
    .option('--retire <id...>', 'replace these keys instead of the oldest, without revoking them')
    .addOption(
      new Option('--public-key <file...>', 'in a ceremony, the public half of a key that its holder created').conflicts(
        'token',
      ),
    )
    .option('--token <uri>', 'generate the new key in this token: pkcs11:token=LABEL?module-path=PATH')
    .option('--no-token', 'generate the new key in a file, although the old one is in a token')
    .option('--dry-run', 'show what each tier would contain, without writing anything');
}
