import { Ajv } from 'ajv';
import { Ajv2020, type ValidateFunction } from 'ajv/dist/2020.js';
import { openApi30 } from '../src/contract/document-30.ts';
import { openApi31 } from '../src/contract/document.ts';

interface Document {
  readonly paths: Record<string, Record<string, { operationId: string; responses: Record<string, PublishedAnswer> }>>;
}

interface PublishedAnswer {
  readonly content: Record<string, { readonly schema: object; readonly examples?: Record<string, unknown> }>;
}

/** Both documents, as a client would get them. */
const published = [openApi31(), openApi30()].map((document) => JSON.parse(JSON.stringify(document)) as Document);
/** Each schema checks only a few responses, so compiling takes most of the time. */
const OPTIONS = { strict: false, allErrors: true, inlineRefs: false, code: { optimize: false } };
const validators = [new Ajv2020(OPTIONS), new Ajv(OPTIONS)];
for (const [i, validator] of validators.entries()) {
  validator.addFormat('date-time', /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z$/);
  validator.addSchema({ $id: 'doc', ...published[i] }, 'doc');
}
const compiled = new Map<string, ValidateFunction>();

/** Operations that were seen to work, by id. */
export const answered = new Set<string>();

/** Validates a response against both documents and returns the problems. */
export function complaints(request: { method: string; path: string }, answer: Answer): readonly string[] {
  return published.flatMap((document, i) => {
    const found = operationAt(document, request);
    if (found === null) return answer.status === 404 || answer.status === 405 ? [] : [`${request.path} is nowhere`];
    const { pointer, operation } = found;
    const type = answer.type.split(';', 1)[0]!;
    const response = operation.responses[answer.status];
    const where = `${operation.operationId} ${answer.status}`;
    if (response === undefined) return [`${where} is not published`];
    if (answer.status === 304) return [];
    if (response.content[type] === undefined) return [`${where} is not published as ${type}`];
    const { code } = (answer.body ?? {}) as { code?: string };
    const codes = response.content[type].examples;
    if (codes !== undefined && !Object.hasOwn(codes, String(code))) return [`${where} is not published with ${code}`];
    if (answer.status < 400) answered.add(operation.operationId);
    if (answer.body === null) return [];
    const path = `${pointer}/responses/${answer.status}/content/${escaped(type)}/schema`;
    const validate = compiled.get(`${i}${path}`) ?? validators[i]!.compile({ $ref: `doc#${path}` });
    compiled.set(`${i}${path}`, validate);
    return validate(answer.body) ? [] : [`${where}: ${validators[i]!.errorsText(validate.errors)}`];
  });
}

export interface Answer {
  readonly status: number;
  readonly type: string;
  /** Null if the text is not JSON. */
  readonly body: unknown;
}

function operationAt(document: Document, { method, path }: { method: string; path: string }) {
  const asked = path.split('?', 1)[0]!;
  for (const [template, methods] of Object.entries(document.paths)) {
    const operation = methods[method.toLowerCase()];
    const pattern = new RegExp(
      `^${template
        .replaceAll('.', '\\.')
        .replace('{key}', '.*')
        .replaceAll(/\{\w+\}/g, '[^/]+')}$`,
    );
    if (operation !== undefined && pattern.test(asked))
      return { pointer: `/paths/${escaped(template)}/${method.toLowerCase()}`, operation };
  }
  return null;
}

/** For a JSON pointer within the fragment of an address. */
function escaped(part: string): string {
  return encodeURIComponent(part.replaceAll('~', '~0').replaceAll('/', '~1'));
}
