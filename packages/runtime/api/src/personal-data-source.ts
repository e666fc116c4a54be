import type { ApiContext, PersonalDataSource } from './call.ts';

/** @throws HS-2660 unless the node runs the personal data service. */
export async function personalDataOf({ node, personalData }: ApiContext): Promise<PersonalDataSource> {
  const running = node();
  const source = personalData();
  if (source !== null && !source.isClosed) return source;
  throw await running.personalData.disabledError();
}
