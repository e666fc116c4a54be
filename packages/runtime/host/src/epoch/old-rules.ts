/**
 * @file How an epoch below feature version 5 differs. A node opens such an epoch only to end it (see old-epochs/), but
 * until then it must read the epoch's records, replay its log and vote by the rules under which they were written.
 * Nothing here concerns a request, because a node takes none in such an epoch.
 */
import { hasFeature, OLDEST_SERVED_VERSION, type Feature } from '@hypersync/kv-model';

/** An epoch record, or a file that names the feature version of one. */
interface Versioned {
  readonly featureVersion?: number | undefined;
}

const has =
  (feature: Feature) =>
  ({ featureVersion }: Versioned): boolean =>
    hasFeature(featureVersion, feature);

/** Returns an epoch's feature version. A record without the field has version 1. */
export const featureVersionOf = ({ featureVersion = 1 }: Versioned): number => featureVersion;

/** Whether a node takes no requests in this epoch, and only helps to end it. */
export const isOldEpoch = (epoch: Versioned): boolean => featureVersionOf(epoch) < OLDEST_SERVED_VERSION;

/** Whether the epoch record and the data directory name their feature version. */
export const namesVersion = has('versionedRecords');
/** Whether the state is kept in checkpoints on disk, instead of passing through the mechanism. */
export const hasCheckpoints = has('checkpoints');
/** Whether a genesis holds the revision of the built-in store. */
export const hasRevision = has('revisionedStore');
/** Whether one log entry may hold several writes. */
export const hasPackedEntries = has('packedEntries');
/** Whether a genesis holds the members and weights of earlier epochs. */
export const hasHistory = has('epochHistory');
/** Whether the mechanism is told the feature version. */
export const passesVersion = has('featureVersionInInit');
/** Whether the record names the cluster's ID and the members' storage IDs. */
export const hasIdentity = has('clusterIdentity');
/** Whether a majority can continue the epoch under a mechanism without total order. */
export const allowsAbsence = has('absentMembers');
/** Whether the stop sign that leads to this epoch names the accepted losses, and typed values arrive as text. */
export const checksLosses = has('checkedLosses');
/** Whether capped stakes also count for ending the epoch, for the expiry of leases and for certificates. */
export const capsAllVotes = has('cappedVotes');
/** Whether the record names the settings that the operator has chosen. */
export const namesChosenSettings = has('chosenSettings');

/** The optional fields of an epoch record, each with the feature that introduced it. */
const FEATURE_OF_FIELD = [
  ['store', 'versionedRecords'],
  ['governance', 'versionedRecords'],
  ['unattended', 'upgradePolicy'],
  ['security', 'securitySettings'],
  ['chosen', 'chosenSettings'],
  ['format', 'ownFormats'],
  ['credentials', 'keyRecords'],
  ['application', 'applicationRecords'],
] as const;

type Fields = Versioned & { readonly [Field in (typeof FEATURE_OF_FIELD)[number][0]]?: unknown };

/** Whether a record has only the fields that its feature version knows. */
export function fitsFeatureVersion(epoch: Fields, version: number): boolean {
  return FEATURE_OF_FIELD.every(([field, feature]) => epoch[field] === undefined || hasFeature(version, feature));
}

/** Returns a record as it would be at an old feature version, without the fields of the mechanism that it lacks. */
export function atOldVersion<Epoch extends Fields>(epoch: Epoch, featureVersion: number): Epoch {
  const { chosen: _chosen, format: _format, featureVersion: _version, ...rest } = epoch;
  return (namesVersion({ featureVersion }) ? { ...rest, featureVersion } : rest) as Epoch;
}
