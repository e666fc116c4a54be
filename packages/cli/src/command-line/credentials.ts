import type { Command } from 'commander';

/** Adds the flags that name the local node and the credentials. */
export function withCredentials(command: Command): Command {
  return command
    .option('--config <file>', 'configuration file of the local node, which supplies address and credentials')
    .option('--token-file <file>', 'file that contains a bearer token')
    .option('--cert <file>', 'client certificate (PEM), as an alternative to a token')
    .option('--key <file>', 'private key of the client certificate (PEM)')
    .option('--ca <file>', 'CA certificate of the cluster (PEM)');
}
