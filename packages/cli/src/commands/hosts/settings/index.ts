/** @file Copies a host's settings, so that its replacement can take them over after the host is lost. */
import { createHash } from 'node:crypto';
import { codes, errorFrom, HyperSyncError, LIMITS, toUtf8 } from '@hypersync/base';
import { anyText, decode, list, nullable, record } from '@hypersync/base/shape';
import type { Context } from '../../../context.ts';
import { plain } from '../../../report.ts';
import type { HostNode } from '../host-node.ts';
import { applyBackups, captureBackups, SAVED_BACKUPS, type SavedBackups } from './backups.ts';
import { readConsensus, sectionOf } from './configuration-file.ts';
import { publicKeyIn } from './keys.ts';
import { applyNode, captureNode, SAVED_NODE, type SavedNode } from './node.ts';
import { readNodeFile } from './read-file.ts';
import { applyServices, captureServices, SAVED_SERVICES, type SavedServices } from './services.ts';

interface Saved {
  /** The member whose settings these are. */
  readonly name: string;
  readonly node: SavedNode | null;
  readonly backups: SavedBackups | null;
  readonly services: SavedServices | null;
  /** Says what the copy lacks. */
  readonly gaps: readonly string[];
}

const SAVED = record<Saved>({
  name: anyText,
  node: nullable(SAVED_NODE),
  backups: nullable(SAVED_BACKUPS),
  services: nullable(SAVED_SERVICES),
  gaps: list(anyText),
});

const sizeOf = (value: unknown): number => Buffer.byteLength(JSON.stringify(value));

/** Returns the host's settings and the secrets of its backups as opaque texts. They hold no private key. */
export function captureSettings(context: Context, node: HostNode): { settings: string; secrets: string } {
  const gaps: string[] = [];
  // The rest is kept for the gaps and the field names.
  let room = LIMITS.configBytes - 16 * 1024;
  const attempt = <T>(what: string, capture: () => T): T | null => {
    try {
      const value = capture();
      if (sizeOf(value) > room) throw new HyperSyncError(codes.limitExceeded, 'It is too large.');
      room -= sizeOf(value);
      return value;
    } catch (thrown) {
      gaps.push(`${what} could not be copied. ${errorFrom(thrown).message.slice(0, 300)}`);
      return null;
    }
  };

  const backups = attempt('The backup schedule', () => captureBackups(context, node, attempt));
  const services = attempt('The settings of the services', () => captureServices(node));
  const saved: Saved = {
    name: node.name,
    node: captureNode(node, attempt),
    backups: backups?.saved ?? null,
    services,
    gaps,
  };
  return { settings: JSON.stringify(saved), secrets: JSON.stringify(backups?.secrets ?? null) };
}

/**
 * Applies captured settings to a node that is configured but has not started. A newcomer takes only the set-up of
 * multi-signatures. Whatever is invalid or does not fit this host is left out.
 * @param peerSettings Those of a member that runs. Its token file is taken, because a lost host misses revocations.
 * @returns Notes for the operator about what was left out.
 */
export async function applySettings(
  context: Context,
  node: HostNode,
  { settings, secrets }: { readonly settings: string; readonly secrets: string | null },
  scope: 'replacement' | 'newcomer',
  peerSettings: string = settings,
): Promise<readonly string[]> {
  const saved = decode(toUtf8(settings), SAVED);
  if (saved === null) return ['The copy of the settings is damaged, so this host has the default settings.'];
  const notes: string[] = [];
  const apply = async (what: string, step: () => Promise<readonly string[]>): Promise<void> => {
    notes.push(...(await step().catch((thrown) => [`${what} could not be taken over. ${errorFrom(thrown).message}`])));
  };

  const { backups, services } = saved;
  if (saved.node !== null) {
    const peer = decode(toUtf8(peerSettings), SAVED) ?? saved;
    const { tokens } = peer.node ?? saved.node;
    if (tokens !== saved.node.tokens)
      notes.push(`This host has the token file of "${peer.name}", which differs from that of the old host.`);
    notes.push(...(await applyNode(context, node, { ...saved.node, tokens }, scope)));
  }
  if (scope === 'replacement') {
    notes.push(...saved.gaps);
    if (backups !== null) await apply('The backup schedule', () => applyBackups(context, node, backups, secrets));
    if (services !== null) {
      const own = saved.name === node.name ? services : { ...services, off: [] };
      await apply('The settings of the services', () => applyServices(context, node, own));
    }
  }
  return notes.map(plain);
}

/** Returns the SHA-256 of the node's raw ML-DSA-87 public key in hex; null without multi-signatures. */
export function multisigKeyOf(node: HostNode): string | null {
  const file = sectionOf(readConsensus(node), 'multi_signatures')['key_file'];
  if (typeof file !== 'string') return null;
  return createHash('sha256')
    .update(publicKeyIn(readNodeFile(node, file)))
    .digest('hex');
}
