import { Option } from 'commander';
import type { VerifyFlags } from '../commands/multisig/index.ts';
import type { AddGroup } from './add.ts';

const commands = () => import('../commands/multisig/index.ts');

/** Registers the `multisig` commands. */
export function addMultisig(addGroup: AddGroup): void {
  const add = addGroup('multisig', 'create keys for ML-DSA-87 certificates, and verify such a certificate offline');
  add(
    'keygen <node> <key-file>',
    "write a member's private key, and print its line for the members file",
    async (context, _, [node, out]) => (await commands()).keygen(context, node!, out!),
  ).addHelpText('after', '\nExample:\n  hypersync multisig keygen n1 n1/ml-dsa.key >> members.txt\n');
  add<VerifyFlags>(
    'verify <certificate>',
    'verify the certificate of an epoch or a checkpoint',
    async (context, flags, [file]) => (await commands()).verify(context, flags, file!),
  )
    .requiredOption('--members <file>', 'the public keys of the members of that epoch')
    .option('--trusted <file>', 'an earlier members file, more than a third of whose keys must have signed')
    .addOption(
      new Option('--confidence <level>', 'the lowest confidence to accept')
        .choices(['normal', 'elevated', 'high'])
        .default('normal'),
    )
    .addHelpText(
      'after',
      '\nExample:\n  hypersync multisig verify data/certificates/epoch-1.json --members members.txt\n',
    );
}
