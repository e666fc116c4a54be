/** @file The causal session token of a REST client, which is opaque to it. */
import { codes, HyperSyncError } from '@hypersync/base';
import { extended, NEW_SESSION, type Position, type SessionToken } from '@hypersync/interface';
import type { Call } from '../call.ts';

/** The epoch, and then each writer with its counter. */
const TOKEN = /^\d{1,15}(?:\.[\w-]+~\d{1,15})*$/;

/** Returns the call option for the `session` parameter. */
export function afterOf({ parameters: { session } }: Call): { readonly after?: SessionToken } {
  if (session === undefined) return {};
  if (!TOKEN.test(String(session)))
    throw new HyperSyncError(codes.invalidRequest, 'The request URL: $.session is not the session of a response.');
  const [epoch, ...writers] = String(session).split('.');
  const seen = writers.map((writer) => {
    const [id = '', counter] = writer.split('~');
    return [Buffer.from(id, 'base64url').toString(), Number(counter)] as const;
  });
  return { after: { epoch: Number(epoch), seen: Object.fromEntries(seen) } };
}

/** Returns the `session` field of a response, which only causal consistency has. */
export function sessionAfter(call: Call, position: Position | undefined): { readonly session?: string } {
  if (position?.class !== 'causal') return {};
  const { epoch, seen } = extended(afterOf(call).after ?? NEW_SESSION, position);
  const writers = Object.entries(seen).map(([id, counter]) => `${Buffer.from(id).toString('base64url')}~${counter}`);
  return { session: [epoch, ...writers].join('.') };
}
