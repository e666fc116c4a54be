import { Option, type Command } from 'commander';

/** Most commands have these flags. Creating them once shortens the start of the program. */
const CREDENTIALS = [
  new Option('--config <file>', 'configuration file of the local node, which supplies address and credentials'),
  new Option('--token-file <file>', 'file that contains a bearer token'),
  new Option('--cert <file>', 'client certificate (PEM), as an alternative to a token'),
  new Option('--key <file>', 'private key of the client certificate (PEM)'),
  new Option('--ca <file>', 'CA certificate of the cluster (PEM)'),
].map((option) => option.helpGroup('Credentials:'));

/** Adds the flags that name the local node and the credentials. */
export function withCredentials(command: Command): Command {
  for (const option of CREDENTIALS) command.addOption(option);
  return command;
}
