import { loadCatalog, type Catalog } from '@hypersync/manifest';

/**
 * Loads the vendor's catalog. The publisher replaces this module with the catalog itself, because an installation has
 * no `manifests/`.
 */
export const offer = (): Catalog => loadCatalog();
