import type { ValidateFunction } from 'ajv';
import type { InstallationDocuments, NodeDocuments, SchemaId } from '../documents.ts';

export declare const VENDOR_VALIDATORS: Readonly<
  Record<Exclude<SchemaId, keyof InstallationDocuments | keyof NodeDocuments>, ValidateFunction>
>;
