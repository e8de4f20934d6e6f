import { invalidRequest, isPayload } from '../../../../lib/index.ts';
import type { HttpCall } from '../../http-call.ts';
import type { HttpResponse } from '../../message.ts';
import { bodyOf, jsonResponse, reportingErrors } from '../calls.ts';
import { beginVisit, locate } from './location.ts';
import { actionDraft, settingDraft } from './setting-draft.ts';
import { settingIndex, settingList } from './setting-list.ts';
import { settingPage } from './setting-page.ts';

const ADDRESS_CHARACTERS_MAX = 2048;

/** Describes the settings at an address, or with `changes` the request that would make them (docs/design/settings.md). */
export async function describeSettings(call: HttpCall): Promise<HttpResponse> {
  return await reportingErrors(async () => jsonResponse(200, { ...(await described(call)) }));
}

async function described(call: HttpCall): Promise<object> {
  const visit = await beginVisit(call);
  const { address, changes, action, seen, preset } = bodyOf(call);
  if (typeof address !== 'string' || address.length > ADDRESS_CHARACTERS_MAX)
    throw invalidRequest(
      `The address must be a text of at most ${ADDRESS_CHARACTERS_MAX} characters`,
    );
  if (address === '') return { links: await settingIndex(visit) };
  const location = locate(visit, address);
  if (!isPayload(changes))
    return await (location.isList
      ? settingList(visit, location, preset)
      : settingPage(visit, location));
  if (typeof action === 'string') return actionDraft(visit, location, action, changes);
  return await settingDraft(visit, location, changes, seen);
}
