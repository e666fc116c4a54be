/** @file Fixtures for the tests of both election methods. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { eventually } from '../../../../test/world/member.ts';
import type { Election } from '../src/election/election.ts';
import { startForge } from '../src/forge/forge.ts';
import { ForgeClient } from '../src/protocol/forge-client.ts';
import type { Log } from '../src/protocol/log.ts';
import { Seals } from '../src/protocol/signing.ts';
import { Role } from '../src/role/role.ts';

export const SEAL = 'the seal of the election tests, 0123456789';

export interface TestCandidate {
  readonly role: Role;
  readonly election: Election;
  readonly messages: readonly string[];
}

/** Creates an election that is stopped when the test ends. */
export function candidate(
  nodeId: string,
  create: (common: { role: Role; log: Log; address: string }) => Election,
): TestCandidate {
  const messages: string[] = [];
  const log: Log = (_level, message) => void messages.push(message);
  const role = new Role({ nodeId, log });
  const election = create({ role, log, address: `http://${nodeId}.test` });
  onTestFinished(() => election.stop());
  return { role, election, messages };
}

/** Waits until all candidates name this leader. */
export function agreeOn(leader: string, ...candidates: readonly TestCandidate[]): Promise<void> {
  return eventually(() => expect(candidates.map(({ role }) => role.leaderId())).toEqual(candidates.map(() => leader)));
}

/** Starts a forge for one test, and returns its seals and a function that creates clients of it. */
export async function testForge(): Promise<{ seals: Seals; client: (seal?: string) => ForgeClient }> {
  const dataDir = mkdtempSync(join(tmpdir(), 'election-'));
  const seals = new Seals([SEAL]);
  const forge = await startForge({ host: '127.0.0.1', port: 0, dataDir, seals });
  onTestFinished(async () => {
    await forge.close();
    rmSync(dataDir, { recursive: true });
  });
  const client = (seal = SEAL): ForgeClient => {
    const created = new ForgeClient({ address: forge.url, seals: new Seals([seal]) });
    onTestFinished(() => created.close());
    return created;
  };
  return { seals, client };
}
