import type { PersonalDataService } from '@hypersync/compliance/personal-data';
import type { ApiContext } from './call.ts';

/**
 * Returns the service that `openPersonalData` has started on the node. The source that was attached to the API only
 * says that it is offered, because a program of release 0.2.0 may pass just a part of the service.
 *
 * @throws HS-2660 unless the service runs and is offered.
 */
export async function personalDataOf({ node, personalData }: ApiContext): Promise<PersonalDataService> {
  const { personalData: link } = node();
  if (personalData() !== null && link.service !== null) return link.service as PersonalDataService;
  throw await link.disabledError();
}
