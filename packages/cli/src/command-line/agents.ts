import type { Command } from 'commander';
import type { GatewayFlags } from '../commands/agents/gateway.ts';
import type { ListenFlags } from '../commands/agents/listen.ts';
import type { MessageFlags } from '../commands/agents/messages.ts';
import type { ListFlags } from '../commands/agents/registry.ts';
import { collect, type Add, type AddGroup } from './add.ts';

const commands = () => import('../commands/agents/index.ts');

/** Registers the `agents` commands. */
export function addAgents(addGroup: AddGroup): void {
  const add = addGroup('agents', 'register agents, find them and send them messages');
  addRegistry(add);
  addMessages(add);
  add('demo', 'show registration, lookup and messages in this process, without a server', async (context) =>
    (await commands()).demo(context),
  ).addHelpText('after', '\nExamples:\n  hypersync agents demo\n');
}

function addRegistry(add: Add): void {
  const listen = add<ListenFlags>(
    'listen <id...>',
    'run a gateway for these agents and print their messages until interrupted',
    async (context, flags, ids) => (await commands()).listen(context, flags, ids),
  )
    .option('--capability <name>', 'a capability of the agents (repeatable)', collect)
    .option('--group <name>', 'a group that the agents join (repeatable)', collect)
    .option('--reply <text>', "the reply to each request (default: the request's payload)");
  withNats(listen, 'listen worker-1 worker-2 --capability resize --group workers');
  const list = add<ListFlags>('list', 'list one page of the online agents', async (context, flags) =>
    (await commands()).list(context, flags),
  )
    .option('--capability <name>', 'list only agents with this capability')
    .option('--limit <count>', 'page size', '100')
    .option('--after <cursor>', 'continue after the previous page');
  withNats(list, 'list --capability resize');
  const show = add<GatewayFlags>('show <id>', 'show an agent and its presence', async (context, flags, [id]) =>
    (await commands()).lookup(context, flags, id!),
  );
  withNats(show, 'show worker-1');
  const remove = add<GatewayFlags>('remove <id>', 'remove an offline agent', async (context, flags, [id]) =>
    (await commands()).remove(context, flags, id!),
  );
  withNats(remove, 'remove worker-1');
}

function addMessages(add: Add): void {
  for (const [name, target, summary, example] of [
    ['send', 'id', 'send a message to an agent', 'worker-1 hello'],
    ['publish', 'group', 'send a message to the online members of a group', 'workers pause'],
    ['request', 'id', 'send a request to an agent and print its reply', 'worker-1 ping'],
  ] as const) {
    const command = add<MessageFlags>(
      `${name} <${target}> <payload>`,
      `${summary}; - reads the payload from stdin`,
      async (context, flags, args) => (await commands())[name](context, flags, args),
    );
    withNats(command.option('--from <name>', 'the sender name that the receiver sees'), `${name} ${example}`);
  }
}

function withNats(command: Command, example: string): void {
  command
    .option('--server <urls>', 'comma-separated nats://host:port or tls://host:port (NATS_URL; no default)')
    .option('--namespace <name>', 'the registry to use (HYPERSYNC_AGENTS_NAMESPACE; default: default)')
    .option('--token-file <file>', 'file with the NATS token (or the token in NATS_TOKEN)')
    .option('--user <name>', 'NATS user (NATS_USER)')
    .option('--password-file <file>', "file with the user's password (or the password in NATS_PASSWORD)")
    .option('--creds <file>', 'NATS credentials file (NATS_CREDS)')
    .option('--ca <file>', "CA of the servers' certificates; requires TLS (NATS_CA)")
    .option('--cert <file>', 'client certificate (NATS_CERT)')
    .option('--key <file>', 'key of the client certificate (NATS_KEY)')
    .option('--presence-ttl <duration>', 'for a new namespace: how long a silent gateway stays online (default: 30s)')
    .option('--replicas <count>', 'for a new namespace: copies of the registry (default: 3 in a cluster, else 1)')
    .option('--timeout <duration>', 'timeout for a reply and for each exchange with NATS', '5s')
    .addHelpText('after', `\nExamples:\n  hypersync agents ${example} --server tls://nats.example.com:4222\n`);
}
