/** @file The errors that both kinds of gateway raise about messaging agents. */
import { codes, HyperSyncError } from '@hypersync/base';

export const idTaken = (id: string): HyperSyncError =>
  new HyperSyncError(codes.agentIdTaken, `Agent "${id}" is registered and online.`);

export const unknownAgent = (id: string): HyperSyncError =>
  new HyperSyncError(codes.agentUnknown, `Agent "${id}" is not registered.`);

export const mailboxFull = (id: string): HyperSyncError =>
  new HyperSyncError(codes.agentQueueFull, `The mailbox of agent "${id}", or all mailboxes of its gateway, are full.`);

export const handlerFailed = (id: string, reason: string): HyperSyncError =>
  new HyperSyncError(codes.agentHandlerFailed, `Agent "${id}" failed: ${reason}`);

export const gatewayClosed = (): HyperSyncError => new HyperSyncError(codes.gatewayClosed, 'The gateway is closed.');
