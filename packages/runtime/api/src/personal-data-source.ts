import { codes, HyperSyncError } from '@hypersync/base';
import type { PersonalDataService } from '@hypersync/compliance/personal-data';
import type { ApiContext } from './call.ts';

/**
 * Returns the service that `openPersonalData` has started on the node. The source that was attached to the API only
 * says that it is offered.
 *
 * @throws HS-2660 unless the service is offered, and HS-2020 if a node that is stopping has closed it.
 */
export async function personalDataOf({ node, personalData }: ApiContext): Promise<PersonalDataService> {
  const { personalData: link } = node();
  if (personalData() === null) throw await link.disabledError();
  if (link.service === null) throw new HyperSyncError(codes.nodeNotRunning, 'The node is stopping.');
  return link.service as PersonalDataService;
}
