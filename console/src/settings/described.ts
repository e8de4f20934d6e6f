import type {
  SettingDraft,
  SettingLink,
  SettingList,
  SettingPage,
  SettingRequest,
  Values,
} from '../../../src/formats/setting-pages/index.ts';
import { call } from '../components/call.ts';
import { showWarnings } from '../components/toast.tsx';
import { useResponse } from '../components/use-response.ts';

/** What a form has: the fields that the user has touched, and what they are for. */
export interface Change {
  readonly address: string;
  readonly changes: Values;
  readonly seen?: string | undefined;
  readonly action?: string;
}

export const readList = (address: string) => call<SettingList>('console.settings', { address });
export const readSetting = (address: string) => call<SettingPage>('console.settings', { address });
export const draftOf = (change: Change) => call<SettingDraft>('console.settings', change);

/** Sends a request that the node has drafted, and shows its warnings. */
export async function submit({ operation, message }: SettingRequest): Promise<Values> {
  const response = await call<Values & { readonly warnings?: string[] }>(operation, message);
  showWarnings(response.warnings ?? []);
  return response;
}

/** The settings that a field can name, as far as the user may know them. */
export function useReferences(address = '') {
  const [loaded] = useResponse(() => readList(address), [address]);
  const { rows = [], isComplete = false } = loaded.kind === 'here' ? loaded.value : {};
  const byValue = new Map(rows.map((row): [string, SettingLink] => [row.id ?? row.title, row]));
  return { byValue, isComplete, isLoading: loaded.kind === 'waiting' };
}
