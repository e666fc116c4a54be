import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { Ajv, type AnySchemaObject } from 'ajv';

const require = createRequire(import.meta.url);
const SCHEMAS = join(dirname(require.resolve('@cyclonedx/cyclonedx-library/package.json')), 'res', 'schema');
const schema = (name: string): AnySchemaObject =>
  require(join(SCHEMAS, `${name}.SNAPSHOT.schema.json`)) as AnySchemaObject;

// The schema's formats apply only to dates, URLs and mail addresses, which our SBOMs do not contain.
const validate = new Ajv({ strict: false, validateFormats: false, allErrors: true })
  .addSchema(schema('spdx'), 'http://cyclonedx.org/schema/spdx.SNAPSHOT.schema.json')
  .addSchema(schema('jsf-0.82'), 'http://cyclonedx.org/schema/jsf-0.82.SNAPSHOT.schema.json')
  .compile(schema('bom-1.6'));

/** Validates an SBOM against the official CycloneDX 1.6 schema, and returns the violations. */
export function cycloneDxViolations(text: string): string[] {
  if (validate(JSON.parse(text)) === true) return [];
  return (validate.errors ?? []).map(({ instancePath, message }) => `${instancePath} ${message}`);
}
