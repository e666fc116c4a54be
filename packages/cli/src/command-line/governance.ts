import type { Command } from 'commander';
import type { AuthorizerFlags } from '../remote/authorizers.ts';
import type { DisableFlags, EnableFlags } from '../commands/governance/changes.ts';
import type { EpochsFlags } from '../commands/governance/epochs.ts';
import type { ExportFlags, VerifyFlags } from '../commands/governance/proofs.ts';
import type { NodeFlags } from '../remote/endpoints.ts';
import type { AddGroup } from './add.ts';
import { asSetting, viaApi } from './cluster.ts';

const queries = () => import('../commands/governance/queries.ts');
const changes = () => import('../commands/governance/changes.ts');
const proofs = () => import('../commands/governance/proofs.ts');

/** Registers the `governance` commands. */
export function addGovernance(addGroup: AddGroup): void {
  const add = addGroup('governance', 'derive voting weights from stake, reputation and uptime');
  const status = add<NodeFlags>(
    'status',
    'show stakes, reputations, weights, evidence, the threat level and forks',
    async (context, flags) => (await queries()).status(context, flags),
  );
  withExample(viaApi(status), 'status --output json');
  const history = add<NodeFlags>('history', 'list the changes to stakes', async (context, flags) =>
    (await queries()).history(context, flags),
  );
  withExample(viaApi(history), 'history');
  const epochs = add<EpochsFlags>(
    'epochs',
    'list or export the members, keys and voting weights of past epochs',
    async (context, flags) => (await import('../commands/governance/epochs.ts')).epochs(context, flags),
  )
    .option('--epoch <number>', 'only this epoch')
    .option('--since <number>', 'leave out the periods that ended before this epoch')
    .option('--out <file>', 'write them to a new file, with which receipts verify offline');
  withExample(viaApi(epochs), 'epochs --out epochs.json');
  const enable = add<EnableFlags>('enable', 'enable governance, or change its settings', async (context, flags) =>
    (await changes()).enable(context, flags),
  )
    .option('--minimum-stake <amount>', 'stake that every member must hold (at first: 1000)')
    .option('--slash-percent <percent>', 'share of its stake that a convicted member loses (at first: 50)')
    .option('--epoch-length <duration>', 'time after which the weights are recomputed (at first: 1h)');
  withExample(asSetting(enable), 'enable --epoch-length 10m');
  const stake = add<AuthorizerFlags>(
    'stake <node> <amount>',
    'set the stake of a node, by registering, depositing or withdrawing',
    async (context, flags, [node, amount]) => (await changes()).stake(context, flags, node!, amount!),
  );
  withExample(asSetting(stake), 'stake n1 5000');
  const advance = add<AuthorizerFlags>(
    'advance',
    'end the epoch to recompute the weights now',
    async (context, flags) => (await changes()).advance(context, flags),
  );
  withExample(asSetting(advance), 'advance');
  const disable = add<DisableFlags>('disable', 'return to the configured weights', async (context, flags) =>
    (await changes()).disable(context, flags),
  ).option('--yes', 'confirm that the stakes, their history and the reputations are discarded');
  withExample(asSetting(disable), 'disable --yes');
  addProofCommands(add);
}

function addProofCommands(add: ReturnType<AddGroup>): void {
  const exportProof = add<ExportFlags>(
    'export-proof <node> <file>',
    "write the proof behind a node's conviction to a new file",
    async (context, flags, [node, file]) => (await proofs()).exportProof(context, flags, node!, file!),
  ).option('--epoch <number>', 'the epoch of the conviction (default: the latest)');
  withExample(viaApi(exportProof), 'export-proof n2 proof.json');
  const verifyProof = add<VerifyFlags>(
    'verify-proof <file>',
    'verify an exported proof with the installed mechanism, without a cluster',
    async (context, flags, [file]) => (await proofs()).verifyProof(context, flags, file!),
  ).requiredOption('--public-key <hex>', "the accused member's key, from a source that you trust");
  withExample(verifyProof, 'verify-proof proof.json --public-key KEY');
}

function withExample(command: Command, example: string): void {
  command.addHelpText('after', `\nExample:\n  hypersync governance ${example}\n`);
}
