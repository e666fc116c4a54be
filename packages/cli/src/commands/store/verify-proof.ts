import { isDeepStrictEqual } from 'node:util';
import { bytesToJson, codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import { verifyKeyProof } from '@hypersync/client';
import { usageError, type Context } from '../../context.ts';
import { oneLine } from '../../escape.ts';
import { readInputText } from './operations.ts';

export interface ProofFlags {
  readonly key?: string;
}

/** Checks the output of `tree.prove` or `tree.absence` against a trusted root, and prints what it proves. */
export async function verifyProof(
  context: Context,
  flags: ProofFlags,
  [given = '', file = '-']: readonly string[],
): Promise<number> {
  const root = given.toLowerCase();
  if (!/^[0-9a-f]{64}$/.test(root)) throw usageError('The root must be the 64 hex digits that tree.root returns.');
  const { proof, ...claims } = parseOutput(await readInputText(context, file, LIMITS.proofFileBytes));
  if (proof === null) throw invalidProof('The key has no row to prove. Call tree.absence instead.');
  if (!isObject(proof) || typeof proof['key'] !== 'string') throw invalidProof('The input holds no proof.');

  const key = flags.key ?? proof['key'];
  if (key !== proof['key']) throw invalidProof('The proof is about another key.');
  const verdict = verifyKeyProof(root, key, proof);
  if (verdict.kind === 'invalid') throw invalidProof(`The proof does not match the root ${root}.`);

  const found = verdict.kind === 'present';
  const value = found ? bytesToJson(verdict.value) : undefined;
  // A script may go on to use the fields beside the proof.
  for (const [field, proven] of Object.entries({ root, found, value }))
    if (field in claims && !isDeepStrictEqual(claims[field], proven))
      throw invalidProof(`The field "${field}" contradicts the proof.`);

  const holds = found ? `the value ${JSON.stringify(value)}` : 'no value';
  context.report.result(
    { schemaVersion: 1, kind: 'proof-verification', root, key, found, ...(value !== undefined && { value }) },
    oneLine(`The proof is valid: the key ${JSON.stringify(key)} has ${holds}.`),
  );
  return 0;
}

/** Accepts an operation's output, the same inside a REST response or `--output json`, or a bare proof. */
function parseOutput(text: string): Readonly<Record<string, unknown>> {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch (thrown) {
    if (!(thrown instanceof SyntaxError)) throw thrown;
    throw invalidProof('The input is not JSON.');
  }
  const output = isObject(json) && 'output' in json ? json['output'] : json;
  return isObject(output) && 'proof' in output ? output : { proof: output ?? undefined };
}

function invalidProof(message: string): HyperSyncError {
  return new HyperSyncError(codes.invalidProof, message);
}
