/** @file Entity tags, and the headers If-Match and If-None-Match of RFC 9110. */
import { createHash } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import type { KeyEntry } from '@hypersync/kv-model';
import type { Operation } from './contract/operation.ts';

/** `*`, or entity tags with their quotes and without `W/`. */
export type Tags = '*' | readonly string[];

/** The If-Match and If-None-Match headers of a request. A header that is absent is null. */
export interface Preconditions {
  /** The key must match. Weak tags are left out, because If-Match compares strongly. */
  readonly match: Tags | null;
  /** The key must not match. */
  readonly noneMatch: Tags | null;
}

/** RFC 9110 allows fewer characters between the quotes, but a tag with others simply matches nothing. */
const TAG = /(W\/)?("[^"]*")[ \t]*(?:,|$)/g;

/**
 * Returns the preconditions of a request, or null if it has none.
 * @throws HS-2306 if a header is malformed, or if the operation cannot honor it.
 */
export function preconditionsOf(headers: IncomingHttpHeaders, operation: Operation): Preconditions | null {
  const { 'if-match': match, 'if-none-match': noneMatch } = headers;
  if (headers['if-unmodified-since'] !== undefined)
    throw new HyperSyncError(codes.invalidRequest, 'Keys have no dates, so the API cannot honor If-Unmodified-Since.', {
      hint: 'Nothing was changed. Send the ETag of the key as If-Match instead.',
    });
  if (match === undefined && noneMatch === undefined) return null;
  if (operation.conditional === undefined) {
    // A cache may revalidate any response. The whole response is always a correct answer to that.
    if (operation.method === 'GET' && match === undefined) return null;
    throw notConditional(`${operation.method} ${operation.path} does not address one key`);
  }
  return {
    match: match === undefined ? null : parseTags(match, 'If-Match'),
    noneMatch: noneMatch === undefined ? null : parseTags(noneMatch, 'If-None-Match'),
  };
}

function parseTags(text: string, header: 'If-Match' | 'If-None-Match'): Tags {
  if (text === '*') return text;
  const tags = [...text.matchAll(TAG)];
  // An empty header comes from an unset variable, and must not make a write unconditional.
  if (tags.length === 0 || tags.length > LIMITS.entityTags || /[^ \t,]/.test(text.replaceAll(TAG, '')))
    throw new HyperSyncError(
      codes.invalidRequest,
      `The ${header} header must be *, or a list of 1 to ${LIMITS.entityTags} entity tags.`,
      { hint: `Send the ETag of a response with its double quotes, as in ${header}: "42".` },
    );
  return tags.filter(([, weak]) => weak === undefined || header === 'If-None-Match').map(([, , tag]) => tag!);
}

/** Returns the error for a request whose preconditions cannot be honored. */
export function notConditional(reason: string): HyperSyncError {
  return new HyperSyncError(codes.invalidRequest, `${reason}, so it cannot honor If-Match or If-None-Match.`, {
    hint: 'Nothing was changed. Send these headers to /v1/values/{key}, or put the condition in the "compare" list of POST /v1/transactions.',
  });
}

/** Returns HS-2317, for a key that does not meet this header. */
export function preconditionFailed(header: 'If-Match' | 'If-None-Match'): HyperSyncError {
  return new HyperSyncError(codes.preconditionFailed, `The key does not meet the ${header} header.`, {
    details: { header },
  });
}

/** Returns the entity tag of a key that was last changed at this revision. */
export const tagOfRevision = (revision: number): string => `"${revision}"`;

/** Returns the revision that a tag stands for; null if it is not the tag of any. */
export function revisionOfTag(tag: string): number | null {
  const revision = /^"[1-9]\d*"$/.test(tag) ? Number(tag.slice(1, -1)) : null;
  return Number.isSafeInteger(revision) ? revision : null;
}

/** Returns the entity tag of a key in a cluster without revisions; null if the key has no value. */
export function tagOfValues(values: readonly Uint8Array[]): string | null {
  if (values.length === 0) return null;
  const hash = createHash('sha256');
  for (const value of values) hash.update(`${value.length}:`).update(value);
  return `"sha256-${hash.digest('base64url')}"`;
}

/** Returns the entity tag of an entry; null if there is none. */
export function tagOfEntry(entry: KeyEntry | undefined): string | null {
  if (entry === undefined) return null;
  if (entry.modRevision > 0) return tagOfRevision(entry.modRevision);
  return tagOfValues([...(entry.siblings ?? []), entry].map(({ value }) => value));
}

/** A response about one key, with its ETag. */
export class TaggedResponse {
  /** Null if the key has no value. */
  readonly tag: string | null;
  /** What a handler would otherwise return; null for 304 Not Modified. */
  readonly content: object | null;

  constructor(tag: string | null, content: object | null) {
    this.tag = tag;
    this.content = content;
  }
}

/**
 * Answers a read of a key that has this tag, in the order of section 13.2.2 of RFC 9110.
 * @throws HS-2317 if the key does not meet If-Match.
 */
export function answerRead(
  preconditions: Preconditions | null,
  tag: string | null,
  content: () => object,
): TaggedResponse {
  const { match = null, noneMatch = null } = preconditions ?? {};
  const matches = (tags: Tags): boolean => tag !== null && (tags === '*' || tags.includes(tag));
  if (match !== null && !matches(match)) throw preconditionFailed('If-Match');
  return new TaggedResponse(tag, noneMatch !== null && matches(noneMatch) ? null : content());
}
