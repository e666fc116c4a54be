import { canonicalJson, codes, HyperSyncError, LIMITS, parseJson, toUtf8, type JsonValue } from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import type { Wanted } from '../command-line/request.ts';
import type { Context } from '../context.ts';
import { readInputText } from '../input-file.ts';
import { writeOutput } from '../output-file.ts';
import type { Plan } from './plan.ts';

/** A plan file as read from disk. Only its kind, version and tier field have been checked. */
type Saved = Readonly<Record<string, JsonValue>> & { readonly tier: string };

/** Marks a plan whose release was named without pinning the host, so that `apply` does not take the channel's. */
export function withRequest(plan: Plan, { release }: Wanted = {}): Plan & { readonly releaseNamed?: true } {
  return release === undefined || plan.pinned ? plan : { ...plan, releaseNamed: true };
}

/** Writes a plan to a file, together with the root for which the plan was made. */
export function savePlan(context: Context, path: string, plan: Plan): void {
  const saved = { ...plan, root: context.settings.root };
  writeOutput(context, path, toUtf8(`${JSON.stringify(saved, null, 2)}\n`));
}

/** Loads a saved plan. Returns its tier, and a function that throws HS-1606 if a fresh plan differs from it. */
export function loadPlan(
  { environment, settings }: Context,
  path: string,
): { readonly tier: string; readonly wanted: Wanted; readonly require: (plan: Plan) => void } {
  // The output of `plan --output json` names no root. Its other fields still tie it to the installation's state.
  const saved: Saved = { root: settings.root, ...readSaved(environment, path) };
  if (saved['root'] !== settings.root) {
    throw new HyperSyncError(
      codes.stalePlan,
      `The plan ${path} was created for the root ${JSON.stringify(saved['root'])}, not for ${settings.root}.`,
    );
  }
  return {
    tier: saved.tier,
    wanted: wantedBy(saved),
    require: (plan) => {
      const differs = differences(saved, { ...plan, root: settings.root });
      if (differs.length === 0) return;
      throw new HyperSyncError(
        codes.stalePlan,
        `The plan ${path} cannot be applied exactly, because these fields have changed: ${differs.join(', ')}.`,
        {
          details: { changed: differs },
        },
      );
    },
  };
}

/** Returns the choice that a plan was made with. Plans of releases 0.1.0 and 0.2.0 have none. */
function wantedBy({ release, channel, pinned, target, releaseNamed }: Saved): Wanted {
  if (typeof release !== 'number') return {};
  if (pinned === true) return { release: String(release) };
  if (releaseNamed === true && typeof channel === 'string') return { release: String(release), channel };
  const planned = isObject(target) && typeof target['release'] === 'number' ? target['release'] : release;
  return { planned, ...(typeof channel === 'string' && { channel }) };
}

function readSaved(environment: Context['environment'], path: string): Saved {
  const bytes = toUtf8(readInputText(environment, path, LIMITS.manifestBytes));
  try {
    const limits = { maxBytes: LIMITS.manifestBytes, maxDepth: 8, source: path };
    const value = parseJson(bytes, limits) as Saved | null;
    if (value?.['kind'] === 'plan' && value['schemaVersion'] === 1 && typeof value.tier === 'string') return value;
  } catch (cause) {
    throw new HyperSyncError(codes.invalidPlanFile, `${path}: ${(cause as Error).message}`, { cause });
  }
  throw new HyperSyncError(codes.invalidPlanFile, `${path} is not a saved plan.`);
}

/** Lists the fields that differ. Warnings are ignored, because they depend on the machine and the date. */
function differences(saved: Saved, now: Readonly<Record<string, unknown>>): readonly string[] {
  const keys = new Set([...Object.keys(saved), ...Object.keys(now)]);
  keys.delete('warnings');
  keys.delete('releaseNamed');
  // These follow from the other fields and from the routine records.
  keys.delete('changed');
  keys.delete('pending');
  // Plans saved by earlier releases lack these fields.
  for (const key of ['withdrawn', 'channel', 'pinned', 'name', 'notes', 'skipped', 'settings'])
    if (!(key in saved)) keys.delete(key);
  const text = (value: unknown): string => (value === undefined ? '' : canonicalJson(value as JsonValue));
  const [before, after] = [withoutRoutineRecords(saved), withoutRoutineRecords(now)];
  return [...keys].filter((key) => text(before[key]) !== text(after[key]));
}

/**
 * Metadata files that change with every metadata renewal, and with licenses and recalls that concern other hosts. Their
 * effect on this host shows in the plan's other fields, or is checked again when the plan is applied.
 */
const ROUTINE_RECORD = /^(license-keys(-full)?|revocations|targets|tier-[\w-]+)\.json$/;

function withoutRoutineRecords(plan: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> {
  const { records } = plan;
  if (!Array.isArray(records)) return plan;
  return { ...plan, records: records.filter((name) => typeof name !== 'string' || !ROUTINE_RECORD.test(name)) };
}
