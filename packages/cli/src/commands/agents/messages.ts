/** @file The commands that send messages to agents. */
import { checkName } from '@hypersync/agents';
import { bytesToJson, LIMITS, toUtf8 } from '@hypersync/base';
import type { Context } from '../../context.ts';
import { allOf } from '../../remote/read-stream.ts';
import { plain } from '../../report.ts';
import { EXIT_TRY_AGAIN, withGateway, type GatewayFlags } from './gateway.ts';

export type MessageFlags = GatewayFlags & { readonly from?: string };

/** Runs `agents send`, which sends a message to one messaging agent. */
export async function send(context: Context, flags: MessageFlags, args: readonly string[]): Promise<number> {
  const [to, payload] = await messageOf(context, flags, args, 'agent ID');
  await withGateway(context, flags, (gateway) => gateway.send(to, payload, { from: flags.from }));
  const result = { schemaVersion: 1, kind: 'agent-delivery', to, delivered: 1, dropped: 0, unreachable: [] } as const;
  context.report.result(result, `Delivered to "${to}".`);
  return 0;
}

/** Sends a group message. Exits with 75 if a member may have missed it. */
export async function publish(context: Context, flags: MessageFlags, args: readonly string[]): Promise<number> {
  const [to, payload] = await messageOf(context, flags, args, 'group name');
  const receipt = await withGateway(context, flags, (gateway) => gateway.publish(to, payload, { from: flags.from }));
  const { delivered, dropped, unreachable } = receipt;
  context.report.result(
    { schemaVersion: 1, kind: 'agent-delivery', to, ...receipt },
    `Group "${to}": ${delivered} delivered, ${dropped} dropped, ${unreachable.length} gateways unreachable.`,
  );
  return dropped + unreachable.length === 0 ? 0 : EXIT_TRY_AGAIN;
}

/** Prints an agent's reply. A pipe or file gets its exact bytes. */
export async function request(context: Context, flags: MessageFlags, args: readonly string[]): Promise<number> {
  const [to, payload] = await messageOf(context, flags, args, 'agent ID');
  const reply = await withGateway(context, flags, (gateway) => gateway.request(to, payload, { from: flags.from }));
  const bytes = Buffer.from(reply);
  context.report.result(
    { schemaVersion: 1, kind: 'agent-reply', from: to, payload: bytesToJson(reply) },
    context.environment.stdout.isTTY === true ? plain(bytes.toString()) : bytes,
  );
  return 0;
}

/** Validates the names and reads the payload before anything connects. */
async function messageOf(
  { environment }: Context,
  { from }: MessageFlags,
  [to = '', text = '']: readonly string[],
  what: string,
): Promise<[string, Uint8Array]> {
  checkName(to, what);
  if (from !== undefined) checkName(from, 'sender name');
  return [to, text === '-' ? await allOf(environment.stdin(), LIMITS.agentPayloadBytes, 'The payload') : toUtf8(text)];
}
